"""Counts the words in files with users' jobs on lab 1, on mrjob's local runner and on Dask."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import time
from collections import Counter
from functools import partial
from pathlib import Path
from random import Random

from benchmarks.suite.recorder import Recorder

ROOT = Path(__file__).resolve().parents[2]
JOBS = ROOT / "benchmarks/mapreduce/jobs"
OURS = ("-m", "distlab", "live", "--lab=1", "--solution=reference", "--input=in", "--out=out")
LOCAL = ("-r", "local", "--no-conf", "--no-bootstrap-mrjob", "-o", "out", "in")
FILES = 4


def write_words(folder: Path, count: int) -> list[str]:
    """Write equal files with a Zipf distribution of 20,000 words, and return the sorted lines of the answer."""
    ranks = range(1, 20_001)
    words = Random(1).choices([f"word{n}" for n in ranks], [1 / n for n in ranks], k=count // FILES)
    text = "".join(" ".join(words[at : at + 10]) + "\n" for at in range(0, len(words), 10))
    folder.mkdir(exist_ok=True)
    for number in range(FILES):
        (folder / f"{number}.txt").write_text(text)
    return sorted(f"{word}\t{FILES * n}" for word, n in Counter(words).items())


def _measure(folder: Path, count: int, expected: list[str], *words: str) -> dict[str, float]:
    began = time.perf_counter()
    environment = os.environ | {"DISTLAB_ROOT": str(ROOT)}
    subprocess.run([sys.executable, *words], cwd=folder, env=environment, check=True)
    seconds = time.perf_counter() - began
    texts = [file.read_text().replace('"', "") for file in folder.glob("out/part-*")]
    shutil.rmtree(folder / "out")
    if sorted(line for text in texts for line in text.splitlines()) != expected:
        raise RuntimeError("the output is wrong")
    return {"rate": count / seconds}


def mapreduce_job(recorder: Recorder) -> None:
    recorder.table("rate", "Word count, from files to a file", "words/s")
    for kind, peer, full_size, command in (
        ("mrjob", "mrjob", 2_000_000, (str(JOBS / "mrjob_words.py"), *LOCAL)),
        ("plain", "Dask", 12_000_000, ("-m", "benchmarks.mapreduce.jobs.dask_words")),
    ):
        count = recorder.size(full_size, 4_000)
        measure = partial(
            _measure, recorder.folder, count, write_words(recorder.folder / "in", count)
        )
        missing = recorder.packages(peer.lower())
        ours = partial(measure, *OURS, f"--job={JOBS / kind}_words.py")
        systems = {
            "distlab": missing if missing and kind == "mrjob" else ours,
            peer: missing or partial(measure, *command),
        }
        recorder.compare(f"{kind}, {count:,} words", ("rate",), systems)
