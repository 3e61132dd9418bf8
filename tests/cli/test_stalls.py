"""A frozen or overloaded system loses no data and no task. ``tests/soak`` has the longer and the busy runs."""

import os
import signal
import time

import pytest

from tests.cli.kept_log import PATIENCE, until
from tests.cli.kept_systems import Scheduler, Znodes, system_in

pytestmark = [pytest.mark.system, pytest.mark.timeout(3 * PATIENCE)]
LONGER_THAN_A_LEASE = 7


@pytest.mark.parametrize("solution", ["reference", "alternative"])
def test_a_task_survives_a_stalled_manager_and_a_frozen_cluster(tmp_path, solution):
    with system_in(Scheduler, tmp_path, solution) as system:
        system.start()
        job = system.submit("touch up; until [ -e go ]; do sleep 0.2; done")
        until((tmp_path / "up").exists)
        manager = system.nodes()["rm"].pid
        os.kill(manager, signal.SIGSTOP)
        time.sleep(LONGER_THAN_A_LEASE)
        os.kill(manager, signal.SIGCONT)
        system.add(1)
        with system.frozen():
            time.sleep(LONGER_THAN_A_LEASE)
        system.add(1)
        (tmp_path / "go").touch()
        assert system.result(job) == "COMPLETED"


@pytest.mark.parametrize("solution", ["reference", "alternative"])
def test_a_session_survives_a_frozen_ensemble(tmp_path, solution):
    with system_in(Znodes, tmp_path, solution) as system:
        system.start()
        with system.client(timeout=10) as client:
            client.create("/mine", ephemeral=True)
            with system.frozen():
                time.sleep(12)
            client.retry(client.sync, "/")
            assert client.retry(client.exists, "/mine")
