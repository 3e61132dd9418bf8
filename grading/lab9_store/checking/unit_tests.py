"""The unit tests of part 9E: every check must notice damage in every kind of row, at every position."""

from __future__ import annotations

from itertools import product

from distlab.grade.lab import UnitTest
from distlab.grade.solution import Solution
from distlab.grade.unit_tests import expect, require, unit_test
from labs.lab9_store.damage import accepted, unnoticed
from labs.lab9_store.rows import checksum_of

VALUES = (b"red", b"", None)


def notices_damage(*methods: str) -> UnitTest:
    def check(solution: Solution) -> None:
        solution.module("server")
        places = [(b"red", "value"), *((value, "key") for value in VALUES)]
        for (value, field), position in product(places, range(3)):
            missed = [m for m in solution.beside(unnoticed)(value, position, field) if m in methods]
            reason = (
                f"{' and '.join(missed)} did not detect a flipped bit in the {field} of row {position + 1} of 3, "
                f"whose value is {value!r}."
            )
            require(not missed, reason)

    return unit_test(f"damage in {', '.join(methods)}", check, "integrity")


def accepts_results(solution: Solution) -> None:
    solution.module("integrity")
    rows = list(product((b"apple", b"fig"), VALUES))
    checksums = [0, *(checksum_of(*row) for row in rows)]
    results = [(key, value, checksum) for key, value in rows for checksum in checksums]
    for (key, value, checksum), got in zip(
        results, solution.beside(accepted)(results), strict=True
    ):
        reason = f"accepts_result is wrong for the key {key!r}, the value {value!r} and the checksum {checksum}."
        expect(got, checksum == checksum_of(key, value), reason)


END_TO_END = (
    unit_test("results and their checksums", accepts_results, "integrity"),
    notices_damage("on_request", "on_commit", "read_row", "rows_of"),
)
SPREADING = (notices_damage("propose", "apply", "start_merge"),)
SCRUBBING = (notices_damage("find_damage"),)
