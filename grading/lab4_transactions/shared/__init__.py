"""Families of random scenarios that all parts of lab 4 use, and what their judges may expect of such runs."""
