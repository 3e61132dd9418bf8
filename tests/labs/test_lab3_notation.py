"""Slurm's notation in the options of ``distlab jobs submit``."""

import contextlib
from random import Random

import pytest

from distlab.batch.notation import parse_array, parse_memory, parse_time

VALID = {
    parse_array: {"3": ((3,), 0), "5,1-2,2": ((1, 2, 5), 0), "0-9:4%2": ((0, 4, 8), 2)},
    parse_memory: {"500": 500, "1.5g": 1536, "2GB": 2048, "1K": 1},
    parse_time: {"2": 120, "30s": 30, "1:30": 90, "1:00:05": 3605, "1-2": 93_600, "1-0:1": 86_460},
}
INVALID = {
    parse_array: ["", "5-1", "1-5:0", "1-5%", "0-999999999", "1-6000,7000-13000", "²"],
    parse_memory: ["", "-1", "5B", "1e9", "nan"],
    parse_time: ["", "-1", "1:2:3:4", "9" * 5000],
}


@pytest.mark.parametrize("parse", VALID)
def test_valid_text_is_parsed_and_other_text_gets_advice(parse):
    assert {text: parse(text) for text in VALID[parse]} == VALID[parse]
    for text in INVALID[parse]:
        with pytest.raises(ValueError, match=r"^write |at most"):
            parse(text)
    random = Random(1)
    for _ in range(2000):
        with contextlib.suppress(ValueError):  # any other exception fails the test
            parse("".join(random.choices("0019-:,%.Gs ", k=random.randrange(8))))
