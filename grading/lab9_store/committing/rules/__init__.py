"""The rules of a server that runs alone in part 9D."""
