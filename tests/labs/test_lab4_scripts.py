"""How ``distlab sql`` divides a script."""

from random import Random

from distlab.cli.sql_tool.script import statements
from distlab.sql.lexer import with_numbered_parameters

WHOLE = [
    "SELECT ';', 'it''s;', \"a;\", `b;`, E'\\';', '\\' /* ; */ -- ;\n;",
    "\\use db2",
    "CREATE FUNCTION f() RETURNS int AS $a$ BEGIN RETURN $$;$$; END; $a$ LANGUAGE plpgsql;",
    "CREATE PROCEDURE p() BEGIN ATOMIC SELECT CASE 1 WHEN 1 THEN 2 END; SELECT 1; END;",
    "CREATE PROCEDURE p() BEGIN ATOMIC END;",
    "CREATE TRIGGER t AFTER UPDATE OF begin ON a EXECUTE FUNCTION f();",
    "CREATE RULE r AS ON INSERT TO a DO (SELECT 1; SELECT 2);",
    "BEGIN;",
]


def test_only_the_semicolon_at_its_end_divides_a_statement():
    found = list(statements("\n".join([*WHOLE, ";; -- it's\nSELECT 'open;"])))
    assert [each.text for each in found if each.is_complete] == WHOLE
    assert found[-1] == (11, "SELECT 'open;", False, None)


def test_any_text_is_divided_into_parts_of_itself():
    random = Random(1)
    pieces = [
        *"';\"$\\()\n\rE a",
        "--",
        "/*",
        "*/",
        "CREATE TRIGGER BEGIN",
        "END",
        "COPY a FROM STDIN;\n",
        "\\.",
        "[",
    ]
    for _ in range(3000):
        text = "".join(random.choices(pieces, k=random.randrange(12)))
        assert all(
            each.text and each.text in text
            for each in statements(text, lambda: random.random() < 0.5)
        )
        assert with_numbered_parameters(text, 0) == text


def test_sqlite_has_its_own_quotes_and_comments():
    whole = [
        "CREATE TEMP TRIGGER t AFTER INSERT ON a BEGIN SELECT CASE 1 WHEN 1 THEN 2 END; END;",
        "SELECT [it's;], $a$ /* /* */;",
        "SELECT 1 AS e'\\';",
    ]
    assert [each.text for each in statements(" ".join(whole), lambda: True)] == whole


def test_the_data_of_copy_is_not_read_as_sql():
    data = "it's;\t\\N\r\n\\\\.\r\n"
    first, second = statements(f"COPY a FROM stdin;\r\n{data}\\.\r\nCOMMIT;")
    assert (first.copy_data, second) == (data, (5, "COMMIT;", True, None))
