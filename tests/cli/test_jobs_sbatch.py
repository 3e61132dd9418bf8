"""``distlab jobs sbatch`` on a running cluster."""

import os
import re

import pytest

from distlab.batch.protocol import Submit
from distlab.cli.program import FAILED, USAGE
from tests.cli.kept_log import PATIENCE, until
from tests.cli.kept_scheduler import PAGE, Sleepers, scheduler

pytestmark = [pytest.mark.system, pytest.mark.timeout(3 * PATIENCE)]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with scheduler(tmp_path_factory.mktemp("it's $here")) as running:
        yield running


def sbatch(cluster, *words, **options):
    return int(cluster.jobs("sbatch", "--parsable", "-Q", *words, **options))


def test_a_script_has_arguments_files_steps_and_nested_jobs(cluster, tmp_path):
    (tmp_path / "in").write_text("input\n")
    script = b"""#!/bin/bash
#SBATCH -a 5 -i in -o 'out dir/%x.%2a' -e err --export=NONE
set -e; module load gcc; srun /bin/cat; echo "$1"; kill -0 -- -$$
srun -o step.%s /bin/echo second
sbatch -W -Q -o nested --wrap 'echo ${SLURM_ARRAY_TASK_ID-unset}'
exit 7
"""
    shown = cluster.jobs("sbatch", "-W", "-", "$x; -n", input=script, cwd=tmp_path, code=7)
    job = re.match(r"Submitted batch job (\d+)\n", shown)[1]
    written = [(tmp_path / name).read_text() for name in ("out dir/sbatch.05", "step.1", "nested")]
    assert written == ["input\n$x; -n\n", "second\n", "unset\n"]
    assert "ignoring 'module load gcc'" in shown
    assert cluster.jobs("logs", job) == written[0] + (tmp_path / "err").read_text()


def test_a_job_that_slurm_would_run_differently_does_not_complete(cluster):
    assert "--gpus is not supported" in cluster.jobs("sbatch", "-G1", "--wrap=ls", code=USAGE)
    assert "cannot read 'none.sh'" in cluster.jobs("sbatch", "none.sh", code=USAGE)
    jobs = [
        sbatch(cluster, "-n2", "--wrap", "true; srun true; true"),
        sbatch(cluster, "-i", "missing", "--wrap=true"),
        sbatch(cluster, input=b"#!/no/such/shell\n"),
    ]
    shown = cluster.jobs("wait", *map(str, jobs), code=FAILED)
    assert re.search("would start 2 tasks.*cannot open .*missing.*#! line", shown, re.DOTALL)
    assert cluster.jobs("sbatch", "-WQ", "--wrap", "kill -9 $$", code=1)


def test_a_script_may_replace_its_path_and_locale(cluster, tmp_path):
    script = b"""#!/bin/bash
#SBATCH -o out --export=NONE
export PATH=/usr/bin:/bin LANG=C SLURM_EXPORT_ENV=ALL
module load gcc 2>/dev/null && srun echo "$TMPDIR"
srun printenv LC_CTYPE || LC_CTYPE=POSIX srun printenv LC_CTYPE
no-such-program 2>/dev/null; echo $?
"""
    cluster.jobs("sbatch", "-W", input=script, cwd=tmp_path)
    assert (tmp_path / "out").read_text() == "/tmp\nPOSIX\n127\n"


def test_a_shared_output_file_is_followed_once(cluster, tmp_path):
    words = (
        "-a1-2%1",
        "-o",
        "out",
        "--open-mode=append",
        "--wrap",
        "sleep 1; echo $SLURM_ARRAY_TASK_ID",
    )
    job = sbatch(cluster, *words, cwd=tmp_path)
    assert cluster.jobs("logs", "-f", str(job)).split() == ["1", "2"]


def test_only_a_script_is_searched_for_slurm_variables(cluster, tmp_path):
    (tmp_path / "file").write_text("echo $SLURM_NTASKS\n")
    assert "sbatch" in cluster.jobs("submit", "sh", "file", cwd=tmp_path)
    assert "sbatch" not in cluster.jobs("submit", "wc", "file", cwd=tmp_path)
    (tmp_path / "job").write_text("#!/bin/sh\n#SBATCH -n2\n")
    assert "lines are ignored" in cluster.jobs("submit", "nice", "./job", cwd=tmp_path)


def test_a_request_without_an_environment_gets_a_path(cluster):
    job = cluster.client.submit(Submit(("printenv", "PATH")))
    assert os.environ["PATH"] in cluster.jobs("logs", "-f", str(job))


def test_scripts_and_dependencies_survive_a_restart(tmp_path):
    script = tmp_path / "square.sh"
    script.write_text(re.search(r'title="square.sh"\n(.*?)```', PAGE, re.DOTALL)[1])
    sleepers = Sleepers()
    with scheduler(tmp_path, "reference", "--data=data") as cluster:
        first = sbatch(cluster, "--wrap", f'test "$SLURM_RESTART_COUNT" || {sleepers.command}')
        squares = sbatch(cluster, "-d", f"afterok:{first}", "square.sh")
        total = sbatch(cluster, "-d", f"afterok:{squares}", "--wrap", "cat square-*.out")
        rescue = sbatch(cluster, "-d", f"afternotok:{total}", "--wrap=true")
        last = sbatch(cluster, "-d", f"afterok:{rescue}", "--wrap=true")
        script.unlink()
        sleepers.wait_for(1)
        assert f"waiting for its dependency afterok:{first}" in cluster.jobs("status")
    until(lambda: not sleepers.pids())
    with scheduler(tmp_path, "reference", "--data=data") as cluster:
        shown = cluster.jobs("wait", code=FAILED)
    assert (tmp_path / f"slurm-{total}.out").read_text() == "1\n4\n9\n"
    assert f"{last} CANCELLED: its dependency afterok:{rescue} can never be satisfied" in shown
