"""A student who uses the alias of a renamed member for a member of their own keeps it, and gets a complete report."""

import ast
import dataclasses
import shutil
from enum import Enum

import pytest
from msgspec import Struct
from msgspec.structs import replace

from distlab.check import broken
from distlab.core import Node
from distlab.grade.runs.perform import perform
from distlab.grade.solution import load_lab, load_solution, root
from distlab.grader.failures.counterexample import trace_file
from distlab.grader.failures.explain import Explainer, Found
from distlab.grader.reports.result import Break
from distlab.grader.sandbox.copies import in_copy
from distlab.old_names import full_name
from distlab.old_names.lab_tables import RENAMED
from distlab.old_names.labs import alias_overrides
from distlab.old_names.tables import MEMBERS
from distlab.trace.files import read
from distlab.trace.story import story_of
from tests.sizes import size

LABS = sorted({module.partition(".")[0] for module in RENAMED})
OWN = -7
each_kind = pytest.mark.parametrize("kind", ["field", "method"])


def old_members(cls):
    """Return the old names of the members of a class and its bases."""
    return sorted(
        {
            path.rpartition(".")[2]
            for base in cls.__mro__
            for path in RENAMED.get(base.__module__.removeprefix("labs."), ())
            if path.startswith(f"{base.__name__}.")
        }
    )


def declare(definition, cls, kind):
    """Add every old name of the class to its definition."""
    names = old_members(cls)
    if kind == "method":
        source = "\n".join(f"def {name}(self): return {OWN}" for name in names)
    elif issubclass(cls, Struct) or dataclasses.is_dataclass(cls):
        source = "\n".join(f"{name}: int = {OWN}" for name in names)
    else:
        source = "\n".join(f"{name}: int" for name in names)
        assignments = ast.parse("\n".join(f"self.{name} = {OWN}" for name in names)).body
        start = "on_start" if issubclass(cls, Node) else "__init__"
        has_dict = "__slots__" not in vars(cls)
        for member in definition.body:
            if isinstance(member, ast.FunctionDef) and member.name == start and has_dict:
                member.body += assignments
    definition.body += ast.parse(source).body


def programs(name, kind):
    """Return the reference solution's modules, in which every class and module has its old names as its own."""
    lab = load_lab(name)
    solution = load_solution(lab, lab.parts[0], "reference")
    sources = {}
    for file in (root() / "solutions" / name / "reference").glob("*.py"):
        tree, module = ast.parse(file.read_text()), solution.module(file.stem)
        for definition in tree.body:
            if isinstance(definition, ast.ClassDef):
                cls = getattr(module, definition.name)
                if not issubclass(cls, Enum):
                    declare(definition, cls, kind)
        for old in RENAMED.get(f"{name}.{file.stem}", ()):
            if "." not in old:
                own = f"{old} = {OWN}" if kind == "field" else f"def {old}(): return {OWN}"
                tree.body += ast.parse(own).body
        sources[file.name] = ast.unparse(tree)
    return sources


def digest_of_reference(name, code):
    lab = load_lab(name)
    part = lab.part(code)
    return perform(part, load_solution(lab, part, "reference"), part.schedules[0].scenario).digest


def explained(name, code):
    """Return the digest of the part's first schedule, and the report and story of a promise that it breaks."""
    lab = load_lab(name)
    promise = next(promise for promise in lab.part(code).promises if promise.judge)
    promise = replace(promise, judge=lambda run: broken("It ran.", run.trace.events[-1].id))
    part = replace(lab.part(code), promises=[promise])
    solution, scenario = load_solution(lab, part), part.schedules[0].scenario
    explainer = Explainer(lab, part, solution, 1, "reference", lambda: None)
    shown = explainer.smaller(Found(Break("", "run 1"), scenario, promise, is_smallest=True))
    story = story_of(read(trace_file(shown.counterexample).read_bytes())[1])
    return perform(part, solution, scenario).digest, shown, story


@each_kind
@pytest.mark.parametrize("name", LABS)
def test_a_program_with_every_old_name_runs_as_before_and_has_its_story(
    name, kind, tmp_path, monkeypatch
):
    shutil.copytree(root() / "labs" / name, tmp_path / "labs" / name)
    for folder in ("grading", "solutions"):
        (tmp_path / folder).symlink_to(root() / folder)
    for file, source in in_copy(programs, name, kind).items():
        (tmp_path / "labs" / name / file).write_text(source)
    parts = [part for part in load_lab(name).parts if part.schedules]
    monkeypatch.setenv("DISTLAB_ROOT", str(tmp_path))
    for part in size(parts[kind == "field" :: 2], parts):
        digest, shown, story = in_copy(explained, name, part.code)
        assert (shown.reason, shown.unexplained) == ("It ran.", ()), part.code
        assert story.rows, part.code
        assert digest == in_copy(digest_of_reference, name, part.code), part.code


@each_kind
@pytest.mark.parametrize("name", LABS)
def test_a_subclass_of_any_renamed_class_keeps_its_own_member(name, kind):
    lab = load_lab(name)
    solution = load_solution(lab, lab.parts[0], "reference")
    for module, paths in RENAMED.items():
        for path, new in paths.items() if module.startswith(name) else ():
            owner, _, old = path.rpartition(".")
            if not owner:
                continue
            base = getattr(solution.module(module.partition(".")[2]), owner)
            own = OWN if kind == "field" else lambda self: OWN
            body = {old: own, "__annotations__": {old: int} if kind == "field" else {}}
            cls = type(base)("Own", (base,), body)
            before = vars(cls)[old]
            alias_overrides(cls)
            assert vars(cls)[old] is before, path
            assert new not in vars(cls), path


def own_members_in_playground():
    lab = load_lab("2")
    controller = load_solution(lab, lab.parts[0], "reference").module("controller").Controller
    controller.making = OWN
    (module,) = (module for module, paths in MEMBERS.items() if "Topics.making" in paths)
    return __import__(full_name(module), fromlist=["Topics"]).Topics.making


def test_an_alias_in_a_playground_does_not_hide_the_students_member():
    assert in_copy(own_members_in_playground) == OWN
