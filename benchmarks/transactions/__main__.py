"""Runs this benchmark."""

from benchmarks.transactions.main import main

if __name__ == "__main__":
    raise SystemExit(main())
