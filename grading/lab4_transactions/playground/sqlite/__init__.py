"""Prepared transactions for SQLite, which has none.

To prepare, a ``session`` checks that SQLite would commit (``gate``), and saves the changed pages in a ``redo`` file.
Running the statements again would be wrong for ``random()``, and SQLite's changesets omit ``CREATE TABLE``. The
session keeps its write lock and normally just commits, so only recovery (``database``) reads that file.

Each transaction writes a random *marker* to the header field ``application_id``, which tells recovery whether the
commit has happened.
"""

from grading.lab4_transactions.playground.sqlite.database import Sqlite

__all__ = ["Sqlite"]
