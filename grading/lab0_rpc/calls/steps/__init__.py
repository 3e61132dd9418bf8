"""The steps of part 0B: the server, then the client, and then one kind of fault at a time."""

from distlab.grade.lab import Step
from distlab.grade.unit_tests import unit_test
from grading.lab0_rpc.calls.steps import nodes


def _server(*methods: str) -> list[str]:
    return [f"server.Server.{name}" for name in methods]


def _client(*methods: str) -> list[str]:
    return [f"client.Client.{name}" for name in methods]


STEPS = (
    Step(
        "The client sends and resends a call",
        "step-call",
        _client("on_start", "on_add", "attempt", "on_retry", "settled", "wait_after"),
        [unit_test("two calls get no reply", nodes.resends_calls, "client")],
    ),
    Step(
        "The server executes each call once",
        "step-execute",
        _server("on_start", "on_call", "decide", "apply_entry", "session_of"),
        [unit_test("four calls arrive twice", nodes.executes_calls_once, "server")],
    ),
    Step(
        "Operations finish despite lost messages",
        "step-outcomes",
        _client("on_answer", "settle"),
        [
            "no faults",
            unit_test("a reply arrives twice", nodes.ignores_a_second_reply, "client"),
            "an account is emptied",
            "two identical deposits",
            "the reply is lost",
            "the older of two calls is lost",
            "a refused call is duplicated",
        ],
    ),
    Step(
        "Retries slow down, and end",
        "step-deadline",
        _client("on_deadline", "on_add", "settle", "wait_after"),
        [
            "all replies are lost",
            "a shorter deadline",
            "shorter retry waits",
            "eight calls are pending while replies are lost",
            "24 clients retry while the front is down",
        ],
    ),
    Step(
        "The server survives a crash",
        "step-server-crash",
        _server("on_start", "on_call"),
        [
            "the server crashes after its reply arrives",
            "the reply is lost and the server crashes",
            "the server crashes during a sync",
            "the server crashes after its first sync",
            "the server crashes twice",
            "the server crashes after refusing a call",
            "a duplicate of each kind of call",
        ],
    ),
    Step(
        "The client survives a crash",
        "step-client-crash",
        [*_client("on_start", "on_answer"), *_server("on_call", "session_of")],
        [
            "the client restarts three times",
            "the client restarts after its clock is set back",
            "a reply to an earlier incarnation arrives late",
            "a duplicate from before a client restart arrives late",
        ],
    ),
    Step(
        "The server's memory is bounded",
        "step-memory",
        [*_client("on_add"), *_server("session_of")],
        [
            "60 deposits with a window of four",
            "a duplicate of a settled call arrives late",
            "a duplicate of a settled call arrives after a server restart",
            "a duplicate arrives after 11 idle seconds",
            "duplicates arrive after many other clients' calls",
            "an old incarnation's settled bound arrives late",
            "timed-out operations fill the window",
            "one server is unreachable while the other is busy",
            "memory after a restart",
        ],
    ),
)
