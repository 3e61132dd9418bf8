"""An update never removes a name that the student's code uses."""

import codecs

import pytest

from distlab.course.publish.backups import UPDATES
from distlab.course.publish.merge import Conflict, merged
from distlab.course.updates.delivery import deliver

STUB = 'raise NotImplementedError("0A: work")'
LAB = "labs/lab0_rpc"


def skeleton(header):
    return (
        f'"""A lab."""\nfrom __future__ import annotations\n{header}\n\n\ndef work():\n    {STUB}\n'
    )


def merge(old, new, body, save=str.encode):
    work = save(skeleton(old).replace(STUB, body))
    return merged("a.py", skeleton(old).encode(), work, skeleton(new).encode())


@pytest.mark.parametrize(
    ("old", "new", "use"),
    [
        ("from math import e, pi", "from math import e", "pi"),
        ("from math import (\n    e,\n    pi,\n)", "from math import (\n    e,\n)", "f'{pi}'"),
        ("from math import pi as half", "from math import pi", "[half for _ in 'a']"),
        ("import os, math as m", "import os", "m.pi"),
        ("import os.path", "", "os.sep"),
        ("from math import *", "", "pi"),
        ("from math import pow", "", "isinstance(pow(1, 1), float)"),
        ("import math", "TYPE_CHECKING = False\nif TYPE_CHECKING:\n    import math", "math.pi"),
    ],
)
def test_an_import_that_is_in_use_is_restored(old, new, use):
    module = {}
    exec(merge(old, f"{new}\nADDED = 1", f"return {use}"), module)
    assert module["work"]()
    assert module["ADDED"]


@pytest.mark.parametrize(
    "body", ["xml.dom.Node", "class A:\n        x: xml.dom.Node", "class A:\n        x: 'xml.dom'"]
)
def test_submodules_and_annotations_count_as_uses(body):
    new = "" if "class" in body else "import xml.sax"
    assert b"import xml.dom\n" in merge("import xml.dom", new, body)


def test_a_restored_import_has_the_files_line_endings():
    def on_windows(text):
        return codecs.BOM_UTF8 + text.replace("\n", "\r\n").encode()

    case = ("import os, math", "import os", "return math.pi")
    assert merge(*case, on_windows) == on_windows(merge(*case).decode())


@pytest.mark.parametrize(
    "old",
    ["x = 1", "x, y = 1, 2", "def x():\n    pass", "class x:\n    pass", "if 0:\n    import x"],
)
def test_any_other_definition_is_removed_only_if_it_is_unused(old):
    with pytest.raises(Conflict, match="remove x, which your code uses"):
        merge(old, "", "return x")
    assert old.encode() not in merge(old, "", "x = 3\n    return x")


@pytest.mark.parametrize("own", [b"X = 1\n", b"from mine import X\n", b"class X: ...\n"])
@pytest.mark.parametrize("added", [b"from given import X\n", b"class X: ...\n"])
def test_a_new_name_does_not_replace_the_students_own(own, added):
    old = b"import os\nimport re\n"
    with pytest.raises(Conflict, match="your definition of X"):
        merged("a.py", old, own + old, old + added)


def tree(modules):
    return {f"{LAB}/{name}.py": text.encode() for name, text in modules.items()}


def updated(folder, old, work, new):
    """Return the lab's modules after the update. All are given by name."""
    deliver(tree(old), folder)
    deliver(tree(old), folder / UPDATES)
    for path, text in tree(work).items():
        (folder / path).write_bytes(text)
    deliver(tree(new), folder)
    return {file.stem: file.read_text() for file in (folder / LAB).glob("*.py")}


@pytest.mark.parametrize("edit", ["", "MINE = 1\n"], ids=["unedited", "edited"])
@pytest.mark.parametrize(
    "user",
    [
        "from labs.lab0_rpc.a import X",
        "\ufefffrom .a import X as Y\r\n",
        "from . import a as b\nb.X.real",
        "import labs.lab0_rpc.a\nlabs.lab0_rpc.a.X",
        "from .a import *\nX",
        "def f():\n    from .a import X",
        "from .a import X\ndef unfinished(",
    ],
)
def test_a_name_that_only_another_file_uses_stays(tmp_path, user, edit):
    old = "X = 1\nY = 2\n"
    result = updated(tmp_path, {"a": old}, {"a": old + edit, "mine": user}, {"a": "Y = 2\n"})
    assert result["a"] == old + edit


def test_an_import_that_only_another_file_uses_is_restored(tmp_path):
    result = updated(
        tmp_path, {"a": "import os\n"}, {"mine": "from .a import os"}, {"a": "Y = 2\n"}
    )
    assert result["a"] == "import os\nY = 2\n"


@pytest.mark.parametrize(
    "member", ["size: int", "def size(self): ...", "def __init__(self): self.size = 0"]
)
@pytest.mark.parametrize(
    ("user", "stays"),
    [
        ("class B(A):\n    def f(self): self.size += 1", True),
        ("class Mixin:\n    def f(self): self.size\nclass B(Mixin, A): ...", True),
        ("class B(A):\n    def f(self): self.size\nclass Unrelated:\n    size = 1", True),
        ("def f(a): a.size", True),
        ("A(size=1)", True),
        ("class B(A):\n    size = 1\n    def f(self): self.size", False),
    ],
)
def test_a_member_stays_if_it_is_needed(tmp_path, member, user, stays):
    new = "class A:\n    other = 1\n"
    old = f"{new}    {member}\n"
    result = updated(tmp_path, {"a": old}, {"mine": f"from .a import A\n{user}"}, {"a": new})
    assert result["a"] == (old if stays else new)


def test_a_kept_file_keeps_its_neighbors_working_until_it_is_no_longer_needed(tmp_path):
    old = {"a": "from . import gone\nX = 1\n", "b": "from .a import X\n", "gone": "Z = 1\n"}
    new = {"a": "Y = 1\n", "b": "from .a import Y\n"}
    work = {"mine": "from .a import X\n"}
    assert updated(tmp_path, old, work, new) == old | work
    (tmp_path / LAB / "mine.py").unlink()
    deliver(tree(new), tmp_path)
    assert (tmp_path / LAB / "a.py").read_text() == new["a"]


def test_a_name_with_an_alias_may_be_renamed(tmp_path):
    new = {"switch": "def apply_damage(): ...\n"}
    work = {"mine": "from .switch import harmed\n"}
    assert updated(tmp_path, {"switch": "def harmed(): ...\n"}, work, new) == new | work
