"""Serves the site while it is built. Until the first build ends, each requested page is built on its own.

``mkdocs serve`` answers no request during a build. This module uses the same server, but renders each build in a spare
directory and then switches to it.
"""

import contextlib
import logging
import threading
import time
from collections.abc import Iterable
from pathlib import Path
from urllib.parse import urlsplit
from wsgiref.types import StartResponse, WSGIEnvironment

import click
from mkdocs.commands.build import build
from mkdocs.config import load_config
from mkdocs.livereload import LiveReloadServer

from tools.site_pages import PENDING, Pages, SiteError, file_versions
from tools.site_previews import Previews

POLL_SECONDS = 0.5
MUSEUM = ("museum/", "kill-matrix.md")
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
        self._previews = Previews(pages.source, scratch)
        self._server = LiveReloadServer(lambda: None, host, port, str(self._previews.site), mount)
        self._server.set_app(self._reply)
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
        try:
            while not self._server.serve_thread.is_alive():
                serving.join(0.01)
                if not serving.is_alive():
                    raise SiteError(f"cannot serve at {self._server.url}: try another port")
            click.echo(f"Ready at {self._server.url} (at first, each page takes a few seconds)")
            click.echo("[1/2] Building the pages and their search ...")
            self._pages.write(only=lambda page: not any(each in page for each in MUSEUM))
            self._render()
            self._previews.close()
            click.echo("[2/2] Building the bug museum ...")
            self._pages.write(with_own_work=True)
            self._render()
            click.echo("All pages are ready.")
            self._is_complete = True
            while True:
                time.sleep(POLL_SECONDS)
                self._follow_edits()
        finally:
            self._previews.close()
            self._server.shutdown()
            self._config.plugins.on_shutdown()

    def _reply(self, request: WSGIEnvironment, start: StartResponse) -> Iterable[bytes]:
        self._previews.provide(request["PATH_INFO"].removeprefix(self._server.mount_path))
        return self._server.serve_request(request, start)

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
