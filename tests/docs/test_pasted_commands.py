"""The commands in pages and messages mean the same in an interactive zsh, the default shell of macOS, as in bash."""

import ast
import re
from pathlib import Path

import pytest

ROOT = Path(__file__).parents[2]
FENCE = re.compile(r"^ *```(\w*)([^\n]*)\n(.*?)^ *```", re.MULTILINE | re.DOTALL)
COMMAND = re.compile(
    r"\s*(?:\$ )?(?:make|distlab|\.venv/bin/\w+|git|pip|python3?|pytest|sudo|docker|curl|echo|kcat|redis-cli) "
)
QUOTED = re.compile(r"'[^']*'|\"[^\"]*\"")
TRAPS = {
    "zsh passes a comment on as arguments": r"(?:^|\s)#",
    "zsh does not split a variable into words": r"(?:^|[|;] *|\bdo )\$\w+ ",
    "zsh refuses a pattern that matches no file": r"\w\[\w+\]|\w\?\w",
}


def traps_in(line):
    bare = QUOTED.sub("''", line.strip().removeprefix("$ "))
    return [reason for reason, pattern in TRAPS.items() if re.search(pattern, bare)]


def commands_in(text):
    for language, attributes, block in FENCE.findall(text):
        is_file = block.startswith("#!") or re.search(r'title="\S+\.\w+"', attributes)
        for line in () if is_file else block.splitlines():
            is_typed = line.lstrip().startswith("$ ") or language in ("sh", "bash")
            if is_typed or (language in ("", "text") and COMMAND.match(line)):
                yield line
    yield from filter(COMMAND.match, re.findall(r"`([^`\n]+)`", FENCE.sub("", text)))


@pytest.mark.parametrize(
    "page",
    [
        "```sh\nmake demo  # try it\n```",
        "```sh\n# Terminal 1\nmake demo\n```",
        "```console\n$ make demo # try it\n```",
        "```text\ngit pull  # first\n```",
        "```sh\necho a | $kcat -t orders\n```",
        "Run `pip install distlab[docs]`.",
        "```sh\ncurl localhost/search?q=cats\n```",
    ],
)
def test_each_trap_is_found(page):
    assert any(map(traps_in, commands_in(page)))


def test_the_pages_have_no_trap():
    pages = [*ROOT.glob("*.md")]
    for folder in ("docs", "exams", "labs", "solutions"):
        pages += (ROOT / folder).rglob("*.md")
    commands = [(page.name, line) for page in pages for line in commands_in(page.read_text())]
    assert len(commands) > 500
    assert not [(*command, traps_in(command[1])) for command in commands if traps_in(command[1])]


def test_the_printed_advice_has_no_comment():
    found = []
    for file in (*ROOT.glob("src/**/*.py"), *ROOT.glob("grading/**/*.py")):
        source = file.read_text()
        if not re.search(r"(?:make|distlab|git|pip) [a-z-]+ .*#", source):
            continue
        for node in ast.walk(ast.parse(source)):
            text = node.value if isinstance(node, ast.Constant) else None
            text = text.decode("latin-1") if isinstance(text, bytes) else text
            lines = text.splitlines() if isinstance(text, str) else ()
            found += [(file.name, line) for line in filter(COMMAND.match, lines) if " # " in line]
    assert not found
