"""`tools.unvaried_inputs` names the fields that never vary, and only those."""

from click.testing import CliRunner

from distlab.core import Message
from tools.unvaried_inputs import Inputs, main


class Put(Message, frozen=True):
    key: int
    value: str
    flag: bool = False


def findings(*received):
    inputs = Inputs()
    for receiver, message in received:
        inputs.note(receiver, "on_put(put)", message)
    return {line[:46].strip(): line[47:73].strip() for line in inputs.lines()}


def test_a_field_is_constant_small_unrepeated_or_ordered():
    found = findings(("a", Put(1, "x")), ("a", Put(2, "yy")), ("a", Put(2, "yy")))
    assert found == {
        "Put.flag": "constant",
        "Put.key": "small, unrepeated, ordered",
        "Put.value": "unrepeated",
        "Put.value characters": "small",
    }


def test_fields_that_vary_are_not_listed():
    puts = Put(500, "x"), Put(7, "x", True), Put(7, "y" * 200, True)
    assert findings(*(("a", put) for put in puts)) == {}


def test_a_value_repeats_only_for_the_same_receiver():
    found = findings(("a", Put(1, "x")), ("a", Put(2, "y")), ("b", Put(3, "x")))
    assert found["Put.value"] == "unrepeated"


def test_an_unknown_part_is_refused():
    done = CliRunner().invoke(main, ["2D"])
    assert done.exit_code == 2
    assert "2D1" in done.output
