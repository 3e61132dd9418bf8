"""Runs this benchmark."""

from benchmarks.scheduler.main import main

if __name__ == "__main__":
    main()
