"""Files that earlier releases really wrote, in one archive for each commit. Never regenerate them.

0ed4a92 and c111e9d9 are release 0.1.0, 64a83ddd is release 0.2.0, and abee0590, 18049dd1 and c48411b7 kept that number.
000ae998 is release 0.3.0, and 1356c527 is release 0.4.0. An archive contains what its commit could write:

- ``student/.distlab``: after grading part 0C's mutant ``span-is-the-request``, grading part 0A, and one hint for OP-S1.
- ``submission.tar.gz``: lab 0, with the reference's ``framing.py`` and ``echo.py``.
- ``release``: the manifest and two skeletons of ``release --through 0``.
- ``class`` and ``course.toml`` (0.2.0): the results of part 0A for ada and bob, and the manual's course file.
- ``lab2`` and ``lab6`` (c111e9d9 and 64a83ddd): the nodes' disks after ``live --keep``. The tests list their data.

The archives since abee0590 also have:

- ``class/settings``: seed 7, a penalty of 25%, and a table in which ada is one day late. The project's absolute path in
  ``class``, and in ``spool`` and ``sbatch`` below, was replaced with ``/course``. In ``sbatch``, distlab's own path was
  also replaced with ``/distlab``, and the host's name with ``host``. These are the only edits in any archive.
- ``search/.distlab``: a counterexample that the adversary found in part 13A, and one of part 2D2 or 4A.
- ``quiz``: a practice sheet about the reference solution of part 0B.
- ``maelstrom``: the results of a valid run of ``lin-kv``.
- ``data/LAB``: the directories of ``live --data`` for labs 2, 6 and 9.

The archives since 18049dd1 also have:

- a third student in ``class``: cyd is two days late, and has an individual penalty of 10% per day.
- ``play``: a link, a saved run and a test from ``play``, in which part 0B's mutant ``no-table`` gets a duplicate.
- ``protocol``: the manual's test of a counter, and the run that ``check_protocol`` saved for it.
- ``hosts.toml``: the manual's host, and one with every optional key.

The archives since c48411b7 also have:

- in ``search``: a one-node run of part 12C.
- ``walk`` and ``attack`` (only c48411b7): a test of a register, and the run that this stage of ``check_protocol``
  saved for it. The adversary had a larger budget than usual, because other stages find this bug first.
- in ``release``: the file by which ``distlab doctor`` recognizes the release.

The archives since 000ae998 also have the following. They have no MapReduce job, because an interrupted one restarts.

- in ``search``: counterexamples of 14A's mutant ``fills-every-copy`` and 14D's mutant ``accepts-a-tie``.
- ``hosted``: the manual's test of the pyzmq program ``counter.py``, and the run that ``check_protocol`` saved for it.
- ``streams``: two jobs of lab 5 that were following their input, with ``RUN=old`` in the environment. Each of three
  keys has a published window, an open window and a total in keyed state. ``jsonl`` has tumbling windows, and got
  Ctrl-C. ``csv`` has sessions and an input with a UTF-8 byte-order mark, and got ``kill -9``.
- ``spool``: lab 3's data after ``kill -9`` of every process. Job 1 has failed. In job 2, tasks 0 and 1 have finished,
  task 2 was running, tasks 3 and 4 are waiting, and task 5 is canceled.
- ``sql``: lab 4's data after ``kill -9`` of every process. A transfer of 30 between two accounts of 100 is in doubt in
  both SQLite databases, because the coordinator halted after it had logged the commit.

The archive of 1356c527 also has the following. It is the first to keep permissions, links and empty directories.

- ``_inventory``, in every data directory and streaming job: the lengths and checksums of the synced files. The entries
  of the spools' submissions describe those files as they were before the edit.
- ``sbatch``: lab 3's data after ``kill -9`` of every process, with two CPUs. Job 1 was running a script that waits for
  the file ``proceed``, and then prints three squares. Job 2 waits for ``afterok:1``, and job 3 for ``afternotok:1``.
- ``join``: a job of lab 5 that got ``kill -9`` while it joined the topics ``orders`` and ``payments``, and lab 2's
  data. With ``RUN=old``, it had read the messages in ``sent/*-old.jsonl``, and written two results to the topic
  ``pairs``. Its checkpoint holds its offsets, and records of both inputs. ``sent/*-new.jsonl`` was produced afterward.
- ``threads``: a test of the manual's threaded ``visits.py``, and the run with a lost update that ``check_protocol``
  saved for it.
"""

import tarfile
from pathlib import Path

from distlab.live.storage.inventory import INVENTORIES, Inventory

COMMITS = (
    "0ed4a92",
    "c111e9d9",
    "64a83ddd",
    "abee0590",
    "18049dd1",
    "c48411b7",
    "000ae998",
    "1356c527",
)


def _open(commit):
    return tarfile.open(Path(__file__).with_name(f"{commit}.tar.xz"))


def files_of(commit, directory=""):
    """Return the content of each regular file in a directory of the commit's archive, by relative path."""
    with _open(commit) as archive:
        return {
            member.name.removeprefix(directory): archive.extractfile(member).read()
            for member in archive
            if member.name.startswith(directory) and member.isfile()
        }


def unpack(commit, directory, target):
    with _open(commit) as archive:
        for member in archive:
            if member.name.startswith(directory):
                path = target / member.name.removeprefix(directory)
                path.parent.mkdir(parents=True, exist_ok=True)
                if member.issym():
                    path.symlink_to(member.linkname.replace("/course", str(target)))
                elif member.isdir():
                    path.mkdir(member.mode, exist_ok=True)
                else:
                    path.write_bytes(archive.extractfile(member).read())
                    path.chmod(member.mode)
    return target


def unpack_spool(commit, directory, project):
    """Unpack lab 3's data, move its jobs to the project, and return the spool.

    Only the submissions, which name the project, get new entries in the inventory.
    """
    spool = unpack(commit, directory, project) / "data/distlab-data/lab3_scheduler/reference/jobs"
    spool.chmod(0o700)  # the archive of 000ae998 does not have the permissions of directories
    inventory = Inventory(spool.parent / INVENTORIES, spool.name, spool)
    for file in spool.glob("*.json"):
        file.write_bytes(file.read_bytes().replace(b"/course", bytes(project)))
        if inventory.exists():
            inventory.forget(file.name)
            inventory.add(file.name)
    return spool
