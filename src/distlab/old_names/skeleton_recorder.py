"""A command of release 0.2.0 that has nothing left to do. Only :mod:`distlab.old_names` refers to this module."""

import sys

if __name__ == "__main__":
    sys.stdout.write("Nothing to record: distlab does not use skeleton_results.jsonl.\n")
