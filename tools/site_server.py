"""Serves the site while it is built in stages, starting with the pages that a student reads first.

``mkdocs serve`` answers no request during a build. This module uses the same server, but renders each build in a spare
directory and then switches to it.
"""

import contextlib
import logging
import threading
import time
from collections.abc import Callable
from pathlib import Path
from urllib.parse import urlsplit

import click
from mkdocs.commands.build import build
from mkdocs.config import load_config
from mkdocs.livereload import LiveReloadServer

from tools.site_pages import PENDING, Pages, SiteError, file_versions

POLL_SECONDS = 0.5
FIRST = ("index.md", "start.md", "tutorial.md", "labs/index.md", "labs/lab0.md")
MUSEUM = ("museum/", "kill-matrix.md")
SLOW = (*MUSEUM, "benchmarks/", "-warmup.md", "reference/")
PREVIEWS: dict[str, Callable[[str], bool]] = {
    "the tutorial and lab 0": lambda page: page in FIRST,
    "the other handouts and the lectures": lambda page: not any(each in page for each in SLOW),
    "the reference and the warm-ups": lambda page: not any(each in page for each in MUSEUM),
}
"""The stages before the complete site: what each adds, and a test for the pages that it contains."""
WAITING = (
    '<!doctype html><meta http-equiv="refresh" content="2"><title>Not built yet</title>'
    '<meta name="color-scheme" content="light dark"><meta name="viewport" content="width=device-width">'
    f'<p style="font: 1.2em system-ui; margin: 2em">{PENDING}</p>'
)
"""The reply for a missing file until the site is complete."""


class SiteServer:
    """Serves ``pages`` at ``address``, and keeps its builds in the directory ``scratch``."""

    def __init__(self, pages: Pages, scratch: Path, address: str) -> None:
        logging.getLogger("mkdocs").setLevel(logging.ERROR)  # a preview lacks many link targets
        self._pages = pages
        pages.report = lambda step: click.echo(f"      {step}")
        self._is_complete = False
        self._config = load_config(dev_addr=address, site_dir=str(scratch / "a"))
        host, port = self._config.dev_addr
        mount = urlsplit(self._config.site_url or "/").path
        self._server = LiveReloadServer(lambda: None, host, port, str(scratch / "a"), mount)
        self._server.error_handler = self._error_page
        self._server.serve_thread.daemon = True  # a second Ctrl-C may interrupt the shutdown
        self._spare = str(scratch / "b")
        self._stamp = scratch / "stamp"
        """Touching this file reloads the open pages."""
        self._stamp.touch()
        self._server.watch(str(self._stamp))
        self._rendered: object = None
        """The inputs of the last build."""

    def run(self) -> None:
        """Serve until interrupted. Raises :class:`SiteError` if a stage fails."""
        self._config.plugins.on_startup(command="serve", dirty=False)
        serving = threading.Thread(target=self._server.serve, daemon=True)
        serving.start()
        stages = [*PREVIEWS.items(), ("the bug museum", None)]
        try:
            for number, (name, only) in enumerate(stages, start=1):
                click.echo(f"[{number}/{len(stages)}] Building {name} ...")
                self._pages.write(with_own_work=True, only=only)
                self._render()
                if not serving.is_alive():
                    raise SiteError(f"cannot serve at {self._server.url}: try another port")
                click.echo(f"Ready at {self._server.url}" if only else "All pages are ready.")
            self._is_complete = True
            while True:
                time.sleep(POLL_SECONDS)
                self._follow_edits()
        finally:
            self._server.shutdown()
            self._config.plugins.on_shutdown()

    def _follow_edits(self) -> None:
        try:
            self._pages.refresh()
            if self._inputs() != self._rendered:
                self._render()
        except Exception as error:  # plugins raise anything; the last build stays available
            click.echo(f"Error: {error}", err=True)

    def _inputs(self) -> object:
        # The generated pages are not listed, because the museum has thousands of files.
        watched = (self._config.config_file_path, *self._config.watch)
        return self._pages.changes, [file_versions(Path(each)) for each in watched]

    def _render(self) -> None:
        self._rendered = self._inputs()
        url = self._server.url
        build(load_config(site_dir=self._spare, site_url=url, strict=False), serve_url=url)
        self._server.root, self._spare = self._spare, self._server.root
        self._stamp.touch()

    def _error_page(self, status: int) -> bytes | None:
        if not self._is_complete:
            return WAITING.encode()
        with contextlib.suppress(OSError):
            return Path(self._server.root, f"{status}.html").read_bytes()
        return None
