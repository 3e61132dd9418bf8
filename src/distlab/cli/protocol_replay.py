"""Replays or plays a run of ``check_protocol``. Only its test can build the cluster, so the test runs again."""

from __future__ import annotations

import os
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path

import msgspec
from msgspec.structs import replace

from distlab.cli.play import PLAY_VARIABLE
from distlab.cli.protocol_call import ProtocolCall, saved_call
from distlab.core.errors import ScenarioError
from distlab.grader.engine.replay import Replayed, replay
from distlab.grader.failures.counterexample import Counterexample, load, save
from distlab.grader.protocols.search import ProtocolTest

_FOLDER = "DISTLAB_REPLAY"
"""The variable that names the directory with the request, and later the answer."""
_CALLS = Counter[str]()
"""The number of calls of ``check_protocol`` that each test has made."""


def replay_in_test(saved: Counterexample, neighbours: int, minimize: float = 0) -> Replayed:
    """Run the counterexample's test in a child process. Raises ``ScenarioError`` if it gives no answer."""
    call = ProtocolCall.of(saved)
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "request").write_bytes(
            msgspec.json.encode((call, saved, neighbours, minimize))
        )
        environment = {**os.environ, **call.environment(), _FOLDER: folder}
        done = subprocess.run(
            call.command(), env=environment, input=b"", capture_output=True, check=False
        )
        if Path(folder, "answer").exists():
            return msgspec.json.decode(Path(folder, "answer").read_bytes(), type=Replayed)
    output = (done.stdout + done.stderr).decode(errors="replace").strip()[-600:]
    reason = "its test does not start, lacks its input, or has other nodes or faults now. Run the test instead"
    raise ScenarioError(f"cannot replay {saved.id}: {reason}.\n{output}")


def answer_if_asked(test: ProtocolTest, name: str) -> None:
    """If this process was started to replay or play this call, do so and end the test."""
    origin = saved_call(name, _CALLS[name])
    _CALLS[name] += 1
    if request := os.environ.get(PLAY_VARIABLE):
        from distlab.cli.play.worker import serve_protocol

        call, descriptor = msgspec.json.decode(request, type=tuple[ProtocolCall, int])
        if call.matches(origin.call, test.part.code):
            serve_protocol(descriptor, test, origin)
            raise KeyboardInterrupt  # pytest tears down the fixtures, and starts no other test
    if folder := os.environ.get(_FOLDER):
        call, saved, neighbours, minimize = msgspec.json.decode(
            Path(folder, "request").read_bytes(),
            type=tuple[ProtocolCall, Counterexample, int, float],
        )
        if call.matches(origin.call, test.part.code):
            answer = replay(
                test.lab, test.part, test.solution, saved, neighbours=neighbours, minimize=minimize
            )
            if answer.broken and (minimize or answer.broken.counterexample not in ("", saved.id)):
                name_call(answer.broken.counterexample, name)
            Path(folder, "answer").write_bytes(msgspec.json.encode(answer))
            sys.exit()


def name_call(counterexample: str, name: str) -> None:
    """Record that the latest call in the test or script ``name`` can replay a counterexample."""
    save(replace(load(counterexample), test=saved_call(name, _CALLS[name] - 1)))
