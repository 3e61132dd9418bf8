"""Runs this benchmark."""

from benchmarks.simulator.main import main

if __name__ == "__main__":
    main()
