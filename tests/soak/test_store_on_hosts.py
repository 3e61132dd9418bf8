"""Lab 9's playground on three hosts, with Redis clients."""

import time
from contextlib import suppress

import pytest
import redis

from distlab.check import linear
from distlab.core import Ok
from tests.cli.redis_store import Store
from tests.live.namespaces import machines as machines
from tests.live.test_hosts import check_under_faults


@pytest.mark.system
def test_lab_9_stays_linearizable_behind_ssh_forwards(machines, tmp_path):
    def perform(n, operation):
        with suppress(redis.RedisError), store.gateway(f"m{n + 1}", socket_timeout=5) as client:
            if isinstance(operation, linear.Read):
                return Ok(tuple((client.get(operation.key) or "").split()))
            return Ok(client.append(operation.key, f"{operation.element} "))
        time.sleep(0.5)  # many unknown outcomes would slow down the checker
        return None

    store = Store(tmp_path)
    store.options = ["--hosts", "hosts.toml"]
    try:
        store.start()
        check_under_faults(machines, perform, lambda: list(store.nodes().values()))
    finally:
        assert "every process has ended" in store.stop()
