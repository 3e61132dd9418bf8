"""The inventories that an earlier release kept (``tests/stored/``) accept their files, and reveal a lost one."""

import pytest

from distlab.cli.program import SETUP
from distlab.live.storage.inventory import INVENTORIES, STORE, Inventory
from tests.cli.kept_log import PATIENCE
from tests.cli.kept_systems import Refused, Scheduler, system_in
from tests.stored import COMMITS, unpack, unpack_spool

pytestmark = [pytest.mark.timeout(3 * PATIENCE), pytest.mark.parametrize("commit", COMMITS[7:])]


@pytest.mark.parametrize(
    ("directory", "names", "disk"),
    [
        ("data/lab2_log/", "b1 b2 b3 c1 c2 c3", "{}/disk"),
        ("data/lab6_coordination/", "q1 q2 q3", "{}/disk"),
        ("data/lab9_store/", "m1 m2 m3", "{}"),
        ("sql/", "coordinator", "{}/disk"),
        ("join/out/", STORE, "store"),
    ],
    ids=["lab2", "lab6", "lab9", "lab4", "lab5"],
)
def test_an_inventory_accepts_its_disk_and_notices_each_removed_file(
    tmp_path, commit, directory, names, disk
):
    (inventories,) = unpack(commit, directory, tmp_path).rglob(INVENTORIES)
    for name in names.split():
        root = inventories.parent / disk.format(name)
        inventory = Inventory(inventories, name, root)
        assert inventory.exists()
        assert inventory.faults() == {}

        files = [file for file in root.rglob("*") if file.is_file()]
        assert files
        missing = {}
        for file in files:
            file.unlink()
            missing[str(file.relative_to(root))] = "is missing"
            assert inventory.faults() == missing


@pytest.mark.system
def test_a_cluster_does_not_start_without_a_file_of_its_stored_inventory(tmp_path, commit):
    """Without its result, a finished task would run again."""
    (unpack_spool(commit, "spool/", tmp_path) / "2/0.result").unlink()
    with system_in(Scheduler, tmp_path) as system, pytest.raises(Refused) as refused:
        system.start()
    code, text = refused.value.args
    assert code == SETUP
    assert "jobs, 2/0.result is missing. " in text
