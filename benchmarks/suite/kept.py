"""Starts a lab's kept cluster as its user would."""

from __future__ import annotations

import os
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

DISTLAB = (sys.executable, "-m", "distlab")
ROOT = Path(__file__).resolve().parents[2]


@contextmanager
def kept_cluster(folder: Path, lab: str, settings: str) -> Iterator[None]:
    """Run the reference in ``folder``, which becomes the project of this process and its children."""
    for name in ("labs", "grading"):
        (folder / name).symlink_to(ROOT / name)
    os.environ["DISTLAB_ROOT"] = str(folder)
    (folder / "cluster.toml").write_text(settings)
    command = [*DISTLAB, "live", f"--lab={lab}", "--solution=reference", "--config=cluster.toml"]
    with subprocess.Popen(command, cwd=folder) as cluster:
        try:
            while not (folder / ".distlab/live" / lab / "door").exists():
                if cluster.poll() is not None:
                    raise RuntimeError("the cluster did not start")
                time.sleep(0.1)
            yield
        finally:
            cluster.terminate()
