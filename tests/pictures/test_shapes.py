"""The shapes, and what happens when an illustrator fails."""

import pytest

from distlab.core import Message, Node
from distlab.core.cluster import Cluster, Member
from distlab.trace import Event, Kind
from distlab.trace.picture import (
    Bar,
    Edge,
    Graph,
    Illustrator,
    Label,
    Lane,
    Lanes,
    Marker,
    Table,
    Vertex,
)
from distlab.trace.picture.canvas import Canvas, snapshot_of
from distlab.trace.picture.markup import figure_of

TEXT = "\"'></title><img src=x>\udcff"
LABEL = Label(TEXT, detail=TEXT)


@pytest.mark.system
@pytest.mark.parametrize(
    "shape",
    [
        Lanes(
            TEXT, [Lane(TEXT, [Bar(0, 1, LABEL)], [LABEL], [Marker(0, TEXT)])], 0, 1, legend=[LABEL]
        ),
        Table(TEXT, [TEXT] * 3, [[TEXT, LABEL, [LABEL]]]),
        Graph(TEXT, [[Vertex(TEXT, [LABEL])], [Vertex("b")]], [Edge(TEXT, "b", [LABEL])]),
    ],
)
def test_markup_stays_text(browser, shape):
    html = figure_of(shape, {TEXT: TEXT})
    with browser.new_page() as page:
        page.set_content(html.encode().decode())
        assert page.locator("img").count() == 0
        assert page.inner_text("b") == TEXT.replace("\udcff", "?")


def test_thin_bars_merge_but_a_failure_among_them_remains():
    bars = [Bar(n, n + 1, Label(str(n), "bad" if n == 500 else "good")) for n in range(10_000)]
    html = figure_of(Lanes("", [Lane("a", bars)], 0, len(bars), "index"), {})
    assert (html.count("tone-good"), html.count("tone-bad")) == (2, 1)


class Odd(Message, frozen=True):
    pass


class Fragile(Illustrator):
    sent = (Odd,)

    @staticmethod
    def snapshot(node):
        raise ValueError("one")

    def see(self, event):
        raise ValueError("two")

    def draw(self, now):
        yield Table("still drawn", [], [])
        raise ValueError("three")


def test_each_error_of_an_illustrator_is_shown_beside_the_rest():
    canvas = Canvas(Fragile, Cluster({"a": Member(Node)}))
    canvas.see(Event(1, 0, "a", 0, Kind.SEND, 0, "a", Odd()))
    html = "".join(canvas.figures(0, {"a": snapshot_of(Fragile, None)}, {}))
    assert all(text in html for text in ("still drawn", ": one", ": two", ": three"))
