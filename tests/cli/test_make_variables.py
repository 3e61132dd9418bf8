"""The Makefile's variables reach the commands as options."""

import os
import re
import subprocess
from pathlib import Path

import click
import pytest

from distlab.cli.make_variables import variables_of
from distlab.cli.program import COMMANDS, program, run

MAKEFILE = Path(__file__).parents[2] / "Makefile"
# `make check` runs the developers' checks, not `distlab check`.
TARGETS = sorted(
    COMMANDS.keys() & set(re.findall(r"(?m)^([\w-]+):", MAKEFILE.read_text())) - {"check"}
)


@pytest.fixture
def make(tmp_path):
    """Run make with a ``distlab`` that prints its arguments, and return them."""
    fake = tmp_path / ".venv/bin/distlab"
    fake.parent.mkdir(parents=True)
    fake.write_text("#!/bin/sh\nprintf '%s\\0' \"$@\"\n")
    fake.chmod(0o755)
    current = [f"--old-file=.venv/stamp{kind}" for kind in ("", "-docs", "-tail", "-dev")]

    def words(*typed, **environment):
        return subprocess.check_output(
            ["make", "--no-print-directory", "-f", MAKEFILE, *current, *typed],
            cwd=tmp_path, text=True, env={"PATH": os.environ["PATH"], **environment},
        ).split("\0")[:-1]  # fmt: skip

    return words


def arguments(words):
    return program.resolve_command(click.Context(program), words)[2]


@pytest.mark.system
@pytest.mark.parametrize("name", TARGETS)
def test_every_option_has_a_variable(make, name):
    for option in program.get_command(None, name).params:
        if isinstance(option, click.Option):
            long = next(one for one in option.opts if one.startswith("--"))
            variable = long[2:].upper().replace("-", "_")
            expected = long if option.is_flag else f"{long}=1"
            assert arguments(make(name, f"{variable}=1")) == [expected]


@pytest.mark.parametrize("name", TARGETS)
def test_the_help_lists_every_option_or_ends_with_dots(name):
    (text,) = re.findall(rf"(?m)^{name}:.*## (.*)", MAKEFILE.read_text())
    known = variables_of(program.get_command(None, name))
    listed = re.findall(r"([A-Z_]+)=", text)
    assert [one for one in listed if one not in known] == [], "the command has no such option"
    shown = [known[one] for one in listed]
    missing = [
        variable
        for variable, option in known.items()
        if option not in shown and not getattr(option, "hidden", False)
    ]
    assert not missing or text.endswith("...]"), (
        f"add {', '.join(missing)} to the help of {name} in the Makefile, or end its list with ..."
    )


@pytest.mark.system
@pytest.mark.parametrize("value", ['it\'s "a"  b', "~/a#b$c/é", "$(shell false", "a=b,c\\", "-x"])
def test_values_are_unchanged(make, value):
    words = make("class", f"SUBMISSIONS={value}", f"COLUMN={value}")
    assert arguments(words) == [f"--column={value}", "--", value]


@pytest.mark.system
@pytest.mark.parametrize("value", ["0", "no", "False", ""])
def test_a_flag_can_be_off(make, value):
    assert arguments(make("class", f"DRY_RUN={value}")) == []
    assert arguments(make("live", KEEP=value)) == []


@pytest.mark.system
def test_an_unknown_variable_is_rejected_with_a_suggestion(make, capsys):
    assert run(make("class", "ROSTR=x")) == 2
    assert "make class has no variable ROSTR. Did you mean ROSTER?" in capsys.readouterr().err


@pytest.mark.system
def test_settings_are_not_options(make):
    assert arguments(make("grade", "PYTHON=python3", "VERBOSE=1", "SHELL=/bin/sh")) == []


@pytest.mark.system
def test_only_the_released_variables_come_from_the_environment(make):
    others = dict.fromkeys(("JOBS", "COLUMN", "GROUPS", "ADDRESS", "STUDENT", "DEBUG", "PORT"), "1")
    assert arguments(make("class", LAB="2", **others)) == ["--lab=2"]
    assert arguments(make("replay", **others)) == []
    assert arguments(make("grade", "LAB=1", LAB="2", SEALED="1")) == ["--lab=1", "--sandbox"]


@pytest.mark.system
def test_the_variables_of_a_parent_makefile_cause_only_a_warning(make, capsys):
    words = make("grade", "LAB=2", MAKELEVEL="1", MAKEFLAGS=" -- TERM_NAME=fall")
    assert arguments(words) == ["--lab=2"]
    assert "no variable TERM_NAME" in capsys.readouterr().err
