"""``distlab plot``, and the charts of statistical failures."""

import shutil
from xml.etree import ElementTree

import msgspec
import pytest

from distlab.check import Plot
from distlab.cli.program import run
from distlab.cli.views.explained import explained
from distlab.cli.views.failure import FailureScreen
from distlab.cli.views.plots import as_svg
from distlab.course.pages.lab_tables import promises_of
from distlab.grade.experiments import Panel
from distlab.grade.solution import root
from distlab.grader.reports.charts import chart_as_html, chart_as_text
from distlab.grader.reports.exports import in_words
from distlab.grader.reports.result import Break, State
from tests.cli import samples
from tests.command_line import run_distlab

PLOT = Plot("OK (%)", "seconds", 0.5, {"yours": (100, 0, 40), "<naive>": (100, 20, 0)}, 80)


def test_each_curve_has_a_text_chart_on_the_same_axes():
    assert chart_as_text(PLOT, 25) == [
        "OK (%), goal 80 (---):",
        "       yours",
        "  100 |######",
        "   80 |######------------",
        "   60 |######",
        "   40 |######      ######",
        "   20 |######      ######",
        "       <naive>",
        "  100 |######",
        "   80 |######------------",
        "   60 |######",
        "   40 |######",
        "   20 |############",
        "      +------------------",
        "       0      1.5 seconds",
    ]


@pytest.mark.parametrize("curve", [(0,), (5,) * 1_000])
def test_a_chart_of_any_length_fits_the_screen(curve):
    plot = Plot("Latency", "rounds", 1, {"yours": curve, "empty": ()})
    assert chart_as_text(plot, 60)[-1].endswith(f"{len(curve)} rounds")
    assert len(ElementTree.fromstring(chart_as_html(plot)).findall("polyline")) == 2


def test_every_view_of_a_failure_shows_its_plot():
    broken = Break("It did not recover.", "", plot=PLOT)
    promise = msgspec.structs.replace(samples.EVERY_STATE[0], state=State.FAILED, broken=broken)
    part = msgspec.structs.replace(samples.LAB3.parts[0], promises=(promise,))
    screen = FailureScreen(samples.REPORT, samples.LAB3, part, promise).render(60)
    assert "       <naive>" in [line.plain for line in screen]
    assert "       <naive>" in in_words(promise).splitlines()
    for page in explained(part), promises_of(part):
        assert page.count("<polyline") == 2
        assert "<naive>" not in page


def test_a_stored_failure_keeps_its_plot_and_an_old_one_has_none():
    broken = Break("reason", "found", plot=PLOT)
    assert msgspec.json.decode(msgspec.json.encode(broken), type=Break) == broken
    assert msgspec.json.decode('{"reason": "", "found": ""}', type=Break).plot is None


@pytest.mark.system
def test_plot_draws_skips_or_blames_each_part(tmp_path):
    own, reference = tmp_path / "labs/lab8_tail", root() / "solutions/lab8_tail/reference"
    own.mkdir(parents=True)
    (tmp_path / "grading").symlink_to(root() / "grading")
    shutil.copy(reference / "balancer.py", own)
    source = (reference / "robinhood.py").read_text()
    (own / "robinhood.py").write_text(source.replace("// unpaid", "// 0"))
    done = run_distlab(tmp_path, "plot", "--lab", "8", "--out", "out")
    assert (done.returncode, done.stderr) == (1, "")
    assert "Skipped: part 8D is not written yet." in done.stdout
    assert "Your code failed: ZeroDivisionError" in done.stdout
    assert "share = pool * count // 0" in done.stdout
    assert sorted(file.name for file in (tmp_path / "out").iterdir()) == ["load.png", "load.svg"]
    assert (tmp_path / "out/load.png").read_bytes().startswith(b"\x89PNG")
    assert (
        "after your balancer" in ElementTree.parse(tmp_path / "out/load.svg").getroot().itertext()
    )


def test_plot_refuses_bad_arguments_and_keeps_other_files(tmp_path, capsys):
    (tmp_path / "load.svg").write_text("my drawing")
    for arguments, message in (
        (["--lab", "0"], "these labs do: lab5_streaming, lab8_tail"),
        (["--lab", "8", "--input", str(tmp_path / "absent")], "cannot read"),
        (["--lab", "8", "--out", str(tmp_path)], "already exists and has other content"),
        (["--lab", "8", "--out", str(tmp_path / "load.svg")], "must be a directory"),
    ):
        assert run(["plot", *arguments]) == 2
        assert message in capsys.readouterr().err
    assert (tmp_path / "load.svg").read_text() == "my drawing"


@pytest.mark.parametrize(("command", "package"), [("plot", "matplotlib"), ("live", "aiohttp")])
def test_a_missing_package_is_named_with_its_install_command(monkeypatch, capsys, command, package):
    monkeypatch.setattr("distlab.cli.extras.find_spec", lambda name: name != package)
    assert run([command, "--lab", "8"]) == 3
    assert f" '{package}>=" in capsys.readouterr().err


@pytest.mark.parametrize("style", ["lines", "bars", "stacked"])
def test_a_name_that_starts_with_an_underscore_is_in_the_legend(style):
    panel = Panel("Title", "x", "y", [1, 2], {"_search": [1, 2], "users": [2, 1]}, style)
    assert "_search<" in as_svg([panel])
