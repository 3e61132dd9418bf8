"""``distlab jobs``: the command-line client of lab 3's scheduler."""
