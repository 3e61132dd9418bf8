"""The process that runs one node: its event loop, timers and jobs."""
