"""Runs this benchmark."""

from benchmarks.checkers.main import main

if __name__ == "__main__":
    main()
