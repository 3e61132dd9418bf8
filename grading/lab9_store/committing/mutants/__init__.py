"""Known bugs of part 9D."""
