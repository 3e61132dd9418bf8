"""Recording a live run: its trace, its logs and its directory."""
