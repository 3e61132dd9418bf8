"""Runs this benchmark."""

from benchmarks.mapreduce.main import main

if __name__ == "__main__":
    raise SystemExit(main())
