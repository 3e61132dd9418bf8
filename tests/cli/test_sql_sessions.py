"""A client's sessions: where they run, how long they last, and what the shell prints from them."""

import signal
import subprocess
import threading
from contextlib import closing, suppress
from uuid import uuid4

import pytest

from distlab.cli.program import FAILED
from distlab.sql import Aborted
from distlab.sql.link import Hello, Link
from distlab.sql.routes import DirectRoute
from distlab.sql.session import Backend, History
from tests.cli.kept_log import until
from tests.cli.kept_sql import PASSWORD, Databases, Server, directly

pytestmark = pytest.mark.system

ROUTES = pytest.mark.parametrize("has_psycopg", [True, False])
ALL_ROUTES = pytest.mark.parametrize(
    ("name", "has_psycopg"), [("db1", True), ("db2", True), ("db2", False)]
)
ENDLESS = "WITH RECURSIVE r(a) AS (SELECT 1 UNION ALL SELECT a FROM r) SELECT count(*) FROM r"
SETTINGS = {
    "db1": ("PRAGMA foreign_keys = OFF", "PRAGMA foreign_keys", 0),
    "db2": ("SELECT set_config('app.a', 'b', false)", "SHOW app.a", "b"),
}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    with Server().running() as server:
        url = f"{server.new_database()}&sslpassword={PASSWORD}"
        project = Databases(tmp_path_factory.mktemp("sql"), url)
        directly(project.places["db2"], f"ALTER ROLE postgres PASSWORD '{PASSWORD}'")
        (server.home / "data/pg_hba.conf").write_text("local all all password")
        directly(project.places["db2"], "SELECT pg_reload_conf(), pg_sleep(0.1)")
        with project.running():
            yield project


@pytest.fixture
def cursor(cluster, monkeypatch, request):
    options = request.node.callspec.params
    monkeypatch.setenv("PGPASSWORD", PASSWORD)
    with closing(cluster.connect(options["has_psycopg"])) as connection:
        yield connection.cursor(options.get("name", "db2"))


def value(cursor, sql, *parameters):
    with cursor.connection:
        return cursor.execute(sql, parameters).fetchone()[0]


def is_running(cluster, pid):
    return directly(cluster.places["db2"], f"SELECT 1 FROM pg_stat_activity WHERE pid = {pid}")


def lose_session(cluster, cursor):
    if cursor.database == "db1":
        cluster.restart("db1")
    else:
        pid = value(cursor, "SELECT pg_backend_pid()")
        directly(cluster.places["db2"], f"SELECT pg_terminate_backend({pid}, 60000)")


@pytest.mark.parametrize("password", [PASSWORD, "wrong", ""])
def test_only_a_client_that_has_the_password_owns_its_session(cluster, monkeypatch, password):
    monkeypatch.setenv("PGPASSWORD", password)
    with closing(cluster.connect()) as connection:
        pid = value(connection.cursor("db2"), "SELECT pg_backend_pid()")
        assert value(connection.cursor("db2"), "SELECT pg_backend_pid()") == pid
        assert isinstance(connection._routes["db2"], DirectRoute) == (password == PASSWORD)
    until(lambda: not is_running(cluster, pid))
    assert PASSWORD not in str(cluster.call("db2", "Locate"))


@ROUTES
def test_a_clients_environment_does_not_change_its_settings(cursor, monkeypatch, has_psycopg):
    monkeypatch.setenv("PGOPTIONS", "-c search_path=other")
    assert value(cursor, "SHOW search_path") != "other"


@ROUTES
def test_a_warning_during_a_commit_is_no_exception(cursor, has_psycopg):
    name = f"warn_{has_psycopg}"
    cursor.execute(f"CREATE TABLE {name} (a int)")
    cursor.execute(
        f"CREATE FUNCTION {name}() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE WARNING ''a''; RETURN NEW; END'"
    )
    cursor.execute(
        f"CREATE CONSTRAINT TRIGGER a AFTER INSERT ON {name} INITIALLY DEFERRED "
        f"FOR EACH ROW EXECUTE FUNCTION {name}()"
    )
    value(cursor, f"INSERT INTO {name} VALUES (1) RETURNING a")
    assert list(cursor.connection.notices) == ["db2: WARNING: a"]


def test_a_session_on_another_server_is_not_accepted(cluster):
    with closing(Link("db2", cluster.call("db2", "Locate")["value"]["socket"], print)) as link:
        assert "cannot see" in link.ask(Hello(0, Backend(1, 1), History.UNUSED)).reason


@ALL_ROUTES
def test_a_lost_session_is_replaced_only_if_it_had_no_settings(cluster, cursor, name, has_psycopg):
    value(cursor, "SELECT 1")
    lose_session(cluster, cursor)
    cursor.execute(SETTINGS[name][0]).connection.commit()
    lose_session(cluster, cursor)
    for _ in range(2):
        with pytest.raises(Aborted, match=r"the session was lost.*repeat them$"):
            value(cursor, "SELECT 1")


@ROUTES
def test_a_function_may_have_configured_a_lost_session(cluster, cursor, has_psycopg):
    directly(
        cluster.places["db2"],
        "CREATE FUNCTION log_in() RETURNS text RETURN set_config('a.b', '', false)",
    )
    value(cursor, "SELECT log_in()")
    lose_session(cluster, cursor)
    with pytest.raises(Aborted, match="the session was lost"):
        value(cursor, "SELECT 1")
    directly(cluster.places["db2"], "DROP FUNCTION log_in")


@pytest.mark.parametrize("has_psycopg", [True])
def test_a_clients_own_session_outlasts_its_participant(cluster, cursor, has_psycopg):
    value(cursor, SETTINGS["db2"][0])
    cursor.execute("SELECT 1")
    cluster.restart("db2")
    with pytest.raises(Aborted, match="lost in a restart"):
        value(cursor, "SELECT 1")
    assert value(cursor, "SHOW app.a") == "b"


@ALL_ROUTES
def test_a_session_outlasts_ctrl_c_and_a_result_that_is_too_large(
    cluster, cursor, name, has_psycopg
):
    def interrupt():
        until(lambda: cluster.states(name) == ["runs a statement"])
        signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1)

    setting, query, expected = SETTINGS[name]
    cursor.execute(setting).connection.commit()
    usual = signal.signal(signal.SIGUSR1, signal.default_int_handler)
    threading.Thread(target=interrupt).start()
    with pytest.raises(KeyboardInterrupt):
        value(cursor, ENDLESS)
    signal.signal(signal.SIGUSR1, usual)
    with pytest.raises(Aborted, match="add a LIMIT"):
        value(cursor, ENDLESS.replace("count(*)", "?"), "x" * 100_000)
    assert value(cursor, query) == expected


@ROUTES
def test_copy_warnings_and_another_encoding(cursor, has_psycopg):
    cursor.execute("CREATE TABLE words (a text)").execute("SET client_encoding = LATIN1")
    cursor.copy("COPY words FROM STDIN", "é\n" * 100_000)
    cursor.execute("INSERT INTO words VALUES (?), ('é')", ["é"])
    assert cursor.copy("COPY words TO STDOUT") == b"\xe9\n" * 100_002
    with pytest.warns(UserWarning, match="db2: WARNING: é"):
        cursor.execute("DO $$ BEGIN RAISE NOTICE 'a'; RAISE WARNING 'é'; END $$")
    assert cursor.connection.notices[0] == "db2: NOTICE: a"
    with pytest.raises(Aborted, match="COPY words, line 2"):
        cursor.copy("COPY words FROM STDIN", "a\nb\tc\n" * 500_000)


@ROUTES
def test_a_value_from_json_is_an_ordinary_parameter_elsewhere(cursor, has_psycopg):
    text, numbers = cursor.execute("""SELECT '"a"'::jsonb, '[1]'::jsonb""").fetchone()
    numbers.append(2)
    cursor.execute("SELECT ?::text, 2 = ANY(?), ?::jsonb::text", [text, numbers, numbers])
    assert cursor.fetchone() == ("a", True, "[1, 2]")
    assert value(cursor, "SELECT cardinality(?)", numbers) == 2
    assert value(cursor, "SELECT ?::jsonb", value(cursor, "SELECT 'true'::jsonb")) is True


@ALL_ROUTES
def test_executemany_takes_each_row_as_it_was_yielded(cursor, name, has_psycopg):
    def rows():
        row = [{}]
        for row[0]["n"] in range(3):
            yield row
        raise KeyError

    cursor.execute("CREATE TABLE many (a text)")
    with suppress(KeyError):
        cursor.executemany("INSERT INTO many VALUES (?)", rows())
    assert cursor.execute("SELECT count(DISTINCT a) FROM many").fetchall() == [(3,)]


def test_the_shell_prints_what_psql_prints(cluster):
    query = (
        """SELECT true, ARRAY['a b'], '1 mon'::interval, '"é\u00a0"'::jsonb, 1e-9, 1e15::float8"""
    )
    psql = [Server.program("psql"), "-XAF\t", "-Pfooter=off", "-c", query, cluster.places["db2"]]
    assert (
        cluster.sql(f"\\use db2\n{query}; COMMIT")
        == f"{subprocess.check_output(psql, text=True)}committed\n"
    )


def test_the_shell_prints_sqlites_own_text(cluster):
    script = "CREATE TABLE v (a BOOLEAN, b DECIMAL); INSERT INTO v VALUES (1, 1e100) RETURNING *; ROLLBACK"
    assert cluster.sql(script).startswith("a\tb\n1\t1.0e+100\n")


def test_begin_applies_to_every_database_and_a_setting_to_the_next_statement(cluster):
    said = cluster.sql(
        """BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1; \\use db2
        SHOW transaction_isolation; COMMIT;
        SET default_transaction_isolation = serializable; SHOW transaction_isolation; ROLLBACK;
        SET TIME ZONE 3; COMMIT;
        \\use db1
        PRAGMA foreign_keys = OFF"""
    )
    assert "repeatable read\ntransaction_isolation\nserializable" in said
    assert "no COMMIT" in cluster.sql("PRAGMA user_version = 1", FAILED)


def test_a_repeated_commit_never_fails_after_it_has_succeeded(cluster):
    branch = uuid4().hex
    cluster.call("db1", "RunSql", branch=branch, number=1, sql="CREATE TABLE paid (a)")

    def commit():
        return cluster.call("teller", "Commit", branch=branch, statements={"db1": 1})["outcome"]

    assert [commit(), commit()] == ["Ok", "Ok"]
    cluster.take_down("teller")
    assert commit() == "Info"
    cluster.restart("teller")
    assert commit() == "Ok"
    cluster.restart("db1")
    assert commit() == "Info"
