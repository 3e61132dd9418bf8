"""Turns files into events: bytes into ``lines``, lines into ``records``, and files into one ``merged`` input."""
