"""Adds the sums on standard input to a table, each exactly once."""

import json
import sys

from distlab import sql

ADD = "INSERT INTO totals VALUES (?, ?) ON CONFLICT DO UPDATE SET cents = cents + excluded.cents"
ADVANCE = "UPDATE progress SET next = ? + 1 WHERE next <= ?"

connection = sql.connect()
totals, progress = connection.cursor("db1"), connection.cursor("db2")
loaded = 0
for line in sys.stdin:
    offset, message = line.split(maxsplit=1)
    window = json.loads(message)
    with connection:  # both databases commit, or neither
        if progress.execute(ADVANCE, [int(offset), int(offset)]).rowcount:
            totals.execute(ADD, [window["key"], window["value"]])
            loaded += 1
print("loaded", loaded, "sums")
