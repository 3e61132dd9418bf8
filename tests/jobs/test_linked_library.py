"""With Homebrew, ``sysconfig`` names the standard library through a link, while its modules have their real paths."""

import subprocess
import sys

PROGRAM = """
import sys, sysconfig
real = sysconfig.get_path
sysconfig.get_path = lambda name: "/opt/homebrew/opt/python/lib" if name == "stdlib" else real(name)
from distlab.jobs.errors import failure_in_job
from distlab.jobs.job_file import JobFile

earlier = set(sys.modules)
import job
print(*JobFile.of(job, earlier).digests)
try:
    job.parse()
except ValueError as error:
    print(failure_in_job(error, None, []))
"""


def test_the_standard_library_is_not_the_users_code(tmp_path):
    (tmp_path / "job.py").write_text("import colorsys, json\ndef parse(): json.loads('?')\n")
    shown = subprocess.check_output([sys.executable, "-c", PROGRAM], cwd=tmp_path, text=True)
    assert "job.py, line 2" in shown
    assert "decoder.py" not in shown
    assert "colorsys" not in shown
