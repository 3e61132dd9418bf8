"""An instructor's lab that follows the conventions of release 0.3.0 still has its system."""

import sys

from distlab.cli.clusters.undeclared_system import system_of
from distlab.grade.lab import Lab
from distlab.grade.project.system import Jobs, KeptCluster, System

FILES = {
    "playground/__init__.py": "OPTIONAL_PARTS = ('B',)\nDEFAULT_DATA = 'queue-data'",
    "playground/cluster.py": "def playground(solution, data, folder, settings=None): ...",
    "playground/endpoints.py": "",
    "own_job/__init__.py": "OPTIONS = ('follow',)\nONLY_FOR_CRASHES = ('C',)\nRESUMES = True\nSTORED_BY = ('log',)",
}


def test_the_conventions_give_the_declaration(tmp_path, monkeypatch):
    for name, text in FILES.items():
        file = tmp_path / "grading/lab77_queue" / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    monkeypatch.syspath_prepend(tmp_path)
    lab = Lab(number=77, name="lab77_queue", title="Queue", parts=(), keeps_data=True)
    assert system_of(lab).keeps_data
    assert "grading.lab77_queue.playground.cluster" not in sys.modules
    assert system_of(lab, is_loaded=True) == System(
        kept=KeptCluster(
            arguments=["folder", "data"],
            settings="Settings",
            default_data="queue-data",
            optional_parts=("B",),
        ),
        jobs=Jobs(options=("follow",), only_for_crashes=("C",), resumes=True, stored_by=("log",)),
        serves_http=True,
    )
