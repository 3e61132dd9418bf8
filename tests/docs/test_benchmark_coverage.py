"""The results file covers every peer, our labs and the parts of the tracks."""

from benchmarks import ROOT
from benchmarks.suite import results
from distlab.course.classroom.estimate import estimate
from distlab.course.teaching.route import detours, tracks
from distlab.grade.project.layout import SHIPPED, lab_number


def test_every_lab_peer_and_part_of_a_track_has_been_measured():
    """An instructor's own lab, or a new optional part, works without a measurement."""
    cost = estimate(ROOT, [part for track in (*tracks(), *detours()) for part in track.parts])
    assert cost.seconds > 0
    assert not cost.unmeasured, "run make bench"
    times = results.read(results.RESULTS)["grading"].measurements.tables["times"]
    assert times.rows.keys() == {f"lab {lab_number(name)}" for name in SHIPPED}
    assert "not installed" not in results.RESULTS.read_text(encoding="utf-8")
