"""The limits on statements, parameters and results that apply to every database."""

import pytest

from distlab.sql import Aborted
from distlab.sql.lexer import is_transaction_control, with_numbered_parameters
from distlab.sql.session import limited
from distlab.sql.values import from_wire, to_wire


@pytest.mark.parametrize(
    "sql",
    [
        "ABORT",
        "BEGIN",
        "END",
        "ROLLBACK",
        "START TRANSACTION",
        "PREPARE TRANSACTION 'a'",
        "; /* a /* b */ */ -- c\n commit",
    ],
)
def test_transaction_control_is_recognized(sql):
    assert is_transaction_control(sql)


@pytest.mark.parametrize("sql", ["", "SELECT 'COMMIT'", "PREPARE plan AS SELECT 1"])
def test_other_statements_are_not_transaction_control(sql):
    assert not is_transaction_control(sql)


@pytest.mark.parametrize("given", [1, 3])
def test_each_parameter_needs_one_placeholder(given):
    sql = "SELECT ?, '?', a ?? ?"
    assert with_numbered_parameters(sql, 2) == "SELECT  $1 , '?', a ?  $2 "
    with pytest.raises(Aborted, match=f"the statement has 2 for {given}"):
        with_numbered_parameters(sql, given)


def test_the_nesting_of_lists_is_limited():
    value = 1
    for _ in range(16):
        value = [value]
    assert to_wire(value) == value
    with pytest.raises(TypeError, match="at most 16 levels"):
        to_wire([value])


def test_a_value_without_an_sql_type_becomes_text_only_on_request():
    assert to_wire(1j, others_as_text=True) == "1j"
    with pytest.raises(TypeError, match="a complex cannot be a parameter"):
        to_wire(1j)


@pytest.mark.parametrize("value", [{}, {"money": "1"}, {"integer": "1", "decimal": "1"}])
def test_an_object_needs_exactly_one_known_tag(value):
    assert from_wire({"integer": "1"}) == 1
    with pytest.raises(TypeError, match="exactly one of the keys"):
        from_wire(value)


@pytest.mark.parametrize(
    ("value", "columns", "allowed"),
    [("x" * (8192 - 4), 1, 1024), (None, 1000, 500)],  # MessagePack adds 4 bytes to the text
    ids=["bytes", "values"],
)
def test_reading_stops_at_the_first_row_that_makes_a_result_too_large(value, columns, allowed):
    rows = iter([[value] * columns] * (allowed + 2))
    with pytest.raises(Aborted, match="add a LIMIT"):
        limited(rows)
    assert len(list(rows)) == 1
