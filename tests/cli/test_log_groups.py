"""Consumer groups on a live log share partitions, resume from committed offsets and survive a coordinator crash."""

import signal
import subprocess
import time
from collections.abc import Callable, Iterator

import pytest

from tests.cli.kept_log import Project

pytestmark = pytest.mark.system


@pytest.fixture
def consumer(project: Project) -> Iterator[Callable[..., subprocess.Popen[str]]]:
    """Provide a function that starts a consumer. The consumer stops when the test ends."""
    begun: list[subprocess.Popen[str]] = []

    def begin(*words: str) -> subprocess.Popen[str]:
        begun.append(project.begin("consume", *words))
        return begun[-1]

    yield begin
    for each in begun:
        each.kill()
        each.communicate()


def made(project: Project, topic: str, values: range, *words: str) -> None:
    """Create a topic that contains these numbers."""
    project.log("topics", "create", topic, *words)
    project.log("produce", topic, "--quiet", given="".join(f"{n}\n" for n in values))


def lags(project: Project, group: str) -> dict[str, str]:
    """Return the displayed lag of each partition."""
    rows = [line.split() for line in project.log("lag", group).splitlines()[2:]]
    return {row[0]: row[3] for row in rows}


def test_a_group_resumes_from_its_committed_offsets(project: Project) -> None:
    made(project, "again", range(10))
    words = ("consume", "again", "--group", "resumed", "--from-beginning")
    first = project.log(*words, "--max-messages", "4").splitlines()
    assert [line for line in first if line.isdigit()] == ["0", "1", "2", "3"]
    assert lags(project, "resumed") == {"again-0": "6"}
    rest = project.log(*words, "--max-messages", "6").splitlines()
    assert [line for line in rest if line.isdigit()] == ["4", "5", "6", "7", "8", "9"]
    assert lags(project, "resumed") == {"again-0": "0"}
    assert "resumed                 Empty" in project.log("groups")


def test_two_consumers_share_partitions_and_a_third_takes_over(
    project: Project, consumer: Callable[..., subprocess.Popen[str]]
) -> None:
    project.log("topics", "create", "shared", "--partitions", "2")
    words = ("shared", "--group", "team", "--from-beginning", "--max-poll-interval", "2")
    both = [consumer(*words), consumer(*words)]
    deadline = time.monotonic() + 30
    while "2 members" not in (shown := project.log("lag", "team", code=None)):
        assert time.monotonic() < deadline, shown
    for part in ("0", "1"):
        given = f"to {part}\n"
        project.log("produce", "shared", "--partition", part, given=given)
    got = [each.stdout.readline() for each in both if each.stdout is not None]
    assert sorted(got) == ["to 0\n", "to 1\n"]
    both[0].kill()  # polling stops, so the member leaves the group
    project.log("produce", "shared", "--partition", "0", "--quiet", given="later 0\n")
    project.log("produce", "shared", "--partition", "1", "--quiet", given="later 1\n")
    assert both[1].stdout is not None
    printed: set[str] = set()
    while not {"later 0\n", "later 1\n"} <= printed:
        printed.add(both[1].stdout.readline())


def test_ctrl_c_commits_the_printed_records(
    project: Project, consumer: Callable[..., subprocess.Popen[str]]
) -> None:
    made(project, "polite", range(5))
    one = consumer("polite", "--group", "manners", "--from-beginning")
    assert one.stdout is not None
    assert [one.stdout.readline() for _ in range(5)] == [f"{n}\n" for n in range(5)]
    one.send_signal(signal.SIGINT)
    assert one.wait(60) == 130
    assert lags(project, "manners") == {"polite-0": "0"}


@pytest.mark.parametrize("victim", ["g1", "g2", "offsets", "m1"])
def test_committed_offsets_survive_a_kill(project: Project, victim: str) -> None:
    topic, group = f"durable-{victim}", f"durable.{victim}"
    made(project, topic, range(8))
    words = ("consume", topic, "--group", group, "--from-beginning")
    project.log(*words, "--max-messages", "5")
    project.log("crash", victim, "--for", "0.2")
    rest = project.log(*words, "--max-messages", "3").splitlines()
    assert [line for line in rest if line.isdigit()] == ["5", "6", "7"]


def test_a_paused_consumer_is_replaced_and_rejoins(
    project: Project, consumer: Callable[..., subprocess.Popen[str]]
) -> None:
    made(project, "naps", range(3))
    words = ("naps", "--group", "sleepers", "--from-beginning", "--max-poll-interval", "1")
    one = consumer(*words)
    assert one.stdout is not None
    assert [one.stdout.readline() for _ in range(3)] == ["0\n", "1\n", "2\n"]
    one.send_signal(signal.SIGSTOP)
    other = consumer(*words)
    project.log("produce", "naps", "--quiet", given="while it slept\n")
    assert other.stdout is not None
    while other.stdout.readline() != "while it slept\n":
        pass  # uncommitted records are read again
    other.send_signal(signal.SIGINT)
    assert other.wait(20) == 130
    one.send_signal(signal.SIGCONT)
    project.log("produce", "naps", "--quiet", given="awake again\n")
    while (line := one.stdout.readline()) != "awake again\n":
        assert line  # consumption continues
