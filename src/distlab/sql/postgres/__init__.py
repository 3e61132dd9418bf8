"""Sessions in PostgreSQL. This package needs psycopg."""

from distlab.sql.postgres.connection import PostgresConnection, ServerError
from distlab.sql.postgres.session import BACKEND_COLUMNS, PostgresSession

__all__ = ["BACKEND_COLUMNS", "PostgresConnection", "PostgresSession", "ServerError"]
