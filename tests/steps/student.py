"""A student who copies our solution into the skeleton, one step at a time.

Our solution has all steps. ``before/PART.toml`` has, for each step that extends functions, the edits that undo it.

``python -m tests.steps.student 1B`` prints the lines of each step. A helper function counts in the first step whose
checks call it, and the part's declarations of fields and records count in the first step that writes in their file.
"""

import ast
import os
import shutil
import sys
import tempfile
import tomllib
from pathlib import Path
from statistics import median
from unittest import mock

from msgspec.structs import replace

from distlab.course.publish.skeleton import derive
from distlab.grade.problems import ACCEPTED, State
from distlab.grade.project.layout import lab_of
from distlab.grade.project.markers import blocks
from distlab.grade.solution import (
    lab_names,
    load_definition,
    load_lab,
    load_solution,
    root,
    solutions_folder,
)
from distlab.grader.engine.step_checks import StepChecks
from distlab.grader.reports.result import first_open
from tests.half_finished import with_prerequisites

ROOT = root()
STUB = "raise NotImplementedError"


def parts_with_steps():
    """A free design has no reference to fill in step by step, so its steps have their own tests."""
    parts = ((lab, part) for lab in map(load_definition, lab_names()) for part in lab.parts)
    return [lab.name_of(part) for lab, part in parts if part.steps and not part.has_free_design]


def lab_and_part(name):
    lab = load_lab(lab_of(name))
    return lab, lab.part(name.removeprefix(lab_of(name)))


def functions_in(scope, prefix):
    for node in scope.body:
        if isinstance(node, ast.ClassDef):
            yield from functions_in(node, f"{prefix}.{node.name}")
        elif isinstance(node, ast.FunctionDef):
            yield f"{prefix}.{node.name}", node


class Module:
    """One file of our solution, in which the part's code can be replaced."""

    def __init__(self, file, code, solved, edits=()):
        self.source = derive(file.read_text(), solved=solved)
        for module, old, new in edits:
            if module == file.stem:
                assert self.source.count(old) == 1, old
                self.source = self.source.replace(old, new)
        self.lines = self.source.splitlines()
        tree = ast.parse(self.source)
        own = [range(one.first + 1, one.last) for one in blocks(self.source) if one.part == code]
        remaining = {number for block in own for number in block if self._is_code(number)}
        for node in ast.walk(tree):
            if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
                remaining -= {*range(node.lineno, node.end_lineno + 1)}
        self.bodies, self.sizes, self.helpers = {}, {}, set()
        for name, node in functions_in(tree, file.stem):
            whole = range(node.lineno, node.end_lineno + 1)
            if any(node.lineno in block for block in own):
                self.helpers.add(name)
                self.bodies[name] = [range(node.body[0].lineno, whole.stop)]
            elif inside := [block for block in own if block.start in whole]:
                self.bodies[name] = inside
            self.sizes[name] = len(remaining.intersection(whole))
            remaining.difference_update(whole)
        self.declarations = len(remaining)

    def _is_code(self, number):
        return self.lines[number - 1].strip()[:1] not in ("", "#")

    def text(self, replacements):
        """Return the source with these functions' bodies replaced. The line numbers stay."""
        lines = list(self.lines)
        for name in replacements.keys() & self.bodies.keys():
            for body in self.bodies[name]:
                first = lines[body.start - 1]
                indent = first[: -len(first.lstrip())]
                lines[body.start - 1 : body.stop - 1] = [indent + replacements[name]] + [""] * (
                    len(body) - 1
                )
        return "\n".join([*lines, ""])


class Student:
    def __init__(self, project, name):
        """``project`` is empty, or a release."""
        self.project = project
        self.lab, self.part = lab_and_part(name)
        self.folder = project / "labs" / self.lab.name
        if not self.folder.exists():
            shutil.copytree(ROOT / "labs" / self.lab.name, self.folder)
            for shared in ("grading", "solutions"):
                (project / shared).symlink_to(ROOT / shared)
        self.reference = solutions_folder(self.lab.name, ROOT) / "reference"
        self.solved = [
            one.code for one in self.lab.parts if self.lab.name_of(one) in with_prerequisites(name)
        ]
        file = Path(__file__).parent / f"before/{name}.toml"
        self.before = tomllib.loads(file.read_text()) if file.exists() else {}
        self.written = set()
        self.extend_through(len(self.part.steps))

    def extend_through(self, number):
        """Use the functions as they are after this step. The later steps' extensions are undone, the last first."""
        later = reversed(self.part.steps[number:])
        edits = [edit for step in later for edit in self.before.get(step.section, ())]
        self.modules = {
            module: Module(self.reference / f"{module}.py", self.part.code, self.solved, edits)
            for module in self.part.modules
        }
        self.sizes = {name: one.sizes[name] for one in self.modules.values() for name in one.bodies}
        self.helpers = {name for one in self.modules.values() for name in one.helpers}

    def save(self, mistakes=(), edits=()):
        """Write the files. ``mistakes`` has other bodies for some functions, and ``edits`` (module, old, new)."""
        stub = f'{STUB}("{self.lab.name_of(self.part)}")'
        replacements = dict.fromkeys(self.sizes.keys() - self.written, stub) | dict(mistakes)
        texts = {name: module.text(replacements) for name, module in self.modules.items()}
        for module, old, new in edits:
            assert texts[module].count(old) == 1, old
            texts[module] = texts[module].replace(old, new)
        for name, text in texts.items():
            (self.folder / f"{name}.py").write_text(text)
        shutil.rmtree(self.folder / "__pycache__", ignore_errors=True)

    def write_steps(self, *numbers):
        self.written |= self.helpers
        for number in numbers:
            self.written.update(self.part.steps[number - 1].writes)

    def check(self, last=None, **changes):
        """Save, and return the results of the steps up to the number ``last``."""
        steps = self.part.steps
        if last:
            steps = [replace(one, replaced_by="") for one in steps[:last]]
        return self._results(steps, changes)

    def check_alone(self, number):
        (result,) = self._results([replace(self.part.steps[number - 1], replaced_by="")], {})
        return result

    def _results(self, steps, changes):
        self.save(**changes)
        with mock.patch.dict(os.environ, DISTLAB_ROOT=str(self.project)):
            solution = load_solution(self.lab, self.part)
            return StepChecks(self.lab, replace(self.part, steps=steps), solution).results()

    def take_step(self, number):
        """Write the step's functions, and the helpers that its checks reach. Return the lines, and the results."""
        self.extend_through(number - 1)
        before = self._size()
        self.extend_through(number)
        self.written.update(self.part.steps[number - 1].writes)
        while helper := self._missing_helper(first_open(results := self.check(number))):
            self.written.add(helper)
        return self._size() - before, results

    def _missing_helper(self, result):
        if result and result.state is State.NOT_STARTED and result.failure:
            frame = result.failure.broken.problem.frames[-1]
            if module := self.modules.get(Path(frame.file).stem):
                for name in module.helpers - self.written:
                    if frame.line in module.bodies[name][0]:
                        return name
        return None

    def _size(self):
        begun = {name.partition(".")[0] for name in self.written}
        return sum(self.sizes.get(name, 0) for name in self.written) + sum(
            self.modules[name].declarations for name in begun
        )


def main(name):
    with tempfile.TemporaryDirectory() as folder:
        student = Student(Path(folder), name)
        sizes = []
        for number, step in enumerate(student.part.steps, 1):
            lines, results = student.take_step(number)
            sizes.append(lines)
            print(f"{name} {number:2} {lines:3} lines  {step.title}")
            for result in results:
                if result.state not in ACCEPTED:
                    print("    does not pass:", result)
        print(
            f"median of the steps that add code: {median(filter(None, sizes))}, longest: {max(sizes)}"
        )
        print("never needed:", sorted(student.sizes.keys() - student.written))


if __name__ == "__main__":
    for part_name in sys.argv[1:] or parts_with_steps():
        main(part_name)
