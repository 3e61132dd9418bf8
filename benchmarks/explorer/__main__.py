"""Runs this benchmark."""

from benchmarks.explorer.main import main

if __name__ == "__main__":
    main()
