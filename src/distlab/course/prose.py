"""Converts text that was written for a terminal, such as a bug's story, to HTML."""

import re
from html import escape


def prose_as_html(text: str) -> str:
    """Escape the text, and show as code whatever it has in single or double backticks."""
    return re.sub(r"(``?)([^`]+)\1", r"<code>\2</code>", escape(text))


def as_text(text: str) -> str:
    """Escape a user's text, so that neither Markdown nor HTML interprets it."""
    return re.sub(r"[][\\`*_{}<>&|#~$=@]|(?<=:)/", lambda found: f"&#{ord(found[0])};", text)
