"""Programs as real processes."""

import pytest

from distlab.live import ProgramError
from distlab.testing import Invoke, check_protocol, program


@pytest.mark.system
@pytest.mark.parametrize("live", [False, True])
def test_a_package_and_a_library_run_under_crashes(tmp_path, monkeypatch, live):
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    (tmp_path / "shop").mkdir()
    (tmp_path / "shop/__init__.py").write_text("NAME = 'shop'")
    (tmp_path / "shop/__main__.py").write_text("from . import NAME\nprint(NAME)")
    (tmp_path / "sums.py").write_text(
        "def plain(n): return n + 1\nasync def later(n): return n + 2"
    )
    nodes = {
        "a": program(tmp_path / "shop/__main__.py"),
        "b": program(tmp_path / "sums.py", main=False),
    }
    nodes["victim"] = nodes["a"]
    calls = [("b", Invoke(name, (1,))) for name in ("plain", "later", "plain")]

    def check(run):
        assert run.probes["a"].output == ["shop"]
        assert [entry.value for entry in run.history] == [2, 3, 2]

    summary = check_protocol(
        nodes, lambda random: calls, check, faults=["crashes"], spare=["a", "b"], runs=5, live=live
    )
    assert "crash" in str(summary)


@pytest.mark.system
def test_a_real_process_reports_its_exception(tmp_path):
    (tmp_path / "a.py").write_text("\n1 / 0")
    with pytest.raises(ProgramError, match=r"ZeroDivisionError.*a\.py:2"):
        check_protocol(
            {"a": program(tmp_path / "a.py")}, check=lambda run: True, faults=[], live=True
        )
