"""The sizes of the sweeps that are too long for the gate. The nightly run repeats their files with the large sizes."""

import os


def size(small, large):
    return large if os.environ.get("DISTLAB_LARGE_TESTS") else small
