"""The checks for a Raft that describes itself with ``describe_raft`` (docs/labs/lab13-raft.md). They cost no points."""
