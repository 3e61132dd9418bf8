"""Threads in a real process."""

import pytest

from distlab.live import ProgramError
from distlab.testing import check_protocol, program


@pytest.mark.system
def test_a_real_thread_reports_its_exception(tmp_path):
    (tmp_path / "a.py").write_text(
        "import threading\nthreading.Thread(target=lambda: 1 / 0).start()"
    )
    nodes = {"a": program(tmp_path / "a.py")}
    with pytest.raises(ProgramError, match=r"ZeroDivisionError.*a\.py:2"):
        check_protocol(nodes, check=lambda run: True, faults=[], live=True)
