"""Runs this benchmark."""

from benchmarks.real_systems.main import examine

if __name__ == "__main__":
    examine()
