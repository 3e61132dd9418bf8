"""Scripted tests of elections: which candidates get a vote, and which votes a candidate may count."""

from __future__ import annotations

from functools import partial

from distlab.core import MS, Message
from distlab.faults import Crash, Doing, Fault, Plan, Survival
from grading.lab2_log.quorum.fakes.scripted_peers import (
    Expect,
    Follower,
    Rest,
    Script,
    Steps,
    entries,
    with_term,
)
from grading.lab2_log.quorum.judges.rules.logs import last_sent
from grading.lab2_log.quorum.schedules.scripts.kinds import (
    FORGOTTEN,
    Scripted,
    ask_vote,
    teach,
    to_candidate,
)
from labs.lab2_log.quorum import (
    AppendEntries,
    AppendReply,
    PreVote,
    PreVoteReply,
    RequestVote,
    VoteReply,
)

FIGURE_7 = {
    "leader": (1, 1, 1, 4, 4, 5, 5, 6, 6, 6),
    "a": (1, 1, 1, 4, 4, 5, 5, 6, 6),
    "b": (1, 1, 1, 4),
    "c": (1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6),
    "d": (1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7),
    "e": (1, 1, 1, 4, 4, 4, 4),
    "f": (1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3),
}
"""The logs in Figure 7 of the Raft paper (Ongaro and Ousterhout, 2014), written as the terms of their entries."""

VOTERS = (
    ((1,), (1, 1), True),
    ((1,), (1, 2), True),
    ((1, 1), (1, 1), False),
    ((1,), (2, 1), True),
    ((1,), (2, 2), True),
    ((1, 1), (2, 1), True),
    ((2,), (1, 1), False),
    ((2,), (1, 2), False),
    ((2, 2), (1, 3), False),
    ((), (0, 0), True),
    ((1, 1, 1), (3, 1), True),
    ((1, 3), (2, 9), False),
)
"""Each row holds the voter's log, the candidate's last term and index, and whether the vote must be granted.

The first eight rows are also in etcd's TestVoter.
"""


def voter(log: tuple[int, ...], claim: tuple[int, int], grants: bool, script: Script) -> Steps:
    """Leader s2 replicates ``log`` to s1. Later, s3 requests a vote with ``claim`` as its last term and index."""
    term = max(log, default=1)
    if log:
        yield from teach(script, "s2", term, entries(*log))
    yield Rest(FORGOTTEN)
    standing = max(term, *claim) + 1
    if grants:
        script.say("s3", PreVote(standing, claim[1], claim[0]))
        reply = yield Expect("s3", PreVoteReply, within=100 * MS)
        if reply is not None and not reply.granted:
            text = (
                "Server s1 denied a pre-vote (a trial vote before an election) to a candidate whose log "
                f"is at least as up to date as its own. {_last_entries(log, claim)}"
            )
            script.complain("RF-L1", text, expected="a granted pre-vote", got=reply)
    reply = yield from ask_vote(script, "s3", standing, *claim)
    if grants and (reply is None or not reply.granted):
        text = (
            "Server s1 did not vote for a candidate whose log is at least as up to date as its own. "
            f"{_last_entries(log, claim)}"
        )
        script.complain("RF-L1", text, expected="a granted vote", got=reply)
    if not grants and reply is not None and reply.granted:
        text = (
            "Server s1 voted for a candidate whose log is less up to date than its own. "
            f"{_last_entries(log, claim)}"
        )
        script.complain("RF-S4", text, expected="a denied vote", got=reply)


def _last_entries(log: tuple[int, ...], claim: tuple[int, int]) -> str:
    own, other = (
        f"ends with entry {index} of term {term}" if index else "is empty"
        for term, index in ((log[-1] if log else 0, len(log)), claim)
    )
    return f"The log of s1 {own}, and the candidate's log {other}."


def one_vote(script: Script) -> Steps:
    """Two candidates request a vote in the same term and then retry. Server s1 must vote only for the first."""
    yield Rest(5 * MS)
    first = yield from ask_vote(script, "s2", 1, 0, 0)
    second = yield from ask_vote(script, "s3", 1, 0, 0)
    again = yield from ask_vote(script, "s2", 1, 0, 0)
    if first is not None and not first.granted:
        script.complain(
            "RF-L1",
            "Server s1 denied its vote to an up-to-date candidate, although it had not yet voted in that term.",
            expected="a granted vote",
            got=first,
        )
    if second is not None and second.granted:
        script.complain(
            "RF-S6",
            "Server s1 granted its vote to a second candidate, s3, in term 1. It may vote for only one "
            "candidate per term.",
            expected="a denied vote",
            got=second,
        )
    if again is None or not again.granted:
        text = (
            "Candidate s2 repeated its RequestVote, and server s1 did not grant it. A server must grant "
            "the same candidate's request again, because the first reply may have been lost."
        )
        script.complain("RF-L1", text, expected="a granted vote", got=again)
    yield Rest(FORGOTTEN)
    yield from ask_vote(script, "s3", 1, 0, 0)


def loser_asks_again(script: Script) -> Steps:
    """Server s1 votes for s2, but s3 wins and replicates entries. Server s1 may repeat its vote only in that term."""
    yield from ask_vote(script, "s2", 1, 0, 0)
    yield from teach(script, "s3", 1, entries(1, 1))
    yield Rest(FORGOTTEN)
    for term in (1, 2):
        yield from ask_vote(script, "s2", term, 0, 0)


def vote_after_crash(script: Script) -> Steps:
    """Server s1 votes for s2 and loses power. Then s3 requests its vote in the same term."""
    yield Rest(5 * MS)
    yield from ask_vote(script, "s2", 1, 0, 0)
    yield from ask_vote(script, "s3", 1, 0, 0)


def own_vote(script: Script) -> Steps:
    """Server s1 votes for itself as a candidate. Then s3 requests its vote in the same term."""
    request = yield from to_candidate(script, "s2")
    if request is not None:
        yield from ask_vote(script, "s3", request.term, request.last_term, request.last_index)


def steps_down_and_is_asked(script: Script) -> Steps:
    """Candidate s1 steps down because s2 has won the term. Then s4 requests its vote in the same term."""
    request = yield from _candidate_of_five(script)
    if request is None:
        return
    script.say("s2", AppendEntries(request.term, 0, 0, (), 0))
    yield Rest(20 * MS)
    yield from ask_vote(script, "s4", request.term, request.last_term, request.last_index)


def late_vote(script: Script) -> Steps:
    """A vote from the first election of s1 arrives during its second election, which s3 wins."""
    first = yield from to_candidate(script, "s2")
    if first is None:
        return
    second = yield from to_candidate(script, "s2")
    if second is None or second.term == first.term:
        return
    script.say("s2", VoteReply(first.term, granted=True))
    yield Rest(30 * MS)
    script.say("s3", AppendEntries(second.term, 0, 0, (), 0))


def echoed_vote(script: Script) -> Steps:
    """In a cluster of five, one vote for s1 arrives three times. Server s4 wins the term with the remaining votes."""
    request = yield from _candidate_of_five(script)
    if request is None:
        return
    for _ in range(3):
        script.say("s2", VoteReply(request.term, granted=True))
    yield Rest(30 * MS)
    script.say("s4", AppendEntries(request.term, 0, 0, (), 0))


def votes_of_before(script: Script) -> Steps:
    """In a cluster of five, s2 votes for s1 in one term and s3 in the next. Server s1 must not add these votes
    together.
    """
    first = yield from _candidate_of_five(script)
    if first is None:
        return
    script.say("s2", VoteReply(first.term, granted=True))
    second = yield from _candidate_of_five(script)
    if second is None or second.term == first.term:
        return
    script.say("s3", VoteReply(second.term, granted=True))
    yield Rest(30 * MS)
    script.say("s4", AppendEntries(second.term, 0, 0, (), 0))


def refusals(script: Script) -> Steps:
    """All peers deny their votes, and s4 wins the term. Server s1 must not count the denials as votes."""
    request = yield from _candidate_of_five(script)
    if request is None:
        return
    for peer in ("s2", "s3", "s4", "s5"):
        script.say(peer, VoteReply(request.term, granted=False))
    yield Rest(30 * MS)
    script.say("s4", AppendEntries(request.term, 0, 0, (), 0))


def pre_votes_are_no_votes(script: Script) -> Steps:
    """A majority grants s1 its pre-votes but then elects s4. Server s1 must not count pre-votes as votes."""
    request = yield from _candidate_of_five(script)
    if request is None:
        return
    for peer in ("s4", "s5"):  # these replies are delayed
        script.say(peer, PreVoteReply(request.term - 1, request.term, granted=True))
    yield Rest(30 * MS)
    script.say("s4", AppendEntries(request.term, 0, 0, (), 0))


def _candidate_of_five(script: Script):
    def would_vote(message: Message) -> Message | None:
        if isinstance(message, PreVote):
            return PreVoteReply(message.term - 1, message.term, granted=True)
        return None

    script.behaviours["s3"] = would_vote
    request = yield from to_candidate(script, "s2")
    del script.behaviours["s3"]
    return request


def old_pre_votes(script: Script) -> Steps:
    """Server s1 must ignore replies to its first PreVote that arrive in a later term, even during a new PreVote
    round.
    """
    asked = yield Expect("s2", PreVote, within=800 * MS)
    if asked is None:
        return
    script.say("s3", AppendEntries(5, 0, 0, (), 0))  # s3 is the leader of term 5
    yield Rest(20 * MS)
    for asks_anew in (False, True):
        if asks_anew:
            yield Expect("s2", PreVote, within=800 * MS)
        script.say("s2", PreVoteReply(0, asked.term, granted=True))
        request = yield Expect("s2", RequestVote, within=100 * MS)
        if request is not None:
            text = (
                "Server s1 started an election because of a delayed pre-vote (a trial vote before an "
                "election) from an earlier term. A pre-vote counts only for the term that it was requested "
                "for."
            )
            script.complain("RF-L4", text, expected="no new election", got=request)


def hears_a_leader(script: Script) -> Steps:
    """Server s1 must deny the pre-vote requests of s3 within 150 ms (the minimum election timeout) of a heartbeat
    from s2.
    """
    for silence in (25, 25, 25, 25, 100, 100):
        script.say("s2", AppendEntries(3, 0, 0, (), 0))
        yield Rest(silence * MS)
        script.say("s3", PreVote(4, 9, 3))
        reply = yield Expect("s3", PreVoteReply, within=20 * MS)
        if reply is not None and reply.granted:
            text = (
                "Server s1 granted a pre-vote (a trial vote before an election), although it had "
                "received a message from its leader within the minimum election timeout. That lets "
                "another server depose a working leader."
            )
            script.complain("RF-L4", text, expected="a denied pre-vote", got=reply)
        if reply is not None and reply.term != 3:
            text = (
                "Server s1 was in term 3 but replied to a pre-vote request (a trial vote before an election) "
                "with another term. Such a request must not change the receiver's term."
            )
            script.complain("RF-L4", text, expected="term 3", got=f"term {reply.term}")


def changes_nothing(script: Script) -> Steps:
    """A pre-vote request for term 9 must not change the term of s1, which must still be able to vote in term 1."""
    script.say("s3", PreVote(9, 0, 0))
    yield Expect("s3", PreVoteReply, within=50 * MS)
    reply = yield from ask_vote(script, "s2", 1, 0, 0)
    if reply is None or reply.term != 1 or not reply.granted:
        text = (
            "Server s1 received a pre-vote request (a trial vote before an election) for term 9, and "
            "then did not grant a real vote in term 1. A pre-vote request must not change the receiver's "
            "term or vote."
        )
        script.complain("RF-L4", text, expected="a granted vote, in term 1", got=with_term(reply))


def higher_term(script: Script) -> Steps:
    """Leader s1 receives a message with a newer term. It must immediately adopt that term and become a follower."""
    request = yield from to_candidate(script, "s2")
    if request is None:
        return
    script.say("s2", VoteReply(request.term, granted=True))
    first = yield Expect("s2", AppendEntries, within=300 * MS)
    if first is None:
        script.complain(
            "RF-L1",
            "Server s1 received votes from a majority but did not send AppendEntries as leader.",
        )
        return
    script.say("s3", AppendReply(first.term + 3, False, 0))
    yield Rest(60 * MS)
    later = yield Expect("s2", AppendEntries, within=120 * MS)
    if later is not None:
        text = (
            f"The leader of term {first.term} received a reply with term {first.term + 3} but kept "
            "sending AppendEntries. It must step down when it sees a newer term."
        )
        script.complain("RF-S6", text, expected="no further AppendEntries", got=later)


def leads_and_is_asked(script: Script) -> Steps:
    """Leader s1 must deny a pre-vote request from s3, which has missed its heartbeats."""
    request = yield from to_candidate(script, "s2")
    if request is None:
        return
    script.say("s2", VoteReply(request.term, granted=True))
    first = yield Expect("s2", AppendEntries, within=300 * MS)
    if first is None:
        return
    last_term, last_index = last_sent(first)
    script.say("s3", PreVote(first.term + 1, last_index, last_term))
    reply = yield Expect("s3", PreVoteReply, within=50 * MS)
    if reply is not None and reply.granted:
        text = (
            "Server s1 granted a pre-vote (a trial vote before an election) to another server while it was "
            "the leader itself. A working leader must not help to start an election."
        )
        script.complain("RF-L4", text, expected="a denied pre-vote", got=reply)


def asked_all_the_time(script: Script) -> Steps:
    """Server s3 keeps requesting pre-votes. These requests must not reset the election timer of s1."""
    for _ in range(10):
        script.say("s3", PreVote(1, 0, 0))
        asked = yield Expect("s2", (PreVote, RequestVote), within=60 * MS)
        if asked is not None:
            return
    text = (
        "Server s1 had no leader for 600 ms but never tried to get elected. Another server kept asking "
        "it for pre-votes (trial votes before an election), and such requests must not reset the "
        "election timer."
    )
    script.complain("RF-L1", text)


def longest_log_in_an_old_term(script: Script) -> Steps:
    """Only s1 has a log that can win an election, but s3 is in a newer term. Server s1 must adopt that term to win.

    Server s2 replicated its log to s1, became a candidate for term 3 and crashed. Only s3, whose log is empty,
    received its request.
    """
    yield from teach(script, "s2", 1, entries(1, 1))
    script.behaviours["s3"] = Follower(3)
    asked = yield Expect("s3", RequestVote, within=1_200 * MS)
    if asked is None:
        text = (
            "Server s1 asked for a pre-vote (a trial vote before an election), and server s3 denied it "
            "with the newer term 3. Server s1 must adopt that term and run for term 4, but it never "
            "requested a real vote from s3."
        )
        script.complain("RF-L1", text)


def asks_too_early(script: Script) -> Steps:
    """A new server must start its first election between the minimum and the maximum election timeout."""
    early = yield Expect("", (PreVote, RequestVote), within=140 * MS)
    if early is not None:
        text = (
            "Server s1 tried to get elected within 140 ms of starting. It must first wait for the minimum "
            "election timeout of 150 ms."
        )
        script.complain("RF-L4", text, expected="no request for votes yet", got=early)
        return
    late = yield Expect("", (PreVote, RequestVote), within=200 * MS)
    if late is None:
        script.complain(
            "RF-L1",
            "Server s1 had no leader but did not request votes within 340 ms of starting. It must do so "
            "within the maximum election timeout of 300 ms.",
        )


def asks_again(script: Script) -> Steps:
    """No peer replies. Server s1 must request votes again after every election timeout."""
    times = 0
    for _ in range(5):
        asked = yield Expect("s2", (PreVote, RequestVote), within=400 * MS)
        times += asked is not None
    if times < 5:
        script.complain(
            "RF-L1",
            "Server s1 had no leader for five election timeouts but requested votes "
            f"{'only once' if times == 1 else f'{times} times'}. It must retry after every timeout.",
        )


def lose_power(after: int = 1 * MS) -> Plan:
    """Return a plan in which s1 crashes and loses its unsynced data when s3 sends a RequestVote."""
    crash = Crash("s1", after, Survival.NOTHING)
    return Plan((Fault(Doing("s3", "send", "RequestVote"), crash),))


SCRIPTS = (
    *(
        Scripted(
            f"voter table, row {row}",
            "D1",
            f"a voter with terms {list(log)}, a candidate whose log ends with (term, index) {claim}",
            partial(voter, log, claim, grants),
            1_000 * MS,
        )
        for row, (log, claim, grants) in enumerate(VOTERS, 1)
    ),
    *(
        Scripted(
            f"figure 7, voter {name}",
            "D1",
            f"the leader of figure 7 gets {'a' if name in 'abef' else 'no'} vote from {name}",
            partial(voter, FIGURE_7[name], (6, 10), name in "abef"),
            1_000 * MS,
        )
        for name in "abcdef"
    ),
    Scripted(
        "two candidates in one term",
        "D1",
        "only the first candidate may get the vote",
        one_vote,
        700 * MS,
    ),
    Scripted(
        "a server votes and then crashes",
        "D1",
        "the vote must survive the crash",
        vote_after_crash,
        600 * MS,
        plan=lose_power(),
    ),
    Scripted(
        "a candidate crashes",
        "D1",
        "a candidate's vote for itself must survive the crash",
        own_vote,
        plan=lose_power(),
    ),
    Scripted(
        "a candidate receives a RequestVote",
        "D1",
        "a candidate has already voted for itself",
        own_vote,
    ),
    Scripted(
        "a defeated candidate receives a RequestVote",
        "D1",
        "stepping down within a term must not clear the vote",
        steps_down_and_is_asked,
        shape={"servers": 5},
    ),
    Scripted(
        "a vote arrives one term late",
        "D1",
        "a vote counts only in its own term",
        late_vote,
        2_500 * MS,
    ),
    Scripted(
        "a vote arrives three times",
        "D1",
        "each voter must be counted once",
        echoed_vote,
        shape={"servers": 5},
    ),
    Scripted(
        "a candidate gets one vote in each of two terms",
        "D1",
        "each election must start with a fresh vote count",
        votes_of_before,
        2_500 * MS,
        shape={"servers": 5},
    ),
    Scripted(
        "all peers deny their votes",
        "D1",
        "a denied vote must not be counted",
        refusals,
        shape={"servers": 5},
    ),
    Scripted(
        "pre-votes arrive during the election",
        "D1",
        "a pre-vote must not be counted as a vote",
        pre_votes_are_no_votes,
        shape={"servers": 5},
    ),
    Scripted(
        "pre-votes arrive from an earlier term",
        "D1",
        "a pre-vote counts only for the term that was requested",
        old_pre_votes,
        1_900 * MS,
    ),
    Scripted(
        "a follower with a live leader receives a PreVote",
        "D1",
        "the follower must deny the pre-vote",
        hears_a_leader,
    ),
    Scripted(
        "a PreVote carries a much higher term",
        "D1",
        "a PreVote must not change the receiver's state",
        changes_nothing,
        500 * MS,
    ),
    Scripted(
        "a leader receives a PreVote", "D1", "the leader must deny the pre-vote", leads_and_is_asked
    ),
    Scripted(
        "a server keeps receiving PreVotes",
        "D1",
        "its own election timer must still fire",
        asked_all_the_time,
        700 * MS,
    ),
    Scripted(
        "the server with the longest log is in an old term",
        "D1",
        "it must adopt the newer term from a denied pre-vote",
        longest_log_in_an_old_term,
    ),
    Scripted(
        "a leader receives a reply with a newer term",
        "D1",
        "the leader must step down",
        higher_term,
    ),
    Scripted(
        "a new server waits for its election timeout",
        "D1",
        "it must request votes neither too early nor too late",
        asks_too_early,
        500 * MS,
    ),
    Scripted(
        "no peer replies to a request for votes",
        "D1",
        "the server must retry after every election timeout",
        asks_again,
        2_200 * MS,
    ),
    Scripted(
        "a defeated candidate asks again in the next term",
        "D1",
        "the voter must compare the logs again",
        loser_asks_again,
        1_000 * MS,
        shape={"servers": 5},
    ),
)
