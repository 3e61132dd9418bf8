"""Applies a course's points, which the grader receives as data, to labs and to results."""

from __future__ import annotations

from msgspec.structs import replace

from distlab.grade.lab import Lab, Part
from distlab.grade.project.layout import is_displaced
from distlab.grader.reports.result import PartResult

Points = dict[str, dict[str, int]]
"""The points of promises, by part name and promise code."""


def lab_with_points(lab: Lab, points: Points) -> Lab:
    """Return the lab with these points. Parts that have no entry keep their own."""

    def changed(part: Part) -> Part:
        new = points.get(lab.name_of(part), {})
        promises = [replace(p, points=new.get(p.code, p.points)) for p in part.promises]
        return replace(part, promises=promises) if new else part

    if not points or is_displaced(lab.name):
        return lab
    return replace(lab, parts=[changed(part) for part in lab.parts])


def result_with_points(result: PartResult, part: Part) -> PartResult:
    """Return the result with the current points of ``part``. Child processes and saved results may have others."""
    points = {promise.code: promise.points for promise in part.promises}
    promises = tuple(replace(p, points=points.get(p.code, p.points)) for p in result.promises)
    together = None if result.together is None else result_with_points(result.together, part)
    return replace(result, promises=promises, together=together)
