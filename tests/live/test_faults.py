"""Every type of planned fault takes effect on real processes at the right time."""

import os
import signal
from typing import Any

import pytest

from distlab.core import MS, SECOND, Address, Ok
from distlab.core.codec import encode
from distlab.core.errors import ScenarioError
from distlab.faults import (
    AnyAction,
    At,
    Clog,
    Crash,
    Cut,
    Delay,
    Doing,
    Drop,
    Duplicate,
    FailRead,
    FailStop,
    FailSync,
    Fault,
    FillDisk,
    Flip,
    Hold,
    JumpClock,
    KillJob,
    Noise,
    Nth,
    Partition,
    Pause,
    Plan,
    Rot,
    SlowDisk,
    SlowNode,
    Survival,
    Trigger,
    Twin,
)
from distlab.live import Live, unsupported
from distlab.trace import EVERYTHING, Kind, Trace
from tests.live.helpers import (
    COUNTER,
    ECHO,
    ECHO_ONCE,
    KV,
    MINUTE,
    STREAM,
    ask,
    eventually,
    has_seen,
    probe,
    processes,
)
from tests.programs import clock, counter, echo, kv, streamer


def plan(when: Trigger, do: AnyAction) -> Plan:
    return Plan((Fault(when, do),))


def sends(trace: Trace, node: str, message: type) -> list[Any]:
    return [e for e in trace.of(Kind.SEND) if e.node == node and isinstance(e.what, message)]


def drops(trace: Trace) -> list[tuple[str, str, Any, str]]:
    return [(e.peer, e.node, *e.what) for e in trace.of(Kind.DROP)]


# -- on the wire ------------------------------------------------------------------------------------------------------


@pytest.mark.system
def test_a_dropped_message_is_sent_again() -> None:
    with Live(ECHO, plan(Nth("client", "server", 1), Drop()), record=EVERYTHING) as live:
        assert ask(live, "client", echo.Echo("x")) == Ok("x")
        assert live.wait(
            lambda: probe(live, "server") == len(sends(live.trace, "client", echo.Ping)) - 1
        )
        assert live.tally == {"drop": 2}, "the fault, and what it came to"
    assert drops(live.trace) == [("client", "server", echo.Ping(1, "x"), "drop")]


@pytest.mark.system
def test_a_duplicated_message_arrives_twice() -> None:
    with Live(ECHO_ONCE, plan(Nth("client", "server", 1), Duplicate(after=1 * MS))) as live:
        assert ask(live, "client", echo.Echo("x")) == Ok("x")
        assert live.wait(lambda: probe(live, "server") == 2)


@pytest.mark.system
def test_a_delayed_message_arrives_late() -> None:
    with Live(ECHO_ONCE, plan(Nth("client", "server", 1), Delay(200 * MS))) as live:
        assert ask(live, "client", echo.Echo("x")) == Ok("x")
    call, back = live.trace.of(Kind.CALL, Kind.RETURN)
    assert back.time - call.time >= 200 * MS


@pytest.mark.system
def test_a_delayed_message_is_overtaken() -> None:
    with Live(ECHO_ONCE, plan(Nth("client", "server", 1), Delay(MINUTE))) as live:
        first = live.call("client", echo.Echo("first"))
        assert ask(live, "client", echo.Echo("second")) == Ok("second")
        assert first.outcome is None
        assert probe(live, "server") == 1


@pytest.mark.system
def test_a_flipped_bit_is_delivered_if_it_can_be_read_and_dropped_if_not() -> None:
    # {"type": "Ping", "number": 1, "text": "x"}: the last byte is the text, the first one says "map of 3"
    last = 8 * (len(encode(echo.Ping(1, "x"))) - 1)
    for bit, garbled in ((last, False), (0, True)):
        flip = plan(Nth("client", "server", 1), Flip(bit))
        with Live(ECHO if garbled else ECHO_ONCE, flip, record=EVERYTHING) as live:
            outcome = ask(live, "client", echo.Echo("x"))
            assert outcome == Ok("x" if garbled else "y")
            said = probe(live, "server")
            assert said >= 1 if garbled else said == 1
            assert live.tally["garbled"] == garbled
            assert live.tally["flip"] == 1


@pytest.mark.system
def test_a_cut_closes_one_way_and_a_partition_both() -> None:
    for action, is_delivered in (
        (Cut("server", "client", MINUTE), True),
        (Partition((("client",), ("server",)), MINUTE), False),
    ):
        with Live(ECHO, plan(At(0), action), record=EVERYTHING) as live:
            call = live.call("client", echo.Echo("x"))
            assert live.wait(lambda: len(drops(live.trace)) >= 2)
            assert call.outcome is None
            assert (probe(live, "server") > 0) == is_delivered
        assert {why for *_, why in drops(live.trace)} == {"partition"}


@pytest.mark.system
def test_a_partition_ends_by_itself() -> None:
    split = Partition((("client",), ("server",)), 150 * MS)
    with Live(ECHO, plan(At(0), split)) as live:
        assert ask(live, "client", echo.Echo("x")) == Ok("x")
    (back,) = live.trace.of(Kind.RETURN)
    assert back.time >= 150 * MS


@pytest.mark.system
def test_a_clog_holds_back_and_loses_nothing() -> None:
    with Live(ECHO, plan(At(0), Clog("client", "server", MINUTE)), record=EVERYTHING) as live:
        call = live.call("client", echo.Echo("x"))
        assert has_seen(live, Kind.SEND, 3)
        assert probe(live, "server") == 0
        live.heal()
        assert live.wait(lambda: call.outcome == Ok("x"))
        assert live.wait(
            lambda: probe(live, "server") == len(sends(live.trace, "client", echo.Ping))
        )
    assert drops(live.trace) == []


@pytest.mark.system
def test_noise_loses_messages_until_the_run_is_healed() -> None:
    with Live(ECHO, noise=Noise(loss=1.0), record=EVERYTHING) as live:
        call = live.call("client", echo.Echo("x"))
        assert has_seen(live, Kind.DROP, 2)
        assert call.outcome is None
        live.heal()
        assert live.wait(lambda: call.outcome == Ok("x"))
        assert ask(live, "client", echo.Echo("y")) == Ok("y")
    assert {ping for _, _, ping, _ in drops(live.trace)} == {echo.Ping(1, "x")}


@pytest.mark.system
@pytest.mark.parametrize("noise", [Noise(loss=0.05, seed=1), Noise(delay=(0, 3 * MS), seed=2)])
def test_a_stream_in_a_session_is_whole_whatever_the_noise(noise: Noise) -> None:
    with Live(STREAM, noise=noise, proxied=True) as live:
        assert ask(live, "source", streamer.Stream(300)) == Ok(300)


@pytest.mark.system
def test_a_session_survives_a_short_cut() -> None:
    cut = plan(Doing("source", "send", "Item", 10), Cut("source", "sink", 200 * MS))
    with Live(STREAM, cut) as live:
        assert ask(live, "source", streamer.Stream(50)) == Ok(50)
    assert not list(live.trace.of(Kind.DISCONNECT))


# -- nodes ------------------------------------------------------------------------------------------------------------


@pytest.mark.system
def test_a_crash_between_write_and_sync_loses_the_acknowledgement() -> None:
    crash = plan(Doing("store", "sync", "wal"), Crash("store", restart_after=0))
    with Live(KV, crash, record=EVERYTHING) as live:
        assert ask(live, "client", kv.Write("x", "1")) == Ok()
        assert live.incarnation("store") == 1
    first = [e.kind for e in live.trace.events if e.node == "store" and e.incarnation == 0]
    assert first[:6] == [Kind.START, Kind.LOG, Kind.DELIVER, Kind.WRITE, Kind.FAULT, Kind.CRASH]
    assert set(first[6:]) <= {Kind.DROP}, "what was sent to it while it was down"
    assert {e.incarnation for e in sends(live.trace, "store", kv.Done)} == {1}


@pytest.mark.system
def test_effects_waiting_for_a_slow_sync_are_lost_in_a_crash() -> None:
    slow = plan(Doing("store", "sync"), SlowDisk("store", MINUTE, factor=10**7))
    with Live(KV, slow, record=EVERYTHING) as live:
        call = live.call("client", kv.Write("x", "1"))
        assert has_seen(live, Kind.SYNC)
        assert live.wait(lambda: len(sends(live.trace, "client", kv.Put)) > 2)
        live.kill("store")
        assert live.wait(lambda: not live.is_up("store"))
        assert call.outcome is None
    assert list(live.trace.of(Kind.SYNCED)) == sends(live.trace, "store", kv.Done) == []


@pytest.mark.system
def test_a_crash_at_the_third_finish_stops_the_client() -> None:
    with Live(ECHO, plan(Doing("client", "finish", n=3), Crash("client"))) as live:
        for text in "ab":
            assert ask(live, "client", echo.Echo(text)) == Ok(text)
        live.call("client", echo.Echo("c"))
        assert live.wait(lambda: not live.is_up("client"))
    assert len(list(live.trace.of(Kind.RETURN))) == 2


@pytest.mark.system
def test_a_role_resolves_to_the_node_that_reports_it() -> None:
    def roles(world: Any, role: str) -> list[Address]:
        assert role == "talkative"
        return [address for address, said in world.probes().items() if said]

    crash = plan(Doing("@talkative", "send", "Pong"), Crash("@talkative", restart_after=0))
    with Live(ECHO, crash, roles=roles) as live:
        assert ask(live, "client", echo.Echo("x")) == Ok("x")
        assert live.incarnation("server") == 1
        assert live.incarnation("client") == 0
    (fault,) = live.trace.of(Kind.FAULT)
    assert (fault.node, fault.what) == ("server", Crash("server", restart_after=0))


@pytest.mark.system
def test_healing_restarts_no_node_that_has_failed_permanently() -> None:
    faults = Plan.of((At(MS), FailStop("server")), (At(MS), Crash("client")), heal_at=300 * MS)
    with Live(ECHO, faults) as live:
        assert live.wait(lambda: live.incarnation("client") == 1 and live.is_up("client"))
        assert live.wait(lambda: not live.is_up("server"))
        assert live.incarnation("server") == 0


@pytest.mark.system
def test_a_role_resolves_to_its_node_in_the_cluster() -> None:
    with Live(ECHO, plan(At(10 * MS), Crash("@server:0", restart_after=10 * MS))) as live:
        assert live.wait(lambda: live.incarnation("server") == 1 and live.is_up("server"))
        assert ask(live, "client", echo.Echo("x")) == Ok("x")


@pytest.mark.system
def test_a_zombie_resumes_and_acts_on_stale_state() -> None:
    """A second incarnation replaces the first while the first is paused. Then the first resumes and sends messages."""

    def answered_by() -> set[int]:
        return {event.incarnation for event in sends(live.trace, "store", kv.Done)}

    answer = Doing("store", "send", "Done")
    faults = Plan((Fault(answer, Pause("store", MINUTE)), Fault(answer, Twin("store", MINUTE))))
    with Live(KV, faults, record=EVERYTHING) as live:
        zombie = live.pid("store")
        assert zombie is not None
        assert ask(live, "client", kv.Write("x", "1")) == Ok()
        assert live.wait(lambda: answered_by() == {1}), "the new one answers"
        os.killpg(zombie, signal.SIGCONT)
        assert live.wait(lambda: answered_by() == {0, 1}), "and the zombie what it was about to say"


@pytest.mark.system
@pytest.mark.parametrize("is_healed", [False, True])
def test_a_twin_is_killed_in_the_end(is_healed: bool) -> None:
    twin = Twin("server", MINUTE if is_healed else 500 * MS)
    with Live(ECHO, plan(Doing("client", "finish"), twin)) as live:
        first = live.pid("server")
        assert first is not None
        assert ask(live, "client", echo.Echo("x")) == Ok("x")
        assert live.wait(lambda: live.incarnation("server") == 1 and live.is_up("server"))
        assert live.pid("server") != first
        if is_healed:
            assert processes(first)
            live.heal()
        assert eventually(lambda: not processes(first))
        assert ask(live, "client", echo.Echo("y")) == Ok("y")
    fault, crash = live.trace.of(Kind.FAULT, Kind.CRASH)
    assert is_healed or crash.time - fault.time >= 500 * MS


@pytest.mark.system
def test_healing_ends_every_fault() -> None:
    faults = Plan(
        (
            Fault(At(0), Crash("server")),
            Fault(At(0), Pause("client", MINUTE)),
            Fault(At(0), Partition((("client",), ("server",)), MINUTE)),
            Fault(At(0), SlowNode("client", MINUTE, cost=MINUTE)),
        ),
        heal_at=200 * MS,
    )
    with Live(ECHO, faults) as live:
        assert live.wait(lambda: live.incarnation("server") == 1 and live.is_up("server"))
        assert ask(live, "client", echo.Echo("x")) == Ok("x")
    kinds = [event.kind for event in live.trace.events]
    assert kinds.index(Kind.CRASH) < kinds.index(Kind.HEAL)


@pytest.mark.system
def test_a_slow_node_takes_its_time() -> None:
    with Live(ECHO, plan(At(0), SlowNode("server", MINUTE, cost=100 * MS))) as live:
        assert ask(live, "client", echo.Echo("x")) == Ok("x")
        assert ask(live, "client", echo.Echo("y")) == Ok("y")
    first, _, _, last = live.trace.of(Kind.CALL, Kind.RETURN)
    assert last.time - first.time > 100 * MS


@pytest.mark.system
def test_a_job_can_be_killed() -> None:
    with Live(COUNTER, plan(Doing("counter", "sync", "sums/"), KillJob("counter"))) as live:
        outcome = ask(live, "counter", counter.Add(5000))
        assert "killed by signal 9" in str(outcome)
        assert int(str(outcome).split(" at ")[1].split("'")[0]) > 1000, "how far it got"


# -- disks and clocks -------------------------------------------------------------------------------------------------


def write_across_a_stop(live: Live) -> None:
    """Write, and heal when the store has stopped: the write succeeds."""
    call = live.call("client", kv.Write("x", "1"))
    assert has_seen(live, Kind.STOP)
    assert live.wait(lambda: not live.is_up("store"))
    live.heal()
    assert live.wait(lambda: call.outcome == Ok())


@pytest.mark.system
def test_a_failed_sync_stops_the_node_and_discards_held_effects() -> None:
    with Live(KV, plan(At(0), FailSync("store")), record=EVERYTHING) as live:
        write_across_a_stop(live)
    (failed,) = live.trace.of(Kind.SYNC_FAILED)
    (stop,) = live.trace.of(Kind.STOP)
    assert failed.what == ("wal", "/")
    assert stop.what == "sync of wal, / failed: the device reports an error"
    assert all(e.incarnation == 1 for e in sends(live.trace, "store", kv.Done))


@pytest.mark.system
def test_an_unhandled_full_disk_stops_the_node() -> None:
    with Live(KV, plan(At(0), FillDisk("store", MINUTE))) as live:
        write_across_a_stop(live)
    (stop,) = live.trace.of(Kind.STOP)
    assert stop.what.startswith("DiskFull: ")
    assert live.failures == []


@pytest.mark.system
def test_a_disk_that_cannot_be_read_stops_a_node_that_recovers() -> None:
    faults = Plan(
        (
            Fault(Doing("store", "send", "Done"), Crash("store", restart_after=0)),
            Fault(Doing("store", "start", n=2), FailRead("store")),
        )
    )
    with Live(KV, faults) as live:
        write_across_a_stop(live)
        assert live.incarnation("store") == 2
    (stop,) = live.trace.of(Kind.STOP)
    assert stop.what == "DiskError: cannot read wal"


@pytest.mark.system
def test_bit_rot_is_detected_at_the_next_start() -> None:
    faults = Plan(
        (
            Fault(Doing("client", "finish", n=2), Crash("store")),
            Fault(Doing("client", "finish", n=2), Rot("store", file=0, bit=8 * 20)),
        )
    )
    with Live(KV, faults) as live:
        for key in "xy":
            assert ask(live, "client", kv.Write(key, "1")) == Ok()
        assert live.wait(lambda: not live.is_up("store"))
        live.start("store")
        assert has_seen(live, Kind.STOP)
    (stop,) = live.trace.of(Kind.STOP)
    assert stop.what.startswith("DamagedFile: wal: the record at byte 0 had been durable")


@pytest.mark.system
def test_the_monotonic_clock_advances_only_between_handlers() -> None:
    with Live(clock.CLUSTER) as live:
        first, second = (ask(live, "clock", clock.LookTwice()).value for _ in range(2))
    assert first[0] == first[1] < second[0] == second[1]


@pytest.mark.system
def test_the_wall_clock_jumps_but_the_monotonic_clock_does_not() -> None:
    with Live(clock.CLUSTER, plan(At(0), JumpClock("clock", by=3600 * SECOND))) as live:
        before = ask(live, "other", clock.Look())
        outcome = ask(live, "clock", clock.Look())
        assert isinstance(before, Ok)
        assert isinstance(outcome, Ok)
        passed = outcome.value[1] - before.value[1]
        assert 0 <= passed < MINUTE
        assert 3599 * SECOND < outcome.value[0] - before.value[0] - passed < 3601 * SECOND


# -- invalid plans ----------------------------------------------------------------------------------------------------


def test_a_plan_that_no_operating_system_can_carry_out_is_refused() -> None:
    lossy = plan(At(0), Crash("store", unsynced=Survival.NOTHING))
    assert unsupported(lossy) == [
        "store cannot lose what it wrote and did not sync (nothing): the operating system keeps it"
    ]
    assert unsupported(plan(At(0), Crash("store"))) == []
    assert unsupported(plan(At(0), Hold())) == [
        "Hold: only the simulator can choose every message and timer one by one"
    ]
    with pytest.raises(ScenarioError):
        Live(KV, lossy)


@pytest.mark.parametrize(
    "action", [Crash("ghost"), Cut("client", "ghost", 1), Partition((("ghost",),), 1)]
)
def test_a_plan_with_an_unknown_node_is_rejected(action: AnyAction) -> None:
    with pytest.raises(ScenarioError, match="ghost"), Live(ECHO, plan(At(0), action)):
        pass
