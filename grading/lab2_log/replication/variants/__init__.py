"""Correct implementations of parts 2B and 2C whose observable behavior differs from the reference solution's."""
