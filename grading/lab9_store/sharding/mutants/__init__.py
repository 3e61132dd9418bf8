"""Known bugs of part 9C."""
