"""The steps of parts 5D1 and 5D2, with the checks that only steps use."""
