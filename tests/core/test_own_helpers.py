"""A student's code finds its own names in a module that ours has replaced, and no other code does."""

import importlib
import textwrap

import msgspec
import pytest

from distlab.core.overlay import overlay

PACKAGE = "labs.lab99_helpers"

OURS = """
class Timeout: ...
class Server:
    def role(self): return "our role"
def step_down(server): return "our step"
def majority(server): return "our majority"
def peek(server): return server.describe()
"""

THEIRS = """
import msgspec
print("imported")
LIMIT = 3
class Timeout: ...
TIMERS = (Timeout,)
class Vote(msgspec.Struct):
    term: int
class Server:
    def role(self): raise NotImplementedError("99A")
    def describe(self): return f"<{self.role()}>"
    @property
    def size(self): return LIMIT
def step_down(server): raise NotImplementedError("99A")
def majority(votes, total): return 2 * votes > total
def dprint(text): return _framed(text)
def _framed(text): return f"[{text}]"
def resign(): return Timeout, step_down(None), majority(2, 3)
"""


@pytest.fixture
def load(tmp_path):
    """Import the student's ``replication.py`` with our ``election.py`` and our provided ``protocol.py``."""

    def load(replication, theirs=THEIRS, ours=OURS, first="replication"):
        own = tmp_path / "labs/lab99_helpers"
        files = {
            own / "replication.py": textwrap.dedent(replication),
            own / "election.py": theirs,
            own / "protocol.py": "PORT = 2\nRETRIES = 5",
            tmp_path / "given/protocol.py": "PORT = 1",
            tmp_path / "reference/election.py": ours,
        }
        for file, text in files.items():
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(text.encode())
        pins = {"election": tmp_path / "reference/election.py"}
        overlay(PACKAGE, [tmp_path / "given", own], pins)
        importlib.import_module(f"{PACKAGE}.{first}")
        return importlib.import_module(f"{PACKAGE}.replication")

    yield load
    overlay(PACKAGE, [])


@pytest.mark.parametrize(
    ("source", "found"),
    [
        ("from . import election\nfound = election.dprint('x')", "[x]"),
        (f"from {PACKAGE}.election import LIMIT as found", 3),
        ("from .election import _framed\nfound = _framed('x')", "[x]"),
        ("from .election import *\nfound = LIMIT, step_down(0)", (3, "our step")),
        ("from .protocol import PORT, RETRIES\nfound = PORT, RETRIES", (1, 5)),
        ("from .election import Server\nfound = Server().size", 3),
        (
            "from .election import Server\nclass S(Server): ...\nfound = S().describe()",
            "<our role>",
        ),
    ],
)
def test_a_missing_name_comes_from_the_students_file(load, source, found, capsys):
    assert load(source).found == found
    assert capsys.readouterr().out == ""


def test_a_helper_uses_our_versions_of_the_skeletons_names(load):
    module = load("from .election import TIMERS, Timeout, resign")
    assert module.Timeout in module.TIMERS
    assert module.resign() == (module.Timeout, "our step", True)


def test_a_helper_is_found_while_our_module_is_being_imported(load):
    ours = f"from . import replication\n{OURS}"
    module = load("from .election import resign", ours=ours, first="election")
    assert module.resign()[1] == "our step"


def test_an_annotation_may_name_the_students_class(load):
    module = load("""
        from __future__ import annotations
        import msgspec
        from . import election
        class Ballot(msgspec.Struct):
            vote: election.Vote
    """)
    vote = msgspec.convert({"vote": {"term": 4}}, module.Ballot).vote
    assert vote.term == 4
    assert importlib.import_module(type(vote).__module__).Vote is type(vote)


def test_a_file_from_windows_has_helpers_too(load):
    theirs = "\ufeff" + THEIRS.replace("\n", "\r\n")
    assert load("from .election import LIMIT", theirs).LIMIT == 3


def test_other_code_never_gets_the_students_names(load):
    election = load(
        "from . import election\nelection.dprint(election.Server().describe())"
    ).election
    assert not hasattr(election, "dprint")
    with pytest.raises(AttributeError, match="describe"):
        election.peek(election.Server())


def test_an_error_in_the_replaced_file_matters_only_if_its_helper_is_needed(load):
    module = load(
        """
        from . import election
        from .election import *
        def get(name): return getattr(election, name)
        """,
        theirs="def dprint(:",
    )
    assert module.step_down(None) == "our step"
    with pytest.raises(AttributeError, match="has no attribute 'typo'"):
        module.get("typo")
    with pytest.raises(SyntaxError):
        module.get("dprint")
