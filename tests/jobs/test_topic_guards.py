"""The guards of a streaming job's topic reader and writer, against a model of lab 2's cluster."""

# ruff: noqa: E402

import itertools
import linecache
import subprocess
import sys
from pathlib import Path

import msgspec
import pytest

from distlab.core import Fail, Info, Ok, Operation
from distlab.core.codec import encode
from distlab.core.errors import DistlabError
from distlab.grade.project.released import FILE, Embargo, Released
from distlab.grade.solution import load_definition
from distlab.jobs import UnusableJob
from distlab.live.supervision.control_socket import NotRunning

# The package of lab 5 imports its provided files, which another test module may have hidden.
load_definition("lab5_streaming")

from grading.lab5_streaming.own_job.topics import requests
from grading.lab5_streaming.own_job.topics.connection import Connection, partitions_of
from grading.lab5_streaming.own_job.topics.progress import load, store
from grading.lab5_streaming.own_job.topics.reader import PartitionLines
from grading.lab5_streaming.own_job.topics.writer import TopicWriter

LINES = [b'{"order": %d}' % number for number in range(10)]


class Killed(BaseException):
    pass


class Cluster:
    """One partition behind a control socket. None in ``log`` is an offset without a visible value."""

    def __init__(self, log=None, topic_id="1-17"):
        self.log, self.topic_id = list(log or ()), topic_id if log is not None else ""
        self.start, self.open_from, self.max_batch_bytes = 0, None, 150
        self.batches = {}
        self.producer_ids = itertools.count()
        self.faults = {}
        """By the name of an operation, the outcomes or exceptions that replace its next results."""

    def __enter__(self):
        return self

    def __exit__(self, *error):
        pass

    def connection(self, patience_seconds=60):
        return Connection("topic 'orders'", lambda lab: self, patience_seconds)

    def delete_before(self, offset):
        self.start = offset
        self.batches = {key: at for key, at in self.batches.items() if at >= offset}

    def ask(self, node, op):
        outcome = self.execute(op)
        if faults := self.faults.get(type(op).__name__):
            outcome = faults.pop(0)
        if isinstance(outcome, BaseException):
            raise outcome
        return outcome

    def execute(self, op):
        if isinstance(op, requests.NewTopic):
            if self.topic_id:
                return Fail(requests.TOPIC_EXISTS)
            self.topic_id = "1-99"
        if not self.topic_id:
            return Fail(requests.UNKNOWN_TOPIC)
        if getattr(op, "topic_id", self.topic_id) != self.topic_id:
            return Fail(requests.TOPIC_REPLACED)
        stable = len(self.log) if self.open_from is None else self.open_from
        match op:
            case requests.ListPartitions():
                return Ok(["orders-0"])
            case requests.DescribePartition():
                return Ok([self.topic_id, self.start, stable, len(self.log), self.max_batch_bytes])
            case requests.NewProducerId():
                return Ok(next(self.producer_ids))
            case requests.AppendBatch():
                return self.append(op)
            case requests.ReadCommitted(offset=offset):
                if not self.start <= offset <= len(self.log):
                    return Fail(requests.OUT_OF_RANGE)
                end = max(offset, min(offset + 3, stable))
                offsets = [at for at in range(offset, end) if self.log[at] is not None]
                return Ok([stable, end, offsets, [self.log[at] for at in offsets]])
        return Ok()

    def append(self, op):
        assert 61 + sum(len(value) + 13 for value in op.values) <= self.max_batch_bytes
        key = op.producer_id, op.sequence, len(op.values)
        if key not in self.batches:
            ends = [first + count for owner, first, count in self.batches if owner == key[0]]
            if op.sequence != max(ends, default=0):
                return Fail(requests.OUT_OF_ORDER if ends else requests.UNKNOWN_PRODUCER)
            self.batches[key] = len(self.log)
            self.log += op.values
        return Ok(self.batches[key])


# -- the connection ---------------------------------------------------------------------------------------------------


def test_the_copies_of_the_operations_and_codes_match_those_of_lab_2():
    load_definition("lab2_log")
    from grading.lab2_log.shared import requests as originals

    def layout(kind):
        return [(field.name, field.type) for field in msgspec.structs.fields(kind)]

    for name, copy in vars(requests).items():
        if isinstance(copy, type) and Operation in copy.__bases__:
            original, fields = getattr(originals, name), range(len(layout(copy)))
            assert layout(copy) == layout(original)
            assert encode(copy(*fields)) == encode(original(*fields))
        elif name.isupper():
            assert copy == getattr(originals, name, copy)


def test_the_clients_import_nothing_of_lab_2():
    package = "grading.lab5_streaming.own_job.topics"
    code = f"import sys, {package}.reader, {package}.writer; print(*sys.modules)"
    root = Path(__file__).parents[2]
    assert "lab2" not in subprocess.check_output([sys.executable, "-c", code], cwd=root, text=True)


def test_an_unknown_topic_is_refused():
    with pytest.raises(UnusableJob, match="topic 'orders': there is no such topic"):
        partitions_of("orders", Cluster().connection())


def test_a_cluster_of_an_older_release_must_be_restarted():
    cluster = Cluster([])
    cluster.faults["ListPartitions"] = [DistlabError("kafka has no operation ListPartitions.")]
    with pytest.raises(UnusableJob, match=r"older release.*start it again"):
        partitions_of("orders", cluster.connection())


def test_a_rejected_request_is_not_blamed_on_an_older_release():
    cluster = Cluster([])
    cluster.faults["ListPartitions"] = [DistlabError("too many pending requests")]
    with pytest.raises(UnusableJob, match="topic 'orders': too many"):
        partitions_of("orders", cluster.connection())


def test_an_operation_is_repeated_through_a_failover_and_a_restart():
    cluster = Cluster([])
    cluster.faults["ListPartitions"] = [Fail("kafka was down"), Info("crashed"), NotRunning("gone")]
    assert partitions_of("orders", cluster.connection()) == ["orders-0"]


@pytest.mark.parametrize("fault", [Fail("LEADER_NOT_AVAILABLE"), NotRunning("it has ended")])
def test_a_long_outage_is_reported_with_its_cause(fault):
    cluster = Cluster([])
    cluster.faults["ListPartitions"] = [fault]
    with pytest.raises(UnusableJob, match=r"was unavailable.*(LEADER_NOT_AVAILABLE|has ended)"):
        partitions_of("orders", cluster.connection(patience_seconds=0))


@pytest.fixture
def project(tmp_path, monkeypatch):
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    (tmp_path / "grading/lab2_log").mkdir(parents=True)
    (tmp_path / "grading/lab2_log/__init__.py").touch()
    (tmp_path / "labs/lab2_log").mkdir(parents=True)
    (tmp_path / "labs/lab2_log/producers.py").write_text('raise NotImplementedError("2F: write")')
    return tmp_path


def withhold_2f(project):
    released = Released(("hw1",), withheld={"2F": Embargo("hw1", "May 1", 0)})
    (project / FILE).write_bytes(msgspec.json.encode(released))


def test_without_a_cluster_the_message_says_how_to_start_one(project):
    with pytest.raises(UnusableJob, match=r"not running.*Start it in another terminal"):
        partitions_of("orders")


def test_a_release_without_lab_2_is_refused(project):
    (project / "grading/lab2_log/__init__.py").unlink()
    with pytest.raises(UnusableJob, match="lab 2, which this release does not include"):
        partitions_of("orders")


def test_a_withheld_part_is_named_until_it_is_written(project):
    assert writer_of(Cluster(), project).forward()
    withhold_2f(project)
    with pytest.raises(UnusableJob, match="this release withholds: 2F"):
        partitions_of("orders")
    with pytest.raises(UnusableJob, match="this release withholds: 2F"):
        Connection("topic 'orders'", patience_seconds=0).describe("orders-0")
    with pytest.raises(UnusableJob, match="Write part 2F"):
        writer_of(Cluster(), project).forward()
    (project / "labs/lab2_log/producers.py").write_text("")
    assert writer_of(Cluster(), project).forward()


# -- the reader -------------------------------------------------------------------------------------------------------


def reader_of(cluster, position=(0, 0), follow=False):
    lines = PartitionLines("orders-0", follow, cluster.connection())
    lines.skip_to(position)
    return lines


def position_after(cluster, count):
    lines = reader_of(cluster)
    assert len(list(itertools.islice(lines, count))) == count
    return lines.number, lines.checksum


@pytest.mark.parametrize("count", range(6))
def test_a_reader_continues_from_every_position(count):
    values = [b"a", b"", b"c", b"d", b"e"]
    cluster = Cluster([None, *values[:2], None, None, None, None, *values[2:], None])
    lines = reader_of(cluster, position_after(cluster, count))
    assert list(lines) == values[count:]
    assert (lines.name, lines.number, lines.text) == ("topic:orders-0", 10, b"e")
    assert lines.share_read() == (11, 11)


@pytest.mark.parametrize("encoding", ["utf-8", "cp1252", "utf-16"])
def test_a_message_becomes_a_line_as_in_a_file_and_keeps_its_position(encoding):
    cluster = Cluster([f"Zoë{end}".encode(encoding) for end in ("", "\n", "\r\n", "\r")])
    lines = PartitionLines("orders-0", False, cluster.connection(), encoding)
    lines.skip_to(position_after(cluster, 2))
    assert list(lines) == ["Zoë".encode()] * 2


def test_a_reader_skips_to_a_position_after_it_has_read_a_header():
    cluster = Cluster(LINES)
    lines = PartitionLines("orders-0", False, cluster.connection())
    assert next(iter(lines)) == LINES[0]
    lines.skip_to(position_after(cluster, 5))
    assert list(lines) == LINES[5:]


def test_a_reader_ends_at_the_stable_offset_that_it_saw_first():
    cluster = Cluster(LINES)
    cluster.open_from = 4
    lines = reader_of(cluster)
    assert next(iter(lines)) == LINES[0]
    assert lines.share_read() == (1, 4)
    cluster.open_from = None
    assert list(lines) == LINES[1:4]


def test_a_follower_yields_none_only_when_it_has_caught_up():
    cluster = Cluster([*[None] * 7, b"a"])
    lines = reader_of(cluster, follow=True)
    assert list(itertools.islice(lines, 3)) == [b"a", None, None]
    cluster.log.append(b"b")
    assert list(itertools.islice(lines, 2)) == [b"b", None]


def test_a_reader_does_not_end_at_a_new_leaders_low_high_watermark():
    cluster = Cluster(LINES)
    cluster.faults["ReadCommitted"] = [Ok([0, 0, [], []])]
    assert list(reader_of(cluster)) == LINES


def test_a_reader_does_not_wait_for_an_end_that_was_lost():
    cluster = Cluster(LINES)
    lines = reader_of(cluster)
    next(iter(lines))
    del cluster.log[5:]
    with pytest.raises(UnusableJob, match="no longer the partition"):
        list(lines)


@pytest.mark.parametrize(
    "other",
    [Cluster(), Cluster(LINES, "1-18"), Cluster(LINES[:4]), Cluster(LINES[::-1])],
    ids=["deleted", "recreated", "shorter", "other-value"],
)
def test_a_position_in_another_log_is_refused(other):
    with pytest.raises(UnusableJob, match=r"no longer the partition.*offset 5"):
        reader_of(other, position_after(Cluster(LINES), 5))


def test_a_topic_that_is_replaced_while_it_is_read_is_refused():
    cluster = Cluster(LINES)
    lines = reader_of(cluster)
    next(iter(lines))
    cluster.topic_id = "3-18"
    with pytest.raises(UnusableJob, match="no longer the partition"):
        list(lines)


def test_the_last_read_message_may_be_compacted_or_deleted():
    cluster = Cluster(LINES)
    position = position_after(cluster, 5)
    cluster.log[4] = None
    assert list(reader_of(cluster, position)) == LINES[5:]
    cluster.delete_before(5)
    assert list(reader_of(cluster, position)) == list(reader_of(cluster)) == LINES[5:]


def test_unread_messages_that_retention_deleted_are_reported():
    cluster = Cluster(LINES)
    position = position_after(cluster, 5)
    cluster.delete_before(8)
    with pytest.raises(UnusableJob, match="retention has deleted the offsets 5 to 7"):
        reader_of(cluster, position)


@pytest.mark.parametrize(
    ("reason", "words"),
    [
        ("UNSUPPORTED_COMPRESSION_TYPE", "zstd"),
        (requests.NO_TRANSACTIONS, "part 4F1"),
        (f"{requests.CODE_FAILED}: NotImplementedError: 4F1: update the epoch", "4F1: update"),
    ],
)
def test_an_unreadable_batch_is_reported_with_its_cause(reason, words):
    cluster = Cluster(LINES)
    cluster.faults["ReadCommitted"] = [Fail(reason)]
    with pytest.raises(UnusableJob, match=words):
        list(reader_of(cluster))


# -- the writer -------------------------------------------------------------------------------------------------------


def writer_of(cluster, out, lines=()):
    """Append the lines to the results, and return a new writer."""
    out.mkdir(exist_ok=True)
    if lines:
        with (out / "results.jsonl").open("ab") as file:
            file.writelines(line + b"\n" for line in lines)
    return TopicWriter(out, "orders", cluster.connection())


def finish(writer):
    assert any(writer.forward() for _ in range(50))
    return writer.count


def killed_after_sending(cluster, out, lines):
    cluster.faults["AppendBatch"] = [Killed()]
    with pytest.raises(Killed):
        writer_of(cluster, out, lines).forward()


def test_a_writer_creates_the_topic_before_there_are_results(tmp_path):
    cluster = Cluster()
    assert writer_of(cluster, tmp_path).forward()
    assert cluster.topic_id


def test_one_call_sends_one_batch(tmp_path):
    cluster = Cluster()
    writer = writer_of(cluster, tmp_path, LINES)
    assert (writer.forward(), writer.count, cluster.log) == (False, 3, LINES[:3])


def test_a_kill_at_any_step_loses_and_repeats_nothing(tmp_path):
    """A trace function kills the writer before each line of its code in turn."""

    def is_killed(writer, step):
        steps = itertools.count()

        def trace(frame, event, argument):
            if not frame.f_code.co_filename.endswith(("topics/writer.py", "topics/progress.py")):
                return None
            line = linecache.getline(frame.f_code.co_filename, frame.f_lineno)
            # An exception at the end of a with statement would leave its file open.
            if event == "line" and not line.lstrip().startswith("with ") and next(steps) == step:
                raise Killed
            return trace

        previous = sys.gettrace()
        sys.settrace(trace)
        try:
            finish(writer)
        except Killed:
            return True
        finally:
            sys.settrace(previous)
        return False

    for step in itertools.count():
        cluster, out = Cluster(), tmp_path / str(step)
        was_killed = is_killed(writer_of(cluster, out, LINES[:4]), step)
        cluster.log.append(b"other")
        assert finish(writer_of(cluster, out, LINES[4:6])) == 6
        assert [value for value in cluster.log if value != b"other"] == LINES[:6], step
        if not was_killed:
            break
    assert step > 100


def test_a_batch_of_unknown_outcome_is_not_repeated(tmp_path):
    cluster = Cluster()
    cluster.faults["AppendBatch"] = [Fail("REQUEST_TIMED_OUT"), Info("kafka crashed")]
    finish(writer_of(cluster, tmp_path, LINES))
    assert cluster.log == LINES


def test_two_jobs_share_a_topic(tmp_path):
    cluster = Cluster()
    writers = [writer_of(cluster, tmp_path / name, LINES) for name in "ab"]
    for writer in writers * 4:
        writer.forward()
    assert sorted(cluster.log) == sorted(LINES * 2)


@pytest.mark.parametrize("more", [[], LINES], ids=["finished", "unfinished"])
@pytest.mark.parametrize("log", [None, LINES], ids=["deleted", "recreated"])
def test_a_writer_sends_nothing_to_a_replaced_topic(tmp_path, log, more):
    finish(writer_of(Cluster(), tmp_path, LINES))
    other = Cluster(log)
    with pytest.raises(UnusableJob, match=r"no longer the one.*10 results.*topic-orders.json"):
        writer_of(other, tmp_path, more).forward()
    assert not other.batches
    assert bool(other.topic_id) == (log is not None)


@pytest.mark.parametrize("code", [requests.TOPIC_REPLACED, requests.UNKNOWN_TOPIC])
def test_a_topic_that_is_replaced_during_a_batch_is_refused(tmp_path, code):
    cluster = Cluster()
    cluster.faults["AppendBatch"] = [Fail(code)]
    with pytest.raises(UnusableJob, match="no longer the one"):
        writer_of(cluster, tmp_path, LINES).forward()


def test_a_log_that_lost_acknowledged_results_is_refused(tmp_path):
    cluster = Cluster()
    finish(writer_of(cluster, tmp_path, LINES))
    cluster.log.pop()
    with pytest.raises(UnusableJob, match="does not match the 10 results"):
        writer_of(cluster, tmp_path).forward()


@pytest.mark.parametrize(
    "reply", [Fail(requests.OUT_OF_ORDER), Fail(requests.UNKNOWN_PRODUCER), Ok(0)]
)
def test_a_reply_that_contradicts_the_progress_is_refused(tmp_path, reply):
    cluster = Cluster()
    writer = writer_of(cluster, tmp_path, LINES)
    writer.forward()
    cluster.faults["AppendBatch"] = [reply]
    with pytest.raises(UnusableJob, match="does not match the 3 results"):
        writer.forward()


def test_a_producer_that_retention_made_unknown_gets_a_new_id(tmp_path):
    cluster = Cluster()
    finish(writer_of(cluster, tmp_path, LINES[:5]))
    cluster.delete_before(5)
    finish(writer_of(cluster, tmp_path, LINES[5:]))
    assert cluster.log == LINES


@pytest.mark.parametrize("acknowledged", [0, 3])
def test_a_batch_that_retention_may_have_deleted_is_not_sent_again(tmp_path, acknowledged):
    cluster = Cluster()
    finish(writer_of(cluster, tmp_path, LINES[:acknowledged]))
    killed_after_sending(cluster, tmp_path, LINES[acknowledged:6])
    cluster.delete_before(len(cluster.log))
    with pytest.raises(UnusableJob, match="it is unknown whether"):
        finish(writer_of(cluster, tmp_path))
    assert cluster.log == LINES[: acknowledged + 3]


def test_sequence_numbers_never_wrap_around(tmp_path):
    cluster, file = Cluster(), tmp_path / "_state/topic-orders.json"
    finish(writer_of(cluster, tmp_path, LINES[:5]))
    store(file, msgspec.structs.replace(load(file), sequence=2**31 - 1))
    finish(writer_of(cluster, tmp_path, LINES[5:]))
    assert cluster.log == LINES


@pytest.mark.parametrize("size", [77, 1000])
def test_a_line_that_is_too_long_is_refused_after_the_earlier_lines(tmp_path, size):
    cluster = Cluster()
    with pytest.raises(UnusableJob, match=r"line 2 of .* at most 76 bytes"):
        finish(writer_of(cluster, tmp_path, [b"x" * 76, b"x" * size]))
    assert cluster.log == [b"x" * 76]


@pytest.mark.parametrize("change", [bytes.upper, lambda text: text[:-1]])
def test_results_that_changed_under_a_pending_batch_are_refused(tmp_path, change):
    cluster, results = Cluster(), tmp_path / "results.jsonl"
    killed_after_sending(cluster, tmp_path, LINES[:3])
    results.write_bytes(change(results.read_bytes()))
    with pytest.raises(UnusableJob, match=r"results\.jsonl was changed"):
        writer_of(cluster, tmp_path).forward()


def test_deleted_results_are_refused(tmp_path):
    cluster = Cluster()
    finish(writer_of(cluster, tmp_path, LINES))
    (tmp_path / "results.jsonl").unlink()
    with pytest.raises(UnusableJob, match=r"results\.jsonl was changed"):
        writer_of(cluster, tmp_path).forward()


def test_half_a_line_is_refused_until_it_is_complete(tmp_path):
    cluster = Cluster()
    (tmp_path / "results.jsonl").write_bytes(b"ha")
    with pytest.raises(UnusableJob, match=r"results\.jsonl was changed"):
        writer_of(cluster, tmp_path).forward()
    finish(writer_of(cluster, tmp_path, [b"lf"]))
    assert cluster.log == [b"half"]


@pytest.mark.parametrize("operation", ["NewTopic", "AppendBatch"])
def test_a_writer_reports_an_invalid_topic(tmp_path, operation):
    cluster = Cluster()
    cluster.faults[operation] = [Fail(requests.INVALID_TOPIC)]
    with pytest.raises(UnusableJob, match="a topic's name has"):
        writer_of(cluster, tmp_path, LINES).forward()


def test_damaged_progress_is_refused(tmp_path):
    finish(writer_of(Cluster(), tmp_path, LINES))
    (tmp_path / "_state/topic-orders.json").write_text("{")
    with pytest.raises(UnusableJob, match="is damaged"):
        writer_of(Cluster(), tmp_path)
