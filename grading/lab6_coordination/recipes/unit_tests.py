"""Exams of the resource, without a lock."""

from __future__ import annotations

from distlab.grade.solution import Solution
from distlab.grade.unit_tests import Bench, expect
from labs.lab6_coordination.programs import Use, Used


def answers_each_use(solution: Solution) -> None:
    resource = Bench(solution.module("fence").Fence)
    uses = ((0, True), (5, True), (5, True), (4, False), (4, False), (10, True), (9, False))
    for crashes in (False, True):
        for step, (token, is_accepted) in enumerate(uses):
            token += 100 * crashes
            before = len(resource.said(Used))
            resource.deliver(Use(token, step), f"c{token}")
            wanted = Used(token, step, is_accepted)
            expect(
                set(resource.said(Used)[before:]),
                {wanted},
                f"The resource had to {'accept' if is_accepted else 'reject'} a request with fencing "
                f"token {token}, but did not send that reply. It must reject a token if and only if it "
                "has accepted a greater one, and must remember that across crashes.",
            )
            if crashes:
                resource.crash()
                resource.start()
