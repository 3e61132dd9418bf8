"""The checks of ``distlab release`` report why they could not run."""

import pytest

from distlab.course.publish.release_checks import _not_untouched


@pytest.mark.system
def test_a_check_whose_process_is_killed_names_the_signal(tmp_path):
    (tmp_path / "src").mkdir()
    (tmp_path / "src/distlab.py").write_text("import os\nos.kill(os.getpid(), 9)\n")
    assert _not_untouched(tmp_path)[0].startswith("grading was killed by signal 9")
