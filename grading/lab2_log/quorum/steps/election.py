"""The steps of part 2D1: one role at a time, then a cluster, and then its faults."""

from __future__ import annotations

from distlab.grade.lab import Step
from distlab.grade.unit_tests import unit_test
from grading.lab2_log.quorum.steps import functions, servers

STEPS = (
    Step(
        "Votes are counted, and logs are compared",
        "step-majority",
        ["election.is_majority", "election.is_up_to_date"],
        [
            unit_test("majorities of three clusters", functions.counts_majorities, "election"),
            unit_test("the logs of five candidates", functions.compares_logs, "election"),
        ],
        replaced_by="step-leader",
    ),
    Step(
        "A follower times out",
        "step-timeout",
        [
            "election.start",
            "election.become_follower",
            "election.reset_election_timer",
            "election.on_timeout",
        ],
        [
            unit_test("a PreVote gets no reply", servers.asks_for_pre_votes, "election"),
            unit_test("twelve servers start", servers.times_out_randomly, "election"),
            "a new server waits for its election timeout",
        ],
    ),
    Step(
        "A server votes once per term",
        "step-vote",
        [
            "election.set_term_and_vote",
            "election.step_down_if_newer_term",
            "election.on_request_vote",
        ],
        [
            unit_test("four requests for a vote", servers.votes, "election"),
            "two candidates in one term",
            "a server votes and then crashes",
        ],
    ),
    Step(
        "A follower becomes a candidate",
        "step-candidate",
        ["election.on_pre_vote_reply", "election.become_candidate"],
        [
            unit_test("both peers grant a pre-vote", servers.campaigns, "election"),
            unit_test("a pre-vote is denied", servers.learns_from_a_denial, "election"),
            "a candidate receives a RequestVote",
            "a candidate crashes",
            "no peer replies to a request for votes",
        ],
    ),
    Step(
        "A follower stays with a live leader",
        "step-follow",
        ["election.accept_leader", "election.has_recent_leader", "election.on_pre_vote"],
        [
            unit_test("a candidate receives a heartbeat", servers.follows, "election"),
            *(f"voter table, row {row}" for row in range(1, 13)),
            "a defeated candidate receives a RequestVote",
            "a defeated candidate asks again in the next term",
            "a server adopts a newer term and crashes",
            "a follower with a live leader receives a PreVote",
            "a PreVote carries a much higher term",
            "a server keeps receiving PreVotes",
            "a server is asked to vote before it learns that it was added",
            "a follower uses the configured election timeout",
            "a follower campaigns after the configured election timeout",
        ],
        calls=["replication.on_append_entries", "machine.apply"],
    ),
    Step(
        "A candidate becomes the leader",
        "step-leader",
        [
            "election.on_vote_reply",
            "election.become_leader",
            "election.accept_reply",
            "election.on_timeout",
            "election.become_candidate",
        ],
        [
            unit_test("both peers grant a vote", servers.wins, "election"),
            unit_test("a server has no peers", servers.wins_alone, "election"),
            "all peers deny their votes",
            "a vote is denied with a newer term",
            "a candidate gets two of four votes",
        ],
        calls=["replication.begin_leadership", "replication.on_append_reply"],
    ),
    Step(
        "A leader stays while a majority replies",
        "step-quorum",
        ["election.on_quorum_check", "election.become_leader"],
        [
            "no faults",
            "a single-server cluster",
            "a leader receives a PreVote",
            "a leader receives a reply with a newer term",
            "a leader steps down after the configured election timeout",
            "replies to the leader are lost for 120 ms",
            "the leader receives no replies (3 servers)",
        ],
        calls=["replication.on_request", "replication.end_leadership"],
    ),
    Step(
        "Late replies do no harm",
        "step-late-replies",
        ["election.on_pre_vote_reply", "election.on_vote_reply", "election.accept_reply"],
        [
            "a vote arrives one term late",
            "a vote arrives three times",
            "a candidate gets one vote in each of two terms",
            "pre-votes arrive during the election",
            "pre-votes arrive from an earlier term",
            "a pre-vote arrives after the election is won",
            "an acknowledgement arrives two terms late",
        ],
    ),
    Step(
        "The cluster survives crashes and partitions",
        "step-failover",
        [],
        [
            "the leader crashes (3 servers, 15 ms latency)",
            "the leader crashes and clocks are set back",
            "the leader restarts immediately",
            "three leaders crash in turn",
            "a partitioned follower rejoins (3 servers)",
            "a follower that missed all heartbeats rejoins (5 servers)",
            "the leader receives replies from only one follower (5 servers)",
            "the server with the longest log is in an old term",
            "a client retries an overwritten command",
            "an election follows growth from three to five servers",
        ],
    ),
)
