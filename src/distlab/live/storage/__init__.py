"""A node's disk and the shared store, on real files."""
