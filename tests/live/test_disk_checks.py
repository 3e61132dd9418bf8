"""The inventory of a disk, and what a cluster decides when the two differ. No process is started."""

import itertools
import os
import random
import shutil
from contextlib import suppress
from unittest import mock

import pytest

from distlab.core.errors import NoSuchFile
from distlab.live import INVENTORIES, WHOLE, Copies, FolderStore, Inventory
from distlab.live.storage.disk import LiveDisk, close
from distlab.live.storage.disk_checks import DiskChecks, LostData

RAFT = Copies.of_raft(["a", "b", "c"])


class Disks:
    def __init__(self, folder, *groups):
        self.folder = folder
        self.checks = DiskChecks(groups, folder)
        self.checks.check_all()

    def inventory(self, node):
        return Inventory(self.folder / INVENTORIES, node, self.file(node, ""))

    def file(self, node, path="wal"):
        return self.folder / "nodes" / node / "disk" / path

    def disk(self, node):
        owner = mock.Mock(sync=lambda paths, marks: close(marks))
        return LiveDisk(self.file(node, ""), owner, inventory=self.inventory(node))

    def write(self, nodes, path="wal", data=b"12345"):
        for node in nodes:
            self.file(node, path).parent.mkdir(exist_ok=True)
            with self.file(node, path).open("ab") as file:
                file.write(data)
            self.inventory(node).add(path)


@pytest.fixture
def disks(tmp_path):
    disks = Disks(tmp_path, RAFT)
    disks.write("abc")
    return disks


@pytest.mark.parametrize("seed", range(3))
def test_a_kill_at_any_point_of_a_programs_own_changes_leaves_no_fault(disks, monkeypatch, seed):
    disk, choose = disks.disk("a"), random.Random(seed)

    def checked(call):
        def run(*arguments):
            result = call(*arguments)
            assert not disk.inventory.faults()
            return result

        return run

    for name in ("write", "unlink", "replace", "ftruncate"):
        monkeypatch.setattr(os, name, checked(getattr(os, name)))
    for _ in range(200):
        path, other = choose.sample(["wal", "wal.new", "ü d/1"], 2)
        disk.append(path, choose.randbytes(9))
        calls = [("sync",), ("sync",), ("delete",), ("replace", other), ("truncate", 4)]
        verb, *arguments = choose.choice(calls)
        with suppress(NoSuchFile):
            getattr(disk, verb)(path, *arguments)
    monkeypatch.undo()


@pytest.mark.parametrize(
    ("content", "fault"),
    [
        (b"abc", None),
        (b"abc torn", None),
        (b"ab", "has only 2 of its 3 bytes"),
        (b"12345", "is damaged or older"),
    ],
)
def test_a_file_is_followed_through_a_rename_and_a_truncation(disks, content, fault):
    disk = disks.disk("a")
    disk.append("new", b"abcde")
    disk.sync("new")
    disk.replace("new", "wal")
    disk.truncate("wal", 3)
    disks.file("a").write_bytes(content)
    assert disk.inventory.faults().get("wal") == fault


def test_a_store_lists_the_objects_that_it_has_made_durable(disks):
    inventory = disks.inventory("a")
    store = FolderStore(inventory.root, inventory=inventory)
    for key in "xyz":
        store.put_if_absent(key, b"1")
    store.delete("wal")
    assert [store.rename("x", "y"), store.rename("z", "w")] == [False, True]
    shutil.rmtree(inventory.root)
    assert inventory.faults() == dict.fromkeys("wxy", "is missing")


def test_a_damaged_inventory_entry_is_not_blamed_on_the_disk(disks):
    (entry,) = disks.inventory("a").folder.iterdir()
    for content in (b"", bytes(40), b"\xff" * 40):
        entry.write_bytes(content)
        assert not disks.inventory("a").faults()


def test_a_member_with_any_fault_starts_empty_and_its_files_are_kept(disks):
    disks.write("b", "votes")
    disks.file("b").unlink()
    assert disks.checks.check("b", running="ac") == ["a", "b", "c"]
    assert (disks.inventory("b").files(), disks.inventory("b").rebuilding) == ([], {WHOLE})
    assert [file.name for file in disks.folder.glob("_damaged/b-*/*")] == ["votes"]
    assert disks.checks.lines()[0] == "b is copying what it has lost: wal is missing"
    assert disks.checks.check("b", running="ac") == []


@pytest.mark.parametrize("has_inventory", [True, False])
def test_a_lost_majority_is_refused_every_time(disks, has_inventory):
    for node in "ab":
        disks.file(node).unlink()
    if not has_inventory:
        shutil.rmtree(disks.folder / INVENTORIES)
    for _ in range(2):
        with pytest.raises(LostData, match=r"a has lost data.*\nb has lost data"):
            disks.checks.check_all()
    assert disks.checks.check("c", running="") == []


def test_a_member_that_is_still_copying_is_not_a_good_copy(disks):
    disks.file("a").unlink()
    disks.checks.check_all()
    disks.write("a")
    disks.file("b").write_bytes(b"1")
    assert disks.checks.check("b", running="ac") is None
    assert "b stays down" in str(disks.checks.lines())
    assert disks.file("b").read_bytes() == b"1"
    disks.inventory("a").end_rebuilding(WHOLE)
    assert disks.checks.check("b", running="ac")
    assert "b stays down" not in str(disks.checks.lines())


def test_a_refusal_moves_no_file_of_another_group(tmp_path):
    disks = Disks(tmp_path, RAFT, Copies(["d"]))
    disks.write("abcd")
    for node in "ad":
        disks.file(node).write_bytes(b"1")
    with pytest.raises(LostData, match="d has lost data"):
        disks.checks.check_all()
    assert disks.file("a").exists()


def test_existing_files_are_listed_at_the_first_start(disks):
    shutil.rmtree(disks.folder / INVENTORIES)
    for node, name in itertools.product("abc", (".DS_Store", "~12.1")):
        disks.file(node, name).touch()
    disks.checks.check_all()
    shutil.rmtree(disks.file("a", ""))
    assert disks.inventory("a").faults() == {"wal": "is missing"}


def test_an_interrupted_first_listing_is_completed(disks):
    shutil.rmtree(disks.folder / INVENTORIES)
    with (
        mock.patch.object(Inventory, "add", side_effect=KeyboardInterrupt),
        suppress(KeyboardInterrupt),
    ):
        disks.checks.check_all()
    disks.checks.check_all()
    assert disks.inventory("a").entries()


def test_a_truncation_does_not_hide_earlier_damage(disks):
    disks.file("a").write_bytes(b"?2345")
    disks.disk("a").truncate("wal", 3)
    assert disks.inventory("a").faults()
