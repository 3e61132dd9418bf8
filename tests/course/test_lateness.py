"""Units, new due dates, Moodle's overrides and changes of the clocks give the correct lateness."""

import re
from datetime import UTC, datetime, timedelta

import pytest

from distlab.course.assignments.deadlines import find_zone, zone_advice
from distlab.course.assignments.model import Assignment, LatePolicy
from distlab.course.classroom.lateness import Lateness, lateness
from distlab.course.classroom.rosters import Roster
from distlab.course.classroom.timestamps.model import days_after
from distlab.course.classroom.timestamps.moodle import worksheet_times
from distlab.course.publish.edition import accepts_work, closing_time
from distlab.grade.sheets import NoTable
from tests.course.test_timestamps import CHICAGO, DUE, policy, student


def hours(heading, cell, due=DUE):
    (late,) = lateness(Roster(f'name,{heading}\nAda,"{cell}"\n'.encode()), due=due).values()
    return (late.days + late.extension) * 24


@pytest.mark.parametrize(
    ("heading", "cell", "expected"),
    [
        ("Late (seconds)", "5400", 1.5), ("late_secs", "5400", 1.5), ("Late [ms]", "3600000", 1),
        ("MinutesLate", "90", 1.5), ("Verspätung (Stunden)", "1,5", 1.5), ("Extension (wks)", "1", 168),
        ("Days late (max 3)", "1.125", 27), ("late", "2", 48), ("days late", "3600 s", 1),
        ("late", "1 day, 3 hours", 27), ("late", "1h30m", 1.5), ("late", "1 day, 3:00:00", 27),
        ("Late (hh:mm)", "1:30", 1.5), ("Late (mm:ss)", "30:00", 0.5), ("Late (d:h:m)", "1:02:30", 26.5),
        ("Lateness (H:M:S)", "0", 0), ("extension", "2160 minutes", 36),
        ("extension", "2027-02-07", 48), ("extension", "2027-02-06 11:59", 12),
        ("New due date", "2027-02-07T05:59Z", 24), ("Due date", "Sunday, 7 February 2027, 11:59 PM", 48),
        ("extended until", "Feb 7, 2027", 48), ("extension", "7.2.2027", 48),
        ("extension", "2/15/2027 11:59:00 PM", 240), ("extension", "2027-03-14", 37 * 24 - 1),
    ],
)  # fmt: skip
def test_a_unit_or_a_new_due_date_is_converted(heading, cell, expected):
    assert hours(heading, cell) == pytest.approx(expected)


@pytest.mark.parametrize(
    ("heading", "cell", "why"),
    [
        ("Late (ticks)", "2", "unit"), ("Months late", "2", "unit"), ("Late (m)", "2", "unit"),
        ("Late (%)", "10", "unit"), ("Extension (business days)", "2", "unit"),
        ("Days late (hours)", "2", "unit"), ("Lateness (H:M:S)", "1.5", "unit"), ("late", "2 m", "unit"),
        ("late", "90", "no unit"), ("Late (minutes)", "1,440", "1440 or 1.4400"), ("late", "1:30", "ambiguous"),
        ("extension (days)", "46425", "more than a year"), ("extension", "02/03/2027", "unambiguous"),
        ("extension", "7 February 2027 23:59 PST", "unambiguous"), ("new due date", "2", "unambiguous"),
        ("extension", "2026-02-07", "before the deadline"),
    ],
)  # fmt: skip
def test_an_unknown_unit_or_an_ambiguous_value_is_refused(heading, cell, why):
    with pytest.raises(NoTable, match=f"row 2, Ada: .*{why}"):
        hours(heading, cell)


def worksheet(status, due):
    return (
        "Full name,Status,Due date,Last modified (submission)\n"
        f'Ada,"Submitted for grading - {status}","{due}","Thursday, 11 February 2027, 10:00 AM"\n'
    )


@pytest.mark.parametrize(
    ("status", "due", "off"),
    [
        ("", "Friday, 12 February 2027, 11:59 PM", 0),
        ("1 day 10 hours late", "Tuesday, 9 February 2027, 11:59 PM", 20),
        ("Extension granted until: 12 February 2027, 11:59 PM", "9 February 2027, 11:59 PM", 0),
        ("5 days 10 hours late", "-", 100),
        ("", "12/02/27", 0),
    ],
)
def test_moodles_override_is_the_students_deadline(status, due, off):
    (stamp,) = worksheet_times(Roster(worksheet(status, due).encode())).values()
    assert policy().of(student(stamp))[1] == off
    assert ("Moodle's own grade penalties" in " ".join(policy().summary([student(stamp)]))) == bool(
        off
    )


def test_an_override_counts_once_if_the_worksheet_is_also_the_late_table(tmp_path):
    table = worksheet("1 day 10 hours late", "Tuesday, 9 February 2027, 11:59 PM")
    (stamp,) = worksheet_times(Roster(table.encode())).values()
    assert policy(tmp_path, table).of(student(stamp))[1] == 20


@pytest.mark.parametrize("day", [(3, 12), (11, 5)])
def test_the_late_window_closes_when_work_stops_earning_points(day):
    due = datetime(2027, *day, 23, 59, tzinfo=CHICAGO)
    assignment = Assignment("hw1", "", ("0A",), due, LatePolicy(10, 0, 3))
    for seconds, is_open in ((0, True), (59, True), (60, False)):
        now = closing_time(assignment).astimezone(UTC) + timedelta(seconds=seconds)
        assert (Lateness(days_after(now, due)).counted(0) <= 3) == is_open
        assert accepts_work(assignment, now) == is_open


@pytest.mark.parametrize(
    ("name", "advice"),
    [
        ("IST", []),
        ("AEST", []),
        ("localtim", []),
        ("est", ["America/New_York"]),
        ("utc", ["Etc/UTC"]),
    ],
)
def test_only_an_accepted_time_zone_is_suggested(name, advice):
    assert re.findall(r"mean (.*)\?", zone_advice(name)) == advice
    assert all(map(find_zone, advice))


@pytest.mark.parametrize("heading", ["name", "identifier"])
@pytest.mark.parametrize("identifier", ["Sample, Bo", "B0123", "20270012", "Bo@Example.org"])
@pytest.mark.parametrize("stored_name", ["", "Foxy"])
def test_a_late_table_may_use_a_classroom_identifier(tmp_path, heading, identifier, stored_name):
    roster = f'identifier,github_username,github_id,name\n"{identifier}",fox7,502,Foxy'
    (row,) = Roster(roster.encode()).students
    record = student(None, stored_name or row.name, ids=tuple(row.ids))
    assert policy(tmp_path, f'{heading},days late\n"{identifier}",2').of(record)[1] == 20


@pytest.mark.parametrize(
    ("due", "submitted", "extension", "days"),
    [
        ("2027-11-06 20:00", "2027-11-07 19:00", 0, 1),
        ("2027-11-06 20:00", "2027-11-07 19:30", 0, 2),
        ("2027-11-06 20:00", "2027-11-07 19:30", 1, 1),
        ("2027-03-13 20:00", "2027-03-14 20:30", 0, 1),
    ],
)
def test_a_day_has_24_hours_when_the_clocks_change(due, submitted, extension, days):
    deadline = datetime.fromisoformat(due).replace(tzinfo=CHICAGO)
    late = Lateness(days_after(datetime.fromisoformat(submitted), deadline), extension)
    assert late.counted(0) == days
