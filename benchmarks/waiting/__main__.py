"""Runs this benchmark."""

from benchmarks.waiting.main import main

if __name__ == "__main__":
    main()
