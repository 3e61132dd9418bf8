"""Builds the page that a reader requests while the rest of the site is still being built.

Each page gets a process, because drawing a lab's runs replaces loaded modules, which the main build does too.
"""

import os
import shutil
import subprocess
import sys
import threading
from pathlib import Path
from typing import Any

from mkdocs.commands.build import build
from mkdocs.config import load_config
from mkdocs.structure.files import Files

from tools.site_pages import Pages

_START = f"""
import pathlib, sys
from distlab.project_packages import reserve
sys.path.append({str(Path(__file__).parents[1])!r})
reserve("tools")
from tools.site_previews import build_page
build_page(*map(pathlib.Path, sys.argv[1:]))
"""
"""With ``python -m``, a student's ``random.py`` in the project would hide Python's."""


class Previews:
    """The directory ``site``, which collects the requested pages of ``source``."""

    def __init__(self, source: Path, scratch: Path) -> None:
        self.site = scratch / "previews"
        self._source = source
        self._scratch = scratch
        self._unbuilt = {file.relative_to(source).as_posix() for file in source.rglob("*.md")}
        self._one_at_a_time = threading.Lock()
        self._starting = threading.Lock()
        self._process: subprocess.Popen[bytes] | None = None

    def provide(self, address: str) -> None:
        """Build the page at an address such as ``labs/lab1.html``. The main build reports any error."""
        is_directory = not address or address.endswith("/")
        page = f"{address}index.md" if is_directory else f"{address.removesuffix('.html')}.md"
        if page not in self._unbuilt:
            return
        built = self._scratch / "preview"
        command = [sys.executable, "-P", "-c", _START, str(self._source), page, str(built)]
        with self._one_at_a_time:
            with self._starting:
                if page not in self._unbuilt:
                    return
                quiet = subprocess.DEVNULL
                self._process = subprocess.Popen(command, stdout=quiet, stderr=quiet)
            if self._process.wait() == 0:
                # Renaming is atomic, so no request reads half of a shared style sheet.
                shutil.copytree(
                    built / "site", self.site, copy_function=os.replace, dirs_exist_ok=True
                )
            self._unbuilt.discard(page)

    def close(self) -> None:
        with self._starting:
            self._unbuilt.clear()
            if self._process:
                self._process.kill()
        with self._one_at_a_time:
            self._process = None


def build_page(source: Path, page: Path, folder: Path) -> None:
    """Write one page, with the navigation and the static files, to ``folder/site``."""

    def skip_other_pages(environment: Any, files: Files, **_: object) -> Any:
        # MkDocs has read their titles by now, and a dirty build renders only modified pages.
        for file in files.documentation_pages():
            if Path(file.src_uri) != page:
                file.is_modified = lambda: False  # type: ignore[method-assign]
        return environment

    shutil.rmtree(folder, ignore_errors=True)
    Pages(source, folder / "pages").write(only=lambda each: Path(each) == page)
    config = load_config(
        docs_dir=str(folder / "pages"), site_dir=str(folder / "site"), strict=False
    )
    config.plugins.events["env"].append(skip_other_pages)
    config.plugins.on_startup(command="build", dirty=False)
    build(config, dirty=True)
