"""The Raft judges accept unusual but correct implementations, and the scripted tests run to completion."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from distlab.core.errors import ScenarioError
from distlab.grade.lab import Lab
from distlab.grade.runs.perform import perform
from distlab.grade.solution import Solution, load_solution, root
from distlab.grader.processes.runner import Request, grade
from distlab.grader.reports.result import State
from tests.labs.solutions import Modules, assert_done_alone, modules
from tests.labs.variants import graded
from tests.sizes import size

PARTS = ("D1", "D2", "D3", "D4", "D5")


# -- unusual, and right -----------------------------------------------------------------------------------------------

Variant = Callable[[Any, Modules], Any]


def keeps_its_vote_from_strangers(base: Any, m: Modules) -> Any:
    """Ignore candidates while a leader is active (Ongaro's thesis, section 4.2.3)."""

    def on_request_vote(server: Any, request: Any, sender: Any) -> None:
        if server.role == "leader" or not m.election.has_recent_leader(server):
            base(server, request, sender)

    return on_request_vote


def refuses_in_silence(base: Any, m: Modules) -> Any:
    """Send granted votes, but no rejections."""

    def on_request_vote(server: Any, request: Any, sender: Any) -> None:
        m.election.step_down_if_newer_term(server, request.term)
        may = server.voted_for in (None, sender) and request.term == server.current_term
        if may and m.election.is_up_to_date(request.last_term, request.last_index, server.raft_log):
            base(server, request, sender)

    return on_request_vote


def waits_for_longest(base: Any, m: Modules) -> Any:
    """Draw election timeouts from the upper half of the range."""

    def reset_election_timer(server: Any) -> None:
        least, most = server.config.election
        timer = m.raft_state.Election()
        server.set_timer(timer, server.random.randint((least + most) // 2, most))

    return reset_election_timer


def refuses_without_a_hint(base: Any, m: Modules) -> Any:
    """Reject without a hint, so that the leader resends its log from the start."""
    return lambda log, index: log.base_index


def halves(base: Any, m: Modules) -> Any:
    """Use binary search to find the index at which two logs diverge."""

    def earlier(log: Any, index: int) -> int:
        return max(log.base_index, min(log.last_index, index // 2))

    return earlier


def cuts_what_it_refuses(base: Any, m: Modules) -> Any:
    """Truncate a conflicting entry immediately, instead of when the leader's entry arrives."""

    def on_append_entries(server: Any, request: Any, sender: Any) -> None:
        log, prev = server.raft_log, request.prev_index
        is_other = log.base_index < prev <= log.last_index
        is_other = is_other and log.term_at(prev) != request.prev_term
        base(server, request, sender)
        if is_other and prev <= log.last_index:
            log.truncate_from(prev)

    return on_append_entries


def saves_first(base: Any, m: Modules) -> Any:
    """Persist an entry before replicating it."""

    def propose(server: Any, entry: Any) -> None:
        first = server.raft_log.last_index + 1
        server.raft_log.append([entry])
        m.persistence.save_entries(server, first)
        m.replication.broadcast(server)
        m.replication.advance_commit(server)

    return propose


def tells_of_every_commit(base: Any, m: Modules) -> Any:
    """Notify followers immediately of each commit."""

    def advance_commit(server: Any) -> None:
        before = server.commit_index
        base(server)
        if server.commit_index > before and server.role == "leader":
            m.replication.broadcast(server)

    return advance_commit


def sends_again_what_is_not_acknowledged(base: Any, m: Modules) -> Any:
    """On each reply with new information, resend all unacknowledged entries, including those in flight."""

    def on_append_reply(server: Any, reply: Any, sender: Any) -> None:
        progress = server.progress_of(sender)
        if reply.success and reply.match <= progress.match:
            return  # ignore a duplicate reply, or messages would multiply
        if progress.match:
            progress.next = progress.match + 1
        base(server, reply, sender)

    return on_append_reply


def proposes_copies(base: Any, m: Modules) -> Any:
    """Append a command each time it is requested, because the state machine detects duplicates."""

    def on_request(server: Any, request: Any, client: Any) -> None:
        waiting, server.pending_commands = server.pending_commands, {}
        try:
            base(server, request, client)
        finally:
            server.pending_commands = (
                {**waiting, **server.pending_commands} if server.role == "leader" else {}
            )

    return on_request


def keeps_some_entries(base: Any, m: Modules) -> Any:
    """Keep one snapshot interval of applied entries in the log, so that slow followers need no snapshot."""

    def compact(server: Any) -> None:
        limit, log = server.config.snapshot_after, server.raft_log
        if limit is not None and server.last_applied - log.base_index > 2 * limit:
            base(server)

    return compact


def snapshots_always(base: Any, m: Modules) -> Any:
    """Takes a snapshot of every entry."""

    def compact(server: Any) -> None:
        log = server.raft_log
        if server.config.snapshot_after is not None and server.last_applied > log.base_index:
            server.snapshot = m.persistence.copy_state(server.kv)
            log.compact_to(server.last_applied, log.term_at(server.last_applied))
            m.persistence.save_snapshot(server)

    return compact


def checks_seldom(base: Any, m: Modules) -> Any:
    """Check the leader's quorum only at every second timeout."""

    def on_quorum_check(server: Any) -> None:
        base(server)
        if server.role == "leader":
            timer = m.raft_state.QuorumCheck()
            server.set_timer(timer, 2 * server.config.election[1])

    return on_quorum_check


def two_rounds(base: Any, m: Modules) -> Any:
    """Make each read wait for one more heartbeat round than necessary."""

    def on_read(server: Any, command: Any, client: Any) -> None:
        base(server, command, client)
        for reading in server.pending_reads[-1:]:
            reading.round += 1
        server.heartbeat_round += 1
        m.replication.broadcast(server)

    return on_read


def always_a_new_file(base: Any, m: Modules) -> Any:
    """Rewrite the state file for every vote."""
    return m.persistence.save_snapshot


RIGHT: dict[str, tuple[tuple[str, ...], str, Variant]] = {
    "keeps its vote from strangers": (
        ("D1", "D3"),
        "election:on_request_vote",
        keeps_its_vote_from_strangers,
    ),
    "refuses in silence": (("D1", "D3"), "election:on_request_vote", refuses_in_silence),
    "waits for long": (("D1",), "election:reset_election_timer", waits_for_longest),
    "refuses without a hint": (("D2", "D4"), "replication:reject_hint", refuses_without_a_hint),
    "cuts what it refuses": (("D2", "D3"), "replication:on_append_entries", cuts_what_it_refuses),
    "halves": (("D2", "D4"), "replication:reject_hint", halves),
    "saves first": (("D2", "D3"), "replication:propose", saves_first),
    "tells of every commit": (("D2", "D4"), "replication:advance_commit", tells_of_every_commit),
    "sends again": (
        ("D2", "D4"),
        "replication:on_append_reply",
        sends_again_what_is_not_acknowledged,
    ),
    "proposes copies": (("D2", "D3"), "replication:on_request", proposes_copies),
    "keeps some entries": (("D4",), "snapshots:compact", keeps_some_entries),
    "snapshots always": (("D4",), "snapshots:compact", snapshots_always),
    "two rounds": (("D4",), "reads:on_read", two_rounds),
    "always a new file": (("D1", "D3"), "persistence:save_ballot", always_a_new_file),
}


@pytest.mark.parametrize("name", RIGHT)
def test_unusual_correct_implementations_pass(lab: Lab, name: str) -> None:
    codes, replaces, variant = RIGHT[name]
    m = modules("2", "reference")
    for code in codes:
        result = graded(lab, code, replaces, lambda base: variant(base, m), runs=size(5, 30))
        broken = {p.code: p.broken for p in result.promises if p.broken is not None}
        assert broken == {}, code


def test_a_leader_that_checks_its_quorum_less_often_than_the_handout_says_fails(lab):
    m = modules("2", "reference")
    result = graded(
        lab, "D1", "election:on_quorum_check", lambda base: checks_seldom(base, m), runs=30
    )
    assert [promise.code for promise in result.promises if promise.broken] == ["RF-L1"]


# -- a part alone -----------------------------------------------------------------------------------------------------

MODULES = {
    "d1": ("election",),
    "d2": ("replication", "machine"),
    "d3": ("persistence",),
    "d4": ("snapshots", "reads"),
    "d5": ("members",),
}


@pytest.mark.system
@pytest.mark.parametrize("part", MODULES)
def test_a_part_passes_while_the_others_are_unwritten(tmp_path: Path, part: str) -> None:
    assert_done_alone(tmp_path, "2", part, MODULES[part])


@pytest.mark.system
@pytest.mark.parametrize(("has_members", "state"), [(False, State.PASSED), (True, State.FAILED)])
def test_the_static_majority_suffices_until_membership_is_implemented(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, has_members: bool, state: State
) -> None:
    folder, reference = tmp_path / "labs/lab2_log", root() / "solutions/lab2_log/reference"
    shutil.copytree(root() / "labs/lab2_log", folder)
    (tmp_path / "grading").symlink_to(root() / "grading")
    right = "2 * len(voters.intersection(server.members)) > len(server.members)"
    source = (reference / "election.py").read_text()
    (folder / "election.py").write_text(
        source.replace(right, "len(voters) >= server.config.majority")
    )
    if has_members:
        shutil.copy(reference / "members.py", folder)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    report = grade(
        Request(
            labs=("2",), part="D1", schedule="an election follows growth from three to five servers"
        )
    )
    assert {p.code: p.state for p in report.labs[0].parts[0].promises}["RF-S1"] is state


def test_whether_members_are_written_is_read_once_for_each_solution(
    lab: Lab, tmp_path: Path
) -> None:
    part = lab.part("D1")
    load_solution(lab, part, "reference")
    play = next(d.scenario for d in part.schedules if "play" in d.scenario.shape)

    def has_members(solution: Solution) -> bool:
        assert part.cluster is not None
        return bool(part.cluster(solution, play).notes["play"].has_members)

    before = Solution(lab, "own", [tmp_path])
    assert not has_members(before)
    shutil.copy(root() / "solutions/lab2_log/reference/members.py", tmp_path)
    assert not has_members(before)
    assert has_members(Solution(lab, "own", [tmp_path]))


# -- the judges -------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("name", ["reference", "alternative"])
def test_every_script_runs_to_completion(lab: Lab, name: str) -> None:
    for code in PARTS:
        part = lab.part(code)
        solution = load_solution(lab, part, name)
        for directed in part.schedules:
            if "play" in directed.scenario.shape:
                run = perform(part, solution, directed.scenario).run
                assert run is not None
                assert run.notes["play"].is_over, directed.name


def test_minimization_keeps_the_nodes_that_a_script_needs(lab: Lab) -> None:
    part = lab.part("D1")
    solution = load_solution(lab, part, "reference")
    assert part.cluster is not None
    of_five = [d.scenario for d in part.schedules if d.scenario.shape.get("servers") == 5]
    script = next(scenario for scenario in of_five if "play" in scenario.shape)
    smaller = [shape for shape in part.shapes(script) if shape.shape["servers"] < 5]
    assert smaller
    for scenario in smaller:
        with pytest.raises(ScenarioError, match="needs all of its nodes"):
            part.cluster(solution, scenario)


def test_scripts_receive_the_events_that_they_wait_for(lab: Lab) -> None:
    """Every event that a script waits for occurs, unless the script is checking that it does not."""
    from grading.lab2_log.quorum.fakes.scripted_peers import Expect, Script

    waited: list[str] = []

    class Watched(Script):
        def _go_on(self, value: Any) -> None:
            if isinstance(self._waits, Expect) and value is None:
                waited.append(name)
            super()._go_on(value)

    from grading.lab2_log.quorum import cluster

    original, cluster.Script = cluster.Script, Watched  # type: ignore[misc]
    try:
        for code in PARTS:
            part = lab.part(code)
            solution = load_solution(lab, part, "reference")
            for directed in part.schedules:
                if "play" in directed.scenario.shape:
                    name = directed.name
                    perform(part, solution, directed.scenario)
    finally:
        cluster.Script = original  # type: ignore[misc]
    in_vain = {
        "pre-votes arrive from an earlier term",
        "a pre-vote arrives after the election is won",
        "a leader receives a reply with a newer term",
        "a new server waits for its election timeout",
        "a sync fails",
        "the leader removes itself",
        "a non-member times out and is then added",
        "a server keeps receiving PreVotes",
        "a candidate gets two of four votes",
    }
    assert set(waited) == in_vain
