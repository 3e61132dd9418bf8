"""Tests the setup script with a user's pip settings, paths and locales."""

import os
import shutil
import subprocess
import sys
import venv
import zipfile
from pathlib import Path

import pytest

from tools import bootstrap

ROOT = Path(__file__).resolve().parents[2]


@pytest.fixture
def project(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A project with an empty environment."""
    root = tmp_path / "课程 é"
    venv.create(root / ".venv", symlinks=True)
    monkeypatch.setattr(bootstrap, "ROOT", root)
    monkeypatch.setattr(bootstrap, "VENV", root / ".venv")
    monkeypatch.setattr(bootstrap, "PYTHON", root / ".venv/bin/python")
    return root


@pytest.mark.system
def test_pip_keeps_its_source_but_installs_into_the_environment(
    project: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    with zipfile.ZipFile(tmp_path / "sample-1-py3-none-any.whl", "w") as wheel:
        wheel.writestr("sample.py", "")
        wheel.writestr(
            "sample-1.dist-info/METADATA", "Metadata-Version: 2.1\nName: sample\nVersion: 1"
        )
        wheel.writestr("sample-1.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true")
        wheel.writestr("sample-1.dist-info/RECORD", "")
    elsewhere = tmp_path / "elsewhere"
    (tmp_path / "pip.conf").write_text(
        f"[global]\nquiet = 1\nuser = true\nno-index = true\nfind-links = missing\nroot = {elsewhere}\n"
        f"[install]\ntarget = {elsewhere}\nrequire-hashes = true\nfind-links =\n  {tmp_path.as_uri()}\n"
    )
    monkeypatch.setenv("PIP_CONFIG_FILE", str(tmp_path / "pip.conf"))
    monkeypatch.setenv("PIP_FIND_LINKS", "")
    monkeypatch.setenv("PIP_PREFIX", str(elsewhere))
    monkeypatch.setenv("PIP_DRY_RUN", "1")
    assert bootstrap.succeeds([*bootstrap.installer("pip"), "sample"])
    assert bootstrap.runs("import sample")
    assert not elsewhere.exists()


@pytest.mark.system
def test_proxy_and_index_settings_keep_their_precedence(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "pip.conf").write_text("[global]\nproxy = a:b%40'@proxy\nindex-url = from-file\n")
    monkeypatch.setenv("PIP_CONFIG_FILE", str(tmp_path / "pip.conf"))
    monkeypatch.setenv("PIP_INDEX_URL", "from-variable")
    monkeypatch.setenv("PYTHONPATH", str(tmp_path))
    monkeypatch.delenv("PIP_PROXY", raising=False)
    monkeypatch.setattr(bootstrap, "PYTHON", Path(sys.executable))
    environment = bootstrap.environment_for(bootstrap.installer("venv"))
    assert environment["PIP_PROXY"] == "a:b%40'@proxy"
    assert environment["PIP_INDEX_URL"] == "from-variable"
    assert "PYTHONPATH" not in environment


@pytest.mark.system
def test_an_existing_environment_is_repaired_for_the_c_locale(
    project: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (project / "src/sample").mkdir(parents=True)
    (packages,) = project.glob(".venv/lib/python*/site-packages")
    (packages / "distlab.pth").write_bytes(bytes(project / "src"))
    monkeypatch.setattr(sys, "argv", ["bootstrap.py"])
    monkeypatch.setattr(bootstrap, "is_current", lambda *_: True)
    bootstrap.main()
    monkeypatch.setenv("LC_ALL", "C")
    assert bootstrap.runs("import sample")


def test_a_path_in_another_encoding_gets_advice(
    monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.setattr(bootstrap, "ROOT", Path(os.fsdecode(b"/caf\xe9")))
    with pytest.raises(SystemExit, match="3"):
        bootstrap.require_utf8_path()
    assert "move the project" in capfd.readouterr().err


@pytest.mark.system
def test_a_real_setup_works_in_other_locales(tmp_path: Path) -> None:
    project = tmp_path / "课程 é"
    for name in ("src", "grading", "labs", "solutions", "tools"):
        shutil.copytree(ROOT / name, project / name)
    for name in ("Makefile", "README.md", "LICENSE", "pyproject.toml", "requirements.lock"):
        shutil.copy(ROOT / name, project)
    inherited = {k: v for k, v in os.environ.items() if k not in ("PYTHONPATH", "DISTLAB_ROOT")}

    def make(*words: str, **variables: str) -> None:
        subprocess.run(["make", *words], cwd=project, env=inherited | variables, check=True)

    make("setup", LC_ALL="C", PYTHONUTF8="0", PIP_TARGET=str(tmp_path / "elsewhere"))
    for locale in ("C", "C.UTF-8"):
        make("grade", "PART=0a", "SOLUTION=reference", "RUNS=1", "FRESH=1", LC_ALL=locale)
    assert not (tmp_path / "elsewhere").exists()
