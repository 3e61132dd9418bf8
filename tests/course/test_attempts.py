"""In the downloads of Blackboard, Brightspace and Autolab, a student's attempts are one submission."""

import pytest

from distlab.course.classroom.matching import listed
from distlab.course.classroom.rosters import Roster
from distlab.course.classroom.submissions import read_download
from distlab.course.errors import NotReady
from tests.course.downloads import zipped

ECHO = "lab0_rpc/echo.py"
LABS = {"lab0_rpc": frozenset(("echo.py", "framing.py"))}
OLD, NEW, BOB = ({"echo.py": text} for text in (b"old", b"new", b"bob"))
LIST = (
    b"OrgDefinedId,Username,Last Name,First Name,Email,End-of-Line Indicator\n"
    b"#01,#ada_l,Lovelace,Ada,ada_l@example.org,#\n#02,#bob_l,Lee,Bob,bob@example.org,#\n"
)
DOWNLOADS = {
    "Blackboard": {
        "lab_0_ada_l_attempt_2027-02-05-09-00-00.txt": b"Name: Ada Lovelace (ada_l)\r\n",
        "lab_0_ada_l_attempt_2027-02-05-09-00-00_b.zip": zipped(OLD),
        "lab_0_ada_l_attempt_2027-02-05-21-30-00_echo.py": b"new",
        "lab_0_bob_l_attempt_2027-02-01-10-00-00.txt": b"Name: Robert Lee (bob_l)\n",
        "lab_0_bob_l_attempt_2027-02-01-10-00-00_a.zip": zipped(BOB),
    },
    "Brightspace's folders": {
        "11-500 - Ada Lovelace - Jan 31, 2027 1159 PM/echo.py": b"old",
        "11-500 - Ada Lovelace - Feb 1, 2027 1205 AM/a.zip": zipped(NEW),
        "12-500 - Bob Lee - Feb 1, 2027 930 AM/echo.py": b"bob",
    },
    "Brightspace's files": {
        "11-500 - Ada Lovelace- Feb 1, 2027 930 AM - echo.py": b"old",
        "11-500 - Ada Lovelace- Feb 1, 2027 105 PM - lab 0 - final.zip": zipped(NEW),
        "12-500 - Bob Lee- 1 February, 2027 1730 - echo.py": b"bob",
    },
    "Autolab": {
        "ada_l@example.org_9_handin.zip": zipped(OLD),
        "ada_l@example.org_10_handin.zip": zipped(NEW),
        "1_bob@example.org_lab0_handin.zip": zipped(BOB),
    },
}


def read(folder, files):
    (folder / "download.zip").write_bytes(zipped(files))
    return read_download(folder / "download.zip", labs=LABS)[0]


@pytest.mark.parametrize("above", ["", "Lab 0/"])
@pytest.mark.parametrize("platform", DOWNLOADS)
def test_the_newest_attempt_goes_to_its_student(tmp_path, platform, above):
    found = read(tmp_path, {above + name: text for name, text in DOWNLOADS[platform].items()})
    ada, bob = listed(found, Roster(LIST))
    assert (ada.name, ada.files) == ("Ada Lovelace", {ECHO: b"new"})
    assert (bob.name, bob.files) == ("Bob Lee", {ECHO: b"bob"})
    assert "an earlier attempt, not graded" in ada.remarks[-1]


def test_an_attempt_without_files_is_listed(tmp_path):
    (ada,) = read(tmp_path, {"hw_ada_attempt_2027-02-05-09-00-00.txt": b"\xff"})
    assert (ada.name, ada.refused) == ("ada", "it is empty")


@pytest.mark.parametrize(
    ("platform", "names"),
    [
        ("Brightspace", ["11-500 - Ada - 2027年2月5日 930/echo.py"]),
        ("Blackboard", ["hw_ada_attempt_2027-02-05-09-00_a.zip"]),
        ("Blackboard", [f"hw_{one}_l_attempt_2027-02-05-09-00-00_a.zip" for one in ("ada", "bob")]),
    ],
)
def test_an_unclear_download_is_refused_by_name(tmp_path, platform, names):
    with pytest.raises(NotReady, match=f"a download from {platform}"):
        read(tmp_path, dict.fromkeys(names, b""))
