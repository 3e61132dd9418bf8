"""Errors and refusals fail the test, at the user's line."""

import pickle
import signal

import pytest
import zmq

from distlab.hosted.decoding import decoded
from distlab.testing import ProtocolFailure, Scenario, check_protocol
from tests.hosted.running import cluster_of, output_of

IMPORTS = "import asyncio, logging, os, pathlib, socket, sqlite3, subprocess, sys, threading, zmq"


@pytest.fixture
def check(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    return lambda script: check_protocol(
        cluster_of(tmp_path, a=script), check=lambda run: True, scenarios=Scenario(), runs=0
    )


@pytest.mark.system
@pytest.mark.parametrize(
    "statement",
    [
        "subprocess.run(['touch', 'made'])",
        "os.system('touch made')",
        "sqlite3.connect('made')",
        "input()",
        "import signal; signal.setitimer(signal.ITIMER_REAL, 0)",
        "import signal; signal.setitimer(signal.ITIMER_PROF, 0)",
        "import signal; signal.sigtimedwait([signal.SIGUSR1], 0)",
        "import _thread, signal; _thread.interrupt_main(signal.SIGWINCH)",
        "import faulthandler; faulthandler.dump_traceback_later(1e6)",
        "import multiprocessing as m; m.Semaphore(0).acquire(timeout=0.01)",
        "import multiprocessing.connection as m; m.Listener()",
        "zmq.Context().socket(zmq.XPUB)",
        "zmq.Context().socket(zmq.PUB).bind('ipc://*')",
        "zmq.Context().socket(zmq.SUB).conflate = 1",
        "zmq.Context().socket(zmq.REQ).connect('tcp://127.0.0.2:1')",
        "zmq.Context().socket(zmq.SUB).join('group')",
        "(await asyncio.start_server(print)).sockets[0].fileno()",
        "(await asyncio.get_running_loop().create_datagram_endpoint(asyncio.Protocol))[0].set_protocol(0)",
    ],
)
def test_what_is_not_simulated_cannot_be_caught_and_has_no_effect(check, tmp_path, statement):
    script = f"{IMPORTS}\nasync def main():\n try: {statement}\n except BaseException: pass\nasyncio.run(main())"
    with pytest.raises(ProtocolFailure, match=r"(?s)is not simulated.*a\.py:3"):
        check(script)
    assert not (tmp_path / "made").exists()


def test_a_shared_library_cannot_use_the_real_pyzmq(check):
    with zmq.Context.instance(), pytest.raises(ProtocolFailure, match="packages="):
        check(
            "from tests.hosted.test_processes import zmq\nzmq.Context.instance().socket(zmq.PULL)"
        )


def test_a_program_does_not_change_how_the_test_gets_signals(tmp_path):
    script = """
        import signal, socket
        signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGWINCH])
        print(signal.set_wakeup_fd(socket.socket().fileno()))
    """
    assert output_of(cluster_of(tmp_path, a=script)) == ["-1"]
    assert signal.SIGWINCH not in signal.pthread_sigmask(signal.SIG_BLOCK, [])


def test_the_connections_of_multiprocessing_run(tmp_path):
    script = """
        import multiprocessing, threading
        from multiprocessing.connection import Client, Listener
        listener = Listener(("localhost", 7000), authkey=b"key")
        threading.Thread(target=lambda: listener.accept().send([1])).start()
        with multiprocessing.RLock(), Client(("localhost", 7000), authkey=b"key") as link:
            print(link.poll(1), link.recv())
            try: link.recv()
            except EOFError: print("closed")
    """
    assert output_of(cluster_of(tmp_path, a=script)) == ["True [1]", "closed"]


def test_an_unwritten_function_of_a_program_is_reported_at_its_line(check):
    with pytest.raises(ProtocolFailure, match=r"(?s)^NotImplementedError.*a\.py:2"):
        check("pass\nraise NotImplementedError")


def with_failing_task(statements):
    return f"import asyncio\nasync def fail(): 1 / 0\nasync def main():\n {statements}\nasyncio.run(main())"


@pytest.mark.parametrize(
    "statements",
    [
        "asyncio.create_task(fail()); await asyncio.Future()",
        "held = asyncio.create_task(fail()); await asyncio.Future()",
        "global held; held = asyncio.create_task(fail()); await asyncio.sleep(0.1)",
        "async with asyncio.TaskGroup() as group: group.create_task(fail())",
        "held = asyncio.gather(fail()); await asyncio.Future()",
        "held = asyncio.Task(fail()); await asyncio.sleep(0.1); held.cancel()",
        "asyncio.get_running_loop().call_soon(fail().send, None); await asyncio.Future()",
    ],
)
def test_an_exception_in_a_task_or_callback_is_reported(check, statements):
    with pytest.raises(ProtocolFailure, match=r"(?s)ZeroDivisionError.*a\.py:2"):
        check(with_failing_task(statements))


def test_an_exception_that_is_retrieved_later_is_no_failure(check):
    statements = "held = asyncio.create_task(fail()); await asyncio.sleep(1.5); held.exception()"
    assert check(with_failing_task(statements)).runs == 1


@pytest.mark.parametrize(
    ("script", "words"),
    [
        ("import sys\nsys.exit(3)", r"(?s)exited with 3.*a\.py:2"),
        ("x = (", "SyntaxError"),
        ("import gone", "No module"),
        ("import uvloop", r"(?s)uvloop is not simulated.*a\.py:1"),
        ("import sys\nsys.stdout.fileno()", r"(?s)is not simulated.*a\.py:2"),
    ],
)
def test_a_script_that_fails_is_reported(check, script, words):
    with pytest.raises(ProtocolFailure, match=words):
        check(script)


@pytest.mark.parametrize(
    ("data", "text"),
    [
        (b'{"a": 1}', '{"a": 1}'),
        (b"a\n", "'a\\n'"),
        (bytes([0, 0, 0, 10]), "10"),
        (pickle.dumps({"a": True}), "pickle('a', True)"),
        (b"\xc1\x92\xa4ping\x01", "...['ping', 1]"),
        (b"\xc1" * 20, "0xc1c1c1c1... (20 bytes)"),
    ],
)
def test_frames_are_decoded(data, text):
    assert decoded(data) == text


@pytest.mark.usefixtures("check")
def test_a_wrong_port_is_named(tmp_path):
    script = "import zmq\nit = zmq.Context().socket(zmq.PULL)\nit.connect('tcp://localhost:7')\nit.recv()"
    with pytest.raises(ProtocolFailure, match=r"port\s+7,\s+where\s+nothing"):
        check_protocol(cluster_of(tmp_path, a=script), check=lambda run: run.probes["a"].has_exited)


@pytest.mark.parametrize(
    "printer", ["traceback.print_exc(file=sys.stdout)", "print(traceback.format_exc(), end='')"]
)
def test_a_printed_traceback_has_no_frame_of_the_simulator(tmp_path, printer):
    script = f"""
        import socket, sys, traceback
        try: socket.create_connection(("a", 9))
        except OSError: {printer}
    """
    printed = "\n".join(output_of(cluster_of(tmp_path, a=script)))
    assert 'a.py", line 2' in printed
    assert printed.splitlines()[-1].startswith("ConnectionRefusedError")
    assert "hosted" not in printed.replace(str(tmp_path), "")
