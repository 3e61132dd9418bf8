"""The unit tests of parts 9F1 and 9F2."""
