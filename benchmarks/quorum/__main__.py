"""Runs this benchmark."""

from benchmarks.quorum.main import main

if __name__ == "__main__":
    raise SystemExit(main())
