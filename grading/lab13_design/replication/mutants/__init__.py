"""Known bugs of part 13A."""
