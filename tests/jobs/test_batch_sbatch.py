"""How ``sbatch`` and ``srun`` read options and scripts, and which variables and files a task gets."""

import os
import shlex
from pathlib import Path
from random import Random

import msgspec
import pytest

from distlab.batch.protocol import After, Condition, Submit, SubmitScript
from distlab.batch.slurm import srun
from distlab.batch.slurm.arguments import parse_words, split_directive
from distlab.batch.slurm.environment import REFUSAL, SHIMS, task_variables
from distlab.batch.slurm.options import SBATCH, SRUN
from distlab.batch.slurm.patterns import expand, user_name
from distlab.batch.slurm.request import build_request, choose_queue
from distlab.batch.slurm.srun import check_step, check_step_cpus, step_environment
from distlab.cli.jobs_tool.submit import differences_from_sbatch

HEAD = "#!/bin/sh\n"


def request(options="", script=HEAD, **environment):
    given, _ = parse_words(shlex.split(options), SBATCH)
    return build_request(script, ["dir/job.sh"], given, environment, Path("/"))


def variables(options="", task=0, attempt=1, **environment):
    job = request(options, **environment).job
    own = dict(each.split("=", 1) for each in job.environment)
    return own | task_variables(job, 7, task, attempt)


@pytest.mark.parametrize(
    ("line", "words"),
    [
        (" -J 'a b'\t-n1 # -n 2", ["-J", "a b", "-n1"]),
        (' --comment="#1 isn\'t"#x', ["--comment=#1 isn't"]),
        (r" -o a\ b\#$HOME ''", ["-o", "a b#$HOME", ""]),
    ],
)
def test_a_directive_has_quotes_and_comments_but_no_expansion(line, words):
    assert split_directive(line) == words


def test_options_may_be_abbreviated_or_joined_and_end_at_the_script():
    words = shlex.split("-WQc2 --job x --time=5 --exclusive job.sh -n 3")
    values = {"wait": "", "quiet": "", "cpus-per-task": "2", "job-name": "x", "time": "5"}
    assert parse_words(words, SBATCH) == (values | {"exclusive": ""}, ["job.sh", "-n", "3"])


def test_directives_end_at_the_first_command():
    found = request(script=HEAD + "\n# a\n#SBATCH -c2\n##SBATCH -c3\n #SBATCH -c4\nls\n#SBATCH -c5")
    assert found.job.cpus == 2
    assert found.notes[0].endswith("ignored in line 6, 8")


def test_the_command_line_overrides_variables_which_override_the_script():
    script = HEAD + "#SBATCH -J script --mem=1G --no-requeue"
    assert request().job.name == "job.sh"
    assert request("", script).job.name == "script"
    assert request("", script, SBATCH_JOB_NAME="variable").job.name == "variable"
    job = request("-J line -c3 --mem-per-cpu=5 --requeue", script, SBATCH_JOB_NAME="variable").job
    assert (job.name, job.memory, job.requeue) == ("line", 15, True)


@pytest.mark.parametrize(
    ("text", "minutes"), [("5", 5), ("0:01", 1), ("1:00:01", 61), ("1-1", 1500), ("UNLIMITED", 0)]
)
def test_a_time_limit_is_rounded_up_to_minutes(text, minutes):
    assert request(f"-t {text}").job.time_limit == minutes * 60


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ("--gres=gpu:1", "--gres is not supported"),
        ("--signal=USR1@60", "--signal is not supported"),
        ("--colour", "'--colour' is unknown"),
        ("-Y", "'-Y' is unknown"),
        ("--me=1", "ambiguous"),
        ("--wait=1", "takes no value"),
        ("-J", "needs a value"),
        ("-N2", "several nodes"),
        ("-n4 --ntasks-per-node=2", "several nodes"),
        ("-c0", "write a number"),
        ("-c $N", "not expanded"),
        ("-t 2h", "write a time"),
        ("--mem=1 --mem-per-cpu=1", "exclude each other"),
        ("-o /dev/stdout", "no terminal"),
        ("--open-mode=x", "append or truncate"),
        ("--export=NONE,A", "cannot be combined"),
        ("--export=", "write ALL"),
        ("--export==1", "NAME=value"),
        ("-D /no/such/directory", "create this directory"),
        ("-J " + "x" * 101, "at most 100"),
        ("-d afterok:1,after:2?after:3", "not both"),
        ("-d afterok:", "--parsable"),
        ("-d before:1", "TYPE:JOB"),
        ("-d after:1+5", "delay"),
        ("--kill-on-invalid-dep=no", "always canceled"),
    ],
)
def test_a_bad_option_is_refused_with_advice(options, message):
    with pytest.raises(ValueError, match=message):
        request(options)


@pytest.mark.parametrize(
    ("script", "message"),
    [
        ("\n", "is empty"),
        ("ls\n", "add #!/bin/bash"),
        ("\ufeff" + HEAD, "byte-order mark"),
        ("#!/bin/sh\r\n", "dos2unix"),
        (HEAD + "\0", "null character"),
        (HEAD + "#SBATCH -J 'a", "line 2 .* not closed"),
        (HEAD + "#SBATCH -J a b", "'b' is no option"),
        (HEAD + "#SBATCH hetjob", "heterogeneous"),
        (HEAD + "#SBATCH --wrap=ls", "on the command line"),
        (HEAD + "#PBS -N a", "--ignore-pbs"),
        (HEAD + "#SBATCH -n2\nsrun ./a $1", "would start 2 tasks"),
        (HEAD + "srun \\\n --label ls", "--label is not supported"),
    ],
)
def test_a_bad_script_is_refused_with_advice(script, message):
    with pytest.raises(ValueError, match=message):
        request(script=script)


@pytest.mark.parametrize("body", ["ls", "srun -n1 ls &", "srun $FLAGS ls", "cat <<E\nsrun ls\nE"])
def test_a_script_with_several_tasks_gets_their_cpus_unless_it_starts_them(body):
    assert request("-n2 -c3", HEAD + body).job.cpus == 6


def test_what_cannot_change_the_result_gets_a_note():
    notes = request("--mail-type=END -A x", HEAD + "module load gcc\nsqueue").notes
    for note, word in zip(notes, ["--mail-type", "--account", "module", "squeue"], strict=True):
        assert word in note
    assert choose_queue("gpu,high", ["default", "high"]) == ("high", [])
    queue, (note,) = choose_queue("gpu", ["default"])
    assert queue == "default"
    assert "'gpu'" in note


@pytest.mark.parametrize("seed", range(3))
def test_any_directives_give_a_storable_job_or_a_value_error(seed):
    random = Random(seed)
    pieces = [*"-=,?:_%#'\"\\ \t01é\udcff²", "1-3", "9" * 5000, "afterok:", "ALL", "G", "\n"]
    accepted = 0
    for _ in range(1500):
        option = random.choice(list(SBATCH))[: random.choice([3, 99, 99])]
        value = "".join(random.choices(pieces, k=random.randrange(4)))
        try:
            job = request(script=f"{HEAD}#SBATCH --{option}={value}\nsrun {value}").job
        except ValueError as error:
            if type(error) is not ValueError or "int()" in str(error):
                raise  # Python's own message has no advice
            continue
        accepted += 1
        assert msgspec.json.decode(msgspec.json.encode(job), type=SubmitScript) == job
    assert accepted > 100


def test_an_older_release_cannot_read_a_script_as_a_command():
    with pytest.raises(msgspec.ValidationError):
        msgspec.json.decode(msgspec.json.encode(request().job), type=Submit)


def test_a_dependency_lists_a_condition_for_each_job():
    dependency = request("-d afterok:1:2_3?4?singleton").job.dependency
    assert dependency.is_any_enough
    assert dependency.conditions == (
        Condition(After.OK, 1),
        Condition(After.OK, 2, 3),
        Condition(After.ANY, 4),
        Condition(After.SINGLETON),
    )


def test_each_task_of_an_array_has_its_own_job_id():
    tasks = [variables("-a 2-9:3", task) for task in (2, 5, 8)]
    assert [task["SLURM_JOB_ID"] for task in tasks] == ["8", "9", "7"]
    names = ["JOB_ID", "TASK_ID", "TASK_COUNT", "TASK_MIN", "TASK_MAX", "TASK_STEP"]
    assert [tasks[1][f"SLURM_ARRAY_{name}"] for name in names] == list("753283")


def test_some_variables_are_set_only_on_request():
    names = ["NTASKS", "NPROCS", "CPUS_PER_TASK", "MEM_PER_NODE", "RESTART_COUNT"]
    assert not [name for name in names if f"SLURM_{name}" in variables()]
    found = variables("-n1 -c2 --mem=1G", attempt=2)
    assert [found[f"SLURM_{name}"] for name in names] == ["1", "1", "2", "1024", "1"]


def test_a_nested_job_inherits_nothing_that_describes_its_parent():
    parent = variables("-a 1 -n2 -c2 --mem=1 -A x -d 1 --export=ALL", 1, 2, PATH="/bin")
    parent |= {SHIMS: "/shims", "PATH": "/shims:/bin:/shims/fallbacks"}
    assert variables(**parent) == variables(PATH="/bin")


@pytest.mark.parametrize(
    ("export", "expected"),
    [("ALL", "1 2"), ("NONE", "- -"), ("B", "- 2"), ("A=3", "3 -"), ("ALL,A=x=y", "x=y 2")],
)
def test_export_selects_variables(export, expected):
    found = variables(f"--export={export}", A="1", B="2", HOME="/home")
    assert f"{found.get('A', '-')} {found.get('B', '-')}" == expected
    assert found["HOME"] == "/home"


@pytest.mark.parametrize(
    ("pattern", "name"),
    [
        ("%x-%j-%A_%3a", "%j-8-7_001"),
        ("%%j %9x %q 5%", "%j %j %q 5%"),
        ("%99A", "0000000007"),
        ("%u.%s.%t", f"{user_name()}.batch.0"),
        ("a\\%j", "a%j"),
        ("none", os.devnull),
    ],
)
def test_a_pattern_is_expanded_once(pattern, name):
    assert expand(pattern, variables("-J %j -a 1-2", 1)) == name


def test_a_step_after_a_possible_exit_is_checked_only_when_it_runs():
    assert request(script=HEAD + "#SBATCH -n2\n[ -e done ] && exit 0\nsrun ./a").job.cpus == 2


def test_a_step_has_the_tasks_of_its_job_unless_it_asks_for_one():
    with pytest.raises(ValueError, match="would start 2 tasks"):
        check_step({}, "2")
    values, _ = parse_words(["-n1", "--exclusive"], SRUN)
    check_step(values, "2")
    step = step_environment(values, variables("-n2"), 3)
    assert (step["SLURM_NTASKS"], expand("%J", step)) == ("1", "7.3")


def test_a_step_that_leaves_room_for_more_tasks_must_ask_for_one():
    job = variables("-c4")
    for values in ({}, {"cpus-per-task": "4"}, {"cpus-per-task": "2", "ntasks": "1"}):
        check_step_cpus(values, job)
    with pytest.raises(ValueError, match="add -n 1"):
        check_step_cpus({"cpus-per-task": "2"}, job)


@pytest.mark.parametrize(
    ("words", "message", "fails_job"),
    [
        ([], "name a program", True),
        (["no-such-program", ":", "b"], "heterogeneous", True),
        (["no-such-program"], "not on the PATH", False),
    ],
)
def test_only_a_refused_step_fails_its_job(
    monkeypatch, capsys, tmp_path, words, message, fails_job
):
    monkeypatch.setattr("sys.argv", ["srun", *words])
    monkeypatch.setenv(REFUSAL, str(tmp_path / "refusal"))
    assert srun.main() == 2
    assert message in capsys.readouterr().err
    assert (tmp_path / "refusal").exists() == fails_job


@pytest.mark.parametrize("text", ["#SBATCH -n1", "$SLURM_JOB_ID", "$SLURM_NTASKS", "srun ls"])
def test_submit_points_to_sbatch_where_they_differ(text):
    (note,) = differences_from_sbatch(text, is_array=True)
    assert "distlab jobs sbatch" in note
    assert not list(differences_from_sbatch("$SLURM_JOB_ID $SLURM_SUBMIT_DIR", is_array=False))
