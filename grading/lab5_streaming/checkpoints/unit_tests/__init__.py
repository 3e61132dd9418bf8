"""The unit tests of parts 5D1 and 5D2."""
