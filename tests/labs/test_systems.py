"""Each lab's declaration of its system is true, and the system's modules keep their import contract."""

import ast
import re
from functools import cache

import pytest
from msgspec.structs import replace

from distlab.cli.clusters.undeclared_system import system_of
from distlab.grade.project.layout import grading_folder, solutions_folder
from distlab.grade.solution import lab_names, load_definition, root

pytestmark = pytest.mark.parametrize("lab", lab_names())
NOT_GRADING = {"live", "experiments"}
ONLY_GRADING = {
    "judges",
    "rules",
    "mutants",
    "variants",
    "schedules",
    "generate",
    "unit_tests",
    "steps",
}


def files_of(lab):
    return set(root().glob(f"grading/{lab}/**/*.py"))


def names_in(file):
    return set(file.relative_to(root()).with_suffix("").parts)


def without_systems(files):
    ungraded = tuple(path for lab in lab_names() for path in load_definition(lab).ungraded_paths)
    return {file for file in files if not file.relative_to(root()).as_posix().startswith(ungraded)}


def imported_names(file):
    for node in ast.walk(ast.parse(file.read_bytes(), file)):
        if isinstance(node, ast.Import):
            yield from (alias.name for alias in node.names)
        elif isinstance(node, ast.ImportFrom) and node.module:
            yield node.module
            yield from (f"{node.module}.{alias.name}" for alias in node.names)


def sources_of(module):
    """Return the possible files of a module of ``grading`` or ``labs``. A student's module has one in each solution."""
    match module.split("."):
        case ["grading", lab, *below] if below:
            path = grading_folder(lab).joinpath(*below)
            return [path.with_suffix(".py"), path / "__init__.py"]
        case ["labs", lab, name]:
            given = grading_folder(lab) / "given" / f"{name}.py"
            return [given, *solutions_folder(lab).glob(f"*/{name}.py")]
    return []


@cache
def imported_by(file):
    return {each for name in imported_names(file) for each in sources_of(name) if each.is_file()}


def with_imports(files):
    found, unread = set(files), list(files)
    while unread:
        imported = imported_by(unread.pop()) - found
        found |= imported
        unread += imported
    return found


def test_no_grading_imports_a_module_of_a_system(lab):
    graders = {file for file in without_systems(files_of(lab)) if not names_in(file) & NOT_GRADING}
    imported = with_imports(graders)
    assert not imported - without_systems(imported)


def test_a_system_imports_no_tests_and_only_the_shared_modules_of_another_system(lab):
    files = files_of(lab)
    servers = {file for file in files if names_in(file) & {"playground", "own_job"}}
    for file in servers | (files - without_systems(files)):
        for name in imported_names(file):
            if name.startswith("grading."):
                assert ONLY_GRADING.isdisjoint(name.split(".")), file
                assert not re.match(rf"grading\.(?!{lab})\w+\.(playground|own_job)", name), file


@pytest.mark.filterwarnings("ignore:.* is deprecated")
def test_the_declaration_matches_the_code(lab):
    definition = load_definition(lab)
    system, folder = definition.system, root() / "grading" / lab
    derived = system_of(replace(definition, system=None))
    assert (bool(system.kept), bool(system.jobs)) == (bool(derived.kept), bool(derived.jobs))
    assert (system.serves_http, system.runs_on_hosts) == (
        derived.serves_http,
        derived.runs_on_hosts,
    )
    existing = [path for path in definition.ungraded_paths if (root() / path).exists()]
    assert len(existing) == len(system.modules)
    if system.kept:
        module = ast.parse((folder / "playground/cluster.py").read_text())
        (function,) = (node for node in module.body if getattr(node, "name", "") == "playground")
        parameters = {each.arg for each in function.args.args}
        assert parameters & {"data", "folder", "is_remote"} == set(system.kept.arguments)
        assert ("settings" in parameters) == bool(system.kept.settings)
