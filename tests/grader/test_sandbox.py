"""A sandboxed run equals an unsandboxed one, and no submitted code runs in the grading process."""

from contextlib import closing
from itertools import takewhile
from pathlib import Path

import msgspec
import pytest

from distlab.core import MS, SECOND
from distlab.faults import At, Crash, Doing, Fault, FillDisk, Plan
from distlab.grade.runs.perform import perform
from distlab.grade.scenario import Call, Scenario
from distlab.grade.solution import load_lab
from distlab.grader.reports.result import Report, State
from distlab.grader.sandbox.copies import in_copy
from distlab.grader.sandbox.link import Link
from distlab.grader.sandbox.solution import load_sandboxed
from tests.grade.toygrader import grade, promise, reference, tree, with_line
from tests.grader.sandboxcompare import Outcome, compare

PROJECT = Path(__file__).resolve().parents[2]

BUSY = '''
"""A keeper that does everything a node can do, with classes of its own."""

from msgspec import Struct

from distlab.core import (
    MS, Address, DiskFull, Failed, Job, JobOutcome, Level, Message, Node, NoSuchFile, NotConnected,
    SessionMessage, Steps, Timer,
)
from distlab.core import JobContext
from labs.lab9_toy.protocol import Put, Stored


class Note(Struct, frozen=True):
    id: int
    words: tuple[str, ...] = ()


class Echo(Message, frozen=True):
    note: Note
    weight: float
    tags: frozenset[int] = frozenset()


class Streamed(SessionMessage, frozen=True):
    id: int


class Later(Timer, frozen=True):
    id: int
    why: str | None = None


class Wrapped(Timer, frozen=True):
    inner: Timer


class Total(Struct, frozen=True):
    ids: tuple[int, ...]
    size: int


class Sum(Job, frozen=True):
    Result = Total
    ids: tuple[int, ...]

    def run(self, io: JobContext) -> Steps:
        io.log.info("job", "begins", ids=self.ids)
        try:
            for id in self.ids:
                io.disk.append("sums", b"%d," % id)
                yield id
            io.disk.sync("sums", "/")
            if io.random.random() < 0.3:
                raise ValueError(f"bad luck on {io.address}")
            io.store.put_if_absent(f"sum/{sum(self.ids)}", io.disk.read("sums"))
            yield
            return Total(self.ids, io.disk.size("sums"))
        finally:
            io.log.debug("job", "finished")


class Keeper(Node):
    kept: list[int]
    lucky: float

    def on_start(self) -> None:
        self.kept = [put.id for put in self.disk.recover("wal", Put)]
        self.lucky = self.random.random()
        self.log.set_level("debug", Level.DEBUG)
        self.log.debug("debug", "starts", kept=tuple(self.kept), files=self.disk.files())
        try:
            self.disk.read("nowhere")
        except NoSuchFile as error:
            self.log.warning("disk", str(error))
        try:
            self.send(Address("client"), Streamed(1))
        except NotConnected as error:
            self.log.warning("session", str(error))
        print("started with", len(self.kept), "at", self.now(), self.monotonic())
        self.connect("client")
        self.set_timer(Wrapped(Later(1, "wrapped")), 30 * MS)

    def on_connect(self, peer: Address) -> None:
        self.log.info("session", "open", peer=peer)
        self.disconnect(peer)

    def on_put(self, put: Put, sender: Address) -> None:
        if put.id not in self.kept:
            self.kept.append(put.id)
            self.disk.append("wal", put)
            self.disk.append("raw", b"x" * put.id)
            self.disk.sync("wal", "/")
            self.run_job(Sum(tuple(self.kept)))
        self.send(self.address, Echo(Note(put.id, ("a", "b")), put.id, frozenset((put.id, 3))))
        self.set_timer(Later(put.id), self.random.randrange(5 * MS))
        self.send(sender, Stored(put.id))

    def on_echo(self, echo: Echo) -> None:
        self.cancel_timer(Later(echo.note.id + 1))
        try:
            self.disk.append("echoes", echo)
            self.disk.sync("echoes")
            self.disk.append("echoes", b"synced")
        except DiskFull:
            self.log.warning("disk", "caught DiskFull")
        self.store.append("echoes", repr(echo).encode())
        if echo.note.id % 3 == 2:
            self.stop("received enough")

    def on_later(self, later: Later) -> None:
        self.log.info("timer", "fired", id=later.id, why=later.why, keys=self.store.keys())
        self.cancel_job(Sum((later.id,)))
        self.disk.delete("raw")

    def on_wrapped(self, wrapped: Wrapped) -> None:
        self.log.info("timer", "unwrapped", inner=wrapped.inner, at=self.monotonic())

    def on_sum(self, job: Sum, outcome: JobOutcome) -> None:
        if isinstance(outcome, Failed):
            self.log.error("job", outcome.error, progress=outcome.progress)
        else:
            assert isinstance(outcome.value, Total)
            self.log.info("job", "done", size=outcome.value.size, total=outcome.value)

    def probe(self) -> list[int]:
        return self.kept
'''


def same(found: dict[str, list[Outcome]]) -> list[Outcome]:
    """Assert that sandboxed and unsandboxed outcomes are equal, and return them."""
    for plain, sandboxed in zip(found["plain"], found["sealed"], strict=True):
        assert plain.problem == sandboxed.problem, plain.found
        for one, other in zip(plain.trace, sandboxed.trace, strict=False):
            assert one == other, plain.found
        if plain.found.startswith("Twin"):
            # One handler runs inside another's effect. Without the sandbox, its log line is attributed to the outer
            # handler.
            plain.lines = sandboxed.lines
        assert plain == sandboxed
    return found["plain"]


# -- the same score, the same trace -----------------------------------------------------------------------------------


def _without_time(report: Report) -> Report:
    """The report without its times, and without the imports that only a plain grading can observe."""
    labs = tuple(
        msgspec.structs.replace(
            lab,
            parts=tuple(
                msgspec.structs.replace(part, seconds=0.0, substituted=None) for part in lab.parts
            ),
        )
        for lab in report.labs
    )
    return msgspec.structs.replace(report, labs=labs, seconds=0.0, isolation="")


@pytest.mark.system
def test_sandboxed_and_unsandboxed_reports_differ_only_in_isolation(tmp_path: Path) -> None:
    root = tree(tmp_path, reference())
    plain, sandboxed = grade(root), grade(root, isolation="sealed")
    assert (plain.isolation, sandboxed.isolation) == ("plain", "sealed")
    assert promise(sandboxed).state is State.PASSED
    assert _without_time(plain) == _without_time(sandboxed)


@pytest.mark.system
@pytest.mark.parametrize("name", ["keeps-twice", "forgets-to-sync"])
def test_a_bug_is_found_with_and_without_the_sandbox(tmp_path: Path, name: str) -> None:
    root = tree(tmp_path)
    plain = grade(root, solution=f"mutant:{name}")
    sandboxed = grade(root, solution=f"mutant:{name}", isolation="sealed")
    assert promise(sandboxed).state is State.FAILED
    assert _without_time(plain) == _without_time(sandboxed)


@pytest.mark.system
def test_hash_seed_dependence_is_found_in_the_sandbox(tmp_path: Path) -> None:
    root = tree(tmp_path, with_line("self.send(sender, Stored(hash('a') % 1000))"))
    assert promise(grade(root, isolation="sealed")).state is State.NOT_DETERMINISTIC


@pytest.mark.system
def test_the_sandbox_preserves_the_trace_for_every_effect_and_crash_point(tmp_path: Path) -> None:
    root = tree(tmp_path, BUSY)
    runs = same(compare(root, "9", "A", "own", 15, "crashes"))
    whole = "".join(line for run in runs for line in run.trace)
    for seen in ("Echo(", "Later(", "Wrapped(", "Sum(", "Total(", "bad luck", "kind='crash'"):
        assert seen in whole
    assert "caught DiskFull" in whole
    assert any(run.lines for run in runs)


def frames_before(end, scenario):
    """Return all that a new sandbox of part 0B receives before the first event at or after ``end``."""
    lab, sent, send = load_lab("0"), [], Link.send
    Link.send = lambda link, frame: (sent.append(frame), send(link, frame))
    with closing(load_sandboxed(lab, lab.part("B"), "reference")) as solution:
        perform(lab.part("B"), solution, scenario)
    return msgspec.msgpack.encode([*takewhile(lambda f: getattr(f, "monotonic", 0) < end, sent)])


def test_what_the_sandbox_receives_does_not_depend_on_later_calls_or_faults() -> None:
    calls = tuple(
        Call(n * SECOND, "c0", "Add", {"account": "a", "amount": n + 1}) for n in range(3)
    )
    faults = (
        Fault(At(SECOND), Crash("s0", MS)),
        Fault(Doing("s0", "sync", "", 3), FillDisk("s0", MS)),
    )
    futures = Scenario(calls[:2]), Scenario(calls, Plan(faults))
    assert len({in_copy(frames_before, SECOND, scenario) for scenario in futures}) == 1
    assert len({in_copy(frames_before, 2 * SECOND, scenario) for scenario in futures}) == 2


OWN_ENUMS = """
import enum


class Mood(enum.Enum):
    RELAXED = (1, "relaxed")


class Rank(enum.IntEnum):
    LOW = 3


class Word(enum.StrEnum):
    YES = "yes"


MOODS = {Mood.RELAXED: Rank.LOW, Word.YES: None}
"""


@pytest.mark.system
def test_a_program_has_enumerations_of_its_own(tmp_path: Path) -> None:
    line = "self.log.info('moods', 'all', mood=Mood.RELAXED, rank=Rank.LOW, word=Word.YES, a=MOODS)"
    root = tree(tmp_path, keeper=with_line(line, top=OWN_ENUMS))
    found = compare(root, "9", "A", "own", 3)
    assert [run.problem for run in found["sealed"]] == [None] * 3
    assert [run.digest for run in found["sealed"]] == [run.digest for run in found["plain"]]
    logged = [line for run in found["sealed"] for line in run.trace if "'moods'" in line]
    assert "(1, 'relaxed')" in logged[0]
    assert "'yes'" in logged[0]


@pytest.mark.system
@pytest.mark.parametrize("part", "ABCD")
def test_lab_0s_reference_runs_alike(part: str) -> None:
    same(compare(PROJECT, "0", part, "reference", 12))


@pytest.mark.system
@pytest.mark.parametrize("part", "ABCE")
def test_lab_1s_reference_runs_alike(part: str) -> None:
    same(compare(PROJECT, "1", part, "reference", 3))


@pytest.mark.system
@pytest.mark.parametrize("part", "ABC")
def test_lab_2s_reference_runs_alike(part: str) -> None:
    same(compare(PROJECT, "2", part, "reference", 3))


# -- problems ---------------------------------------------------------------------------------------------------------


@pytest.mark.system
@pytest.mark.parametrize(
    "line",
    [
        '{}["w1"]',
        'raise NotImplementedError("lab 9 part A: keep each put once")',
        "self.send(sender, 'nonsense')",
        "self.send(sender, Stored(id=object()))",
        "self.send(sender, Stored(id='seven'))",
        "self.send(sender, Stored(id=True))",
        "self.send('nobody', Stored(1))",
        "self.send(sender, Put(put.id))",
        "self.hidden = 1",
        "self.finish(99, None)",
        "self.set_timer(put, 5)",
        "self.set_timer(put, -5)",
        "self.disk.read('../x')",
        "self.disk.sync('nothing')",
        "self.disk.truncate('nothing', 1)",
        "self.disk.append('', b'')",
        "self.store.get('nothing')",
        "exit(3)",
        "raise KeyError",
        "assert put.id > 99, 'no'",
    ],
)
def test_the_sandbox_reports_the_same_error_and_lines(tmp_path: Path, line: str) -> None:
    runs = same(compare(tree(tmp_path, with_line(line)), "9", "A", "own", 2))
    assert runs[0].problem is not None


@pytest.mark.system
@pytest.mark.parametrize(
    "source",
    [
        reference().replace("def on_start(self) -> None:", "def on_start(self -> None:"),
        reference().replace("def on_put", "def on_putt"),
        "raise RuntimeError('at import')",
        "import labs.lab9_toy.nothing",
    ],
)
def test_a_module_that_cannot_be_imported_is_the_same_problem(tmp_path: Path, source: str) -> None:
    (run,) = same(compare(tree(tmp_path, source), "9", "A", "own", 2))
    assert run.problem is not None
    assert run.problem.state is State.CRASHED


@pytest.mark.system
def test_a_simulator_exception_is_raised_at_the_calling_line(tmp_path: Path) -> None:
    source = with_line("pass").replace(
        "        pass\n",
        "        try:\n            self.disk.size('nothing')\n"
        "        except Exception as error:\n            self.log.error('disk', repr(error))\n",
    )
    runs = same(compare(tree(tmp_path, source), "9", "A", "own", 3))
    assert "NoSuchFile" in "".join(runs[0].trace)


# -- isolation --------------------------------------------------------------------------------------------------------


@pytest.mark.system
def test_the_submission_runs_in_a_process_that_has_no_simulator_and_no_judge(
    tmp_path: Path,
) -> None:
    line = (
        "self.log.info('apart', 'sees', modules=sorted("
        "m for m in sys.modules if m.startswith(('distlab.sim', 'distlab.check', 'grading'))))"
    )
    found = compare(tree(tmp_path, with_line(line, top="import sys")), "9", "A", "own", 1)
    plain, sandboxed = ("".join(found[way][0].trace) for way in ("plain", "sealed"))
    assert "distlab.sim" in plain
    assert "{'modules': []}" in sandboxed
