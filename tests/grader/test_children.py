"""Children of a fork server share distlab's imports, but no state of a student's program."""

from pathlib import Path

import pytest

from distlab.grader.processes.children import open_children
from distlab.grader.processes.request import Digests, TakeDigests
from tests.grade import toygrader
from tests.live.listing import listing

TELLS = """
import os, sys
with open({told!r}, "a") as told:
    print(os.getpid(), os.getppid(), hash("a"), hasattr(sys, "was_here"), file=told)
sys.was_here = True
"""


@pytest.mark.system
def test_each_request_has_a_fresh_process_and_each_hash_seed_one_server(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    told = tmp_path / "told"
    root = toygrader.tree(tmp_path / "toy", toygrader.reference() + TELLS.format(told=str(told)))
    monkeypatch.setenv("DISTLAB_ROOT", str(root))
    with open_children() as children:
        for hash_seed in ("0", "0", "7"):
            ask = TakeDigests("lab9_toy", "A", "own", "reference", 1)
            assert isinstance(children.ask(ask, hash_seed), Digests)
    rows = [line.split() for line in told.read_text().splitlines()]
    processes, servers, hashes, were_here = zip(*rows, strict=True)
    assert len(set(processes)) == 3
    assert servers[0] == servers[1] != servers[2]
    assert hashes[0] == hashes[1] != hashes[2]
    assert set(were_here) == {"False"}
    assert not {*map(int, processes + servers)} & {row.pid for row in listing()}
