"""Runs this benchmark."""

from benchmarks.coordination.main import main

if __name__ == "__main__":
    raise SystemExit(main())
