"""Makes a lab's playground importable. Its nodes extend the classes of the solution that is loaded."""

import labs  # noqa: F401  # load_lab would otherwise make an empty package, from which tests/labs cannot import
from distlab.grade.solution import Solution, load_lab, load_whole


def load_reference(lab: str) -> Solution:
    return load_whole(load_lab(lab), "reference")[0]
