"""Generates SQL programs: statements, settings, transactions, savepoints and values of many types."""

from datetime import UTC, date, datetime, time, timedelta
from decimal import Decimal
from typing import NamedTuple
from uuid import UUID

WRITE_BACK = "write back"
TABLES = {
    "parent": "id int PRIMARY KEY, n int CHECK (n < 40)",
    "child": "id int REFERENCES parent ON DELETE CASCADE, n int",
    "late": "id int REFERENCES parent DEFERRABLE INITIALLY DEFERRED, n int",
}
STATEMENTS = [
    "INSERT INTO parent VALUES (?, ?)",
    *["INSERT INTO parent VALUES (?, ?) ON CONFLICT (id) DO UPDATE SET n = excluded.n"] * 4,
    "INSERT INTO child VALUES (?, ?)",
    "INSERT INTO late VALUES (?, ?)",
    "UPDATE parent SET n = n + ? WHERE id < ?",
    "DELETE FROM parent WHERE id = ?",
    "DELETE FROM late WHERE id > ?",
    "UPDATE parent SET n = 1 WHERE id = 3 RETURNING *",
    "SELECT id, count(*), avg(child.n) FROM parent LEFT JOIN child USING (id) GROUP BY 1 ORDER BY 1",
    "CREATE TABLE IF NOT EXISTS extra (n int)",
    "DROP TABLE IF EXISTS extra",
    "SELECT * FROM extra",
]
EVERYWHERE = [
    None,
    True,
    0,
    -(2**63),
    2**63,
    0.1,
    1e308,
    -0.0,
    float("inf"),
    "",
    "é'\\\n😀",
    b"\0\xff",
]


class Dialect(NamedTuple):
    statements: list
    first_statements: list
    """Those that belong at the start of a transaction."""
    literals: dict
    """The values of each column type."""
    parameters: list
    shown: str

    def schema(self):
        for name, columns in TABLES.items():
            yield f"CREATE TABLE {name} ({columns})"
        for kind in self.literals:
            yield f"CREATE TABLE {table_of(kind)} (id int, value {kind}, copied {kind})"

    def contents(self):
        for name in TABLES:
            yield f"SELECT * FROM {name} ORDER BY 1, 2"
        columns = ", ".join(map(self.shown.format, ("value", "copied")))
        for kind in self.literals:
            yield f"SELECT id, {columns} FROM {table_of(kind)} ORDER BY 1"


def table_of(kind):
    return "v_" + kind.partition("(")[0].replace("[]", "s")


def quoted(texts):
    return ["NULL", *(f"'{text}'" for text in texts.split("|"))]


IN_ANY_COLUMN = [
    *quoted(
        "|abc|007|true|NaN|2024-03-02|20240302|2024-W10-1|2024-03-02 10:00:00|2024-03-01T10:00:00Z"
    ),
    *quoted("2024-03-02 10:00:00.120|2024-03-02 10:00:00+01:00|2024-03-02 10:00"),
    *(
        "0",
        "1",
        "2",
        "19.95",
        "0.1 + 0.2",
        "1e999",
        "5e-324",
        "1e19",
        "9007199254740993",
        "x'31'",
        "x''",
    ),
    *("1700000000.123456", "2460371.9166782407"),
]
SQLITE = Dialect(
    [
        "PRAGMA foreign_keys",
        "PRAGMA user_version",
        "PRAGMA user_version = 7",
        "PRAGMA user_version = -1",
        "PRAGMA case_sensitive_like = ON",
        "PRAGMA case_sensitive_like = OFF",
        "PRAGMA ignore_check_constraints = ON",
        "PRAGMA defer_foreign_keys = ON",
        "PRAGMA query_only = ON",
        "SELECT 'a' LIKE 'A', last_insert_rowid(), changes(), total_changes()",
        "CREATE TEMP TABLE IF NOT EXISTS extra AS SELECT 5",
        "INSERT OR ROLLBACK INTO parent VALUES (?, ?)",
        "SELECT * FROM v_decimal ORDER BY 1",
        "SELECT * FROM v_datetime ORDER BY 1",
        "SELECT * FROM v_boolean ORDER BY 1",
    ],
    ["PRAGMA foreign_keys = OFF", "PRAGMA foreign_keys = ON", *["PRAGMA query_only = OFF"] * 6],
    dict.fromkeys(
        ("decimal(9, 2)", "date", "datetime", "boolean", "text", "real", "blob"), IN_ANY_COLUMN
    ),
    EVERYWHERE,
    "quote({})",
)
JSON = 'null|true|1.50|"5"|"a"|[]|[1, null]|{"a": 1}|{"é": 0.12345678901234567890123}|{"a":1,"a":2}'
POSTGRES = Dialect(
    [
        "SET app.name = 'set'",
        "SET LOCAL app.name = 'local'",
        "SELECT set_config('app.name', 'function', false)",
        "SET TIME ZONE 'America/St_Johns'",
        "SET bytea_output = escape",
        "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL SERIALIZABLE",
        "SET ROLE pg_database_owner",
        "SET SESSION AUTHORIZATION pg_monitor",
        "RESET ALL",
        "SET CONSTRAINTS ALL IMMEDIATE",
        "PREPARE one AS SELECT 1",
        "EXECUTE one",
        "DEALLOCATE ALL",
        *[
            "SELECT current_setting('app.name', true), current_user, '2020-01-01Z'::timestamptz::text"
        ]
        * 3,
        *["SHOW transaction_isolation"] * 2,
        "SELECT * FROM v_real ORDER BY 1",
        "SELECT * FROM v_numeric ORDER BY 1",
        "SELECT value FROM v_jsonb WHERE value != 'null' ORDER BY id",
    ],
    [
        "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ",
        "BEGIN READ ONLY",
        *["SET SESSION AUTHORIZATION DEFAULT", "RESET ROLE"] * 5,
    ],
    {
        "real": quoted("0.1|NaN|1e-40"),
        "float8": quoted("0.30000000000000004|-0|-Infinity"),
        "numeric": quoted("1.500|NaN|1e40|0.00000000000000000001"),
        "date": quoted("2020-02-29|infinity|0044-03-15 BC|10000-01-01"),
        "timestamptz": quoted("2020-11-01 04:00:00.5Z|1800-01-01Z|-infinity|0001-01-01Z"),
        "timetz": quoted("24:00Z|01:02:03.4+05:30"),
        "interval": quoted("1 mon|1 year 2 days|36:00:00|-1 sec|1 day -01:00|3 days"),
        "json": quoted(JSON),
        "jsonb": quoted(JSON),
        "int[]": quoted("{}|{1,NULL}|{{1},{2}}|[0:1]={1,2}"),
        "text[]": quoted('{}|{"a b","NULL",NULL,"\\\\"}'),
        "jsonb[]": quoted('{"null","[1]"}|{"{}"}'),
        "inet[]": quoted("{::1,10.0.0.1/8}"),
        "tsrange": quoted("empty|[2020-01-01,)"),
        "bytea": quoted("|\\x00ff|[a"),
        "char(3)": quoted("a"),
        "money": quoted("1000.5"),
    },
    [
        *EVERYWHERE,
        *(
            2**70,
            Decimal("1.10"),
            date.min,
            datetime(2020, 1, 1, tzinfo=UTC),
            time(1, 2),
            timedelta(-1, 5),
        ),
        *(UUID(int=1), [1, None], [[0.5]], "a\0"),
    ],
    "{}::text",
)


def program(dialect, random):
    """Yield each statement with its rows of parameters."""
    kinds = list(dialect.literals)
    for kind in kinds:
        values = ", ".join(f"({n}, {text}, NULL)" for n, text in enumerate(dialect.literals[kind]))
        yield f"DELETE FROM {table_of(kind)}", [()]
        yield f"INSERT INTO {table_of(kind)} VALUES {values}", [()]
        yield WRITE_BACK, [(table_of(kind),)]
    yield "COMMIT", [()]
    for _ in range(60):
        yield random.choice(dialect.first_statements), [()]
        yield from block(dialect, random)
        yield random.choice(["COMMIT", "COMMIT", "ROLLBACK"]), [()]


def block(dialect, random, depth=0):
    for _ in range(random.randint(1, 4)):
        match random.randrange(12):
            case 0 | 1 if depth < 2:
                yield f"SAVEPOINT s{depth}", [()]
                yield from block(dialect, random, depth + 1)
                yield (
                    random.choice([f"ROLLBACK TO s{depth}", "ROLLBACK TO s0", f"RELEASE s{depth}"]),
                    [()],
                )
            case 2:
                yield WRITE_BACK, [(table_of(random.choice(list(dialect.literals))),)]
            case 3:
                yield "SELECT ?", [(random.choice(dialect.parameters),)]
            case number:
                sql = random.choice(STATEMENTS if number % 2 else dialect.statements)
                times = random.choice([1, 1, 7]) if "?" in sql else 1
                yield sql, [random.choices(range(8), k=sql.count("?")) for _ in range(times)]
