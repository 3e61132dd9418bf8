"""``distlab log``: a command-line client for lab 2's log."""
