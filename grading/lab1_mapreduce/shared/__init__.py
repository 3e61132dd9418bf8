"""The code that lab 1 shares with its own jobs and with later labs."""
