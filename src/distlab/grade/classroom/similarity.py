"""Names submissions that are much like one of our solutions, or like another student's. It decides no point.

Theory. A program is the set of its k-grams of tokens, with all names, numbers and strings made alike (Schleimer,
Wilkerson and Aiken, "Winnowing", 2003, without the sampling). So renaming, comments, layout and the order of functions
change little. The k-grams of the skeleton are left out. A part is compared only if enough remains: short right answers
are all alike.

Why no library: compare50 is under the GPL and pins old packages; copydetect brings NumPy and Matplotlib.
"""

from __future__ import annotations

import contextlib
import io
import keyword
import re
import tokenize
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import groupby

from msgspec.structs import replace

from distlab.core.overlay import is_there, text_of
from distlab.grade.classroom.submissions import Submission
from distlab.grade.publish.skeleton import skeleton_of
from distlab.grade.solution import solutions_folder

K = 16
"""Tokens of a k-gram: about two lines."""
LEAST = 100
"""Fewest k-grams of a part that is compared."""
ALIKE = 0.7
"""Share of common k-grams, in the smaller of two programs, from which on they are named."""
SHORT, ALIKE_IF_SHORT = 400, 0.9
"""The share for programs with fewer k-grams than this: honest work on part 0D has 71 % of the reference."""
LONGEST = 200_000
"""Bytes of a module that are read: six times our longest."""

MUCH_LIKE = "much like"
"""First words of a remark."""

_NO_CODE = re.compile(r"NL|NEWLINE|COMMENT|INDENT|DEDENT|.*STRING.*|ENDMARKER")
_PLACEHOLDERS = {tokenize.NAME: "name", tokenize.NUMBER: "0"}
_LEFT_OUT = {kind for kind, name in tokenize.tok_name.items() if _NO_CODE.fullmatch(name)}


def with_copies_named(
    found: Sequence[Submission], parts: Mapping[str, set[str]]
) -> list[Submission]:
    """The submissions, with a remark for each program that they are much like. ``parts``: name -> its files."""
    alike: list[dict[str, list[str]]] = [defaultdict(list) for _ in found]
    for part, files in parts.items():
        for number, whose, share in _copies(found, files):
            alike[number][whose].append(f"{part} {share:.0%}")
    return [
        replace(
            one,
            remarks=(*one.remarks, *(f"{MUCH_LIKE} {w}: {', '.join(s)}" for w, s in of.items())),
        )
        for one, of in zip(found, alike, strict=True)
    ]


def _copies(found: Sequence[Submission], files: set[str]) -> Iterator[tuple[int, str, float]]:
    """(number of a submission, whose program it is most like, share), for one part; ours come first."""
    places = [(solutions_folder(lab), name) for lab, name in (path.split("/") for path in files)]
    given = grams(skeleton_of(lab / "reference" / name) for lab, name in places)
    ours = [
        grams(text_of(file) for lab, name in places if is_there(file := lab / layer / name))
        for layer in ("reference", "alternative")
    ]
    theirs = [
        grams(one.files.get(path, b"")[:LONGEST].decode("utf-8-sig", "replace") for path in files)
        if one.files
        else set()
        for one in found
    ]
    programs = [program - given for program in (*theirs, *ours)]
    bits = _as_bits(programs)

    def share(one: int, other: int) -> float:
        """Their share in common; 0 unless they are alike."""
        size = min(len(programs[one]), len(programs[other]))
        common = (bits[one] & bits[other]).bit_count() / size if size >= LEAST else 0
        return common if common >= (ALIKE_IF_SHORT if size < SHORT else ALIKE) else 0

    compared = [(n, one) for n, one in enumerate(found) if len(programs[n]) >= LEAST]
    for number, one in compared:
        most, whose = (
            max(share(number, -1), share(number, -2)),
            "the solution that is packed in releases",
        )
        if not most:
            others = (
                (share(number, n), f"the work of {other.name}")
                for n, other in compared
                if n != number and not (one.group and one.group == other.group)
            )
            most, whose = max(others, default=(0, ""))
        if most:
            yield number, whose, most


def grams(sources: Iterable[str]) -> set[int]:
    """Hashes of the k-grams of these modules; none reaches into the next function."""
    found: set[int] = set()
    pieces = (piece for source in sources for _, piece in groupby(_tokens(source), "def".__eq__))
    for tokens in map(list, pieces):
        found.update(map(hash, zip(*(tokens[n:] for n in range(K)), strict=False)))
    return found


def _tokens(source: str) -> Iterator[str]:
    """Keywords and operators as they are, up to the first error. No commas and parentheses: formatters add them."""
    with contextlib.suppress(tokenize.TokenError, SyntaxError, ValueError):
        for kind, text, *_ in tokenize.generate_tokens(io.StringIO(source, None).readline):
            if kind not in _LEFT_OUT and text not in (",", "(", ")"):
                yield text if keyword.iskeyword(text) else _PLACEHOLDERS.get(kind, text)


def _as_bits(programs: Sequence[set[int]]) -> list[int]:
    """Each program as a bit set of the k-grams that several have: all pairs are compared."""
    counts = Counter(gram for program in programs for gram in program)
    places = {gram: n for n, gram in enumerate(g for g, count in counts.items() if count > 1)}
    found = []
    for program in programs:
        bits = bytearray(len(places) // 8 + 1)
        for place in (places[gram] for gram in program if gram in places):
            bits[place // 8] |= 1 << place % 8
        found.append(int.from_bytes(bits))
    return found
