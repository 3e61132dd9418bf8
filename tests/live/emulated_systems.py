"""Makes this process behave as it would on another system."""

import os


def emulate_windows_drive(monkeypatch, drive, home):
    """As under WSL's /mnt/c, every directory below ``drive`` has the mode 777."""
    mkdir, chmod = os.mkdir, os.chmod

    def change(path, mode, **options):
        is_on_drive = os.path.realpath(path).startswith(f"{drive}/")
        chmod(path, 0o777 if is_on_drive else mode, **options)

    def create(path, mode=0o777):
        mkdir(path, mode)
        change(path, mode & 0o755)

    drive.mkdir(exist_ok=True)
    monkeypatch.setenv("XDG_STATE_HOME", str(home))
    monkeypatch.setattr(os, "mkdir", create)
    monkeypatch.setattr(os, "chmod", change)
