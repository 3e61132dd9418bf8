"""Runs this benchmark."""

from benchmarks.live.main import main

if __name__ == "__main__":
    main()
