"""Each system that keeps data is frozen as a whole for 40 s, and runs next to eight busy processes."""

import contextlib
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.cli.kept_log import until
from tests.cli.kept_systems import Databases, Keys, Log, Scheduler, Stream, Znodes, system_in

pytestmark = [pytest.mark.system, pytest.mark.timeout(900)]
WRITES = {Log: 20_000, Scheduler: 400, Databases: 100, Stream: 20_000, Znodes: 10, Keys: 300}


@contextlib.contextmanager
def busy_processes():
    """Each has its own session, because Linux may divide the CPU equally between sessions."""
    command = [sys.executable, "-c", f"import os\nwhile os.getppid() == {os.getpid()}: pass"]
    with contextlib.ExitStack() as stack:
        for _ in range(8):
            process = stack.enter_context(subprocess.Popen(command, start_new_session=True))
            stack.callback(process.kill)
        yield


@pytest.mark.parametrize("kind", WRITES)
def test_a_system_that_is_frozen_during_writes_goes_on(tmp_path, kind):
    with system_in(kind, tmp_path) as system, ThreadPoolExecutor() as pool:
        system.start()
        is_over = False

        def write():
            while not is_over:
                system.add(10)

        writer = pool.submit(write)
        until(lambda: len(system.written) >= 20 or writer.done())
        time.sleep(0.3)  # so that the next writes have begun
        with system.frozen():
            is_over = True
            time.sleep(40)
        writer.result()
        system.check()


@pytest.mark.parametrize("kind", WRITES)
def test_a_system_works_beside_busy_processes(tmp_path, kind):
    with system_in(kind, tmp_path) as system:
        system.start()
        system.add()
        if kind is Znodes:
            system.size = 990_000
        with busy_processes():
            system.add(WRITES[kind])
            system.check()
