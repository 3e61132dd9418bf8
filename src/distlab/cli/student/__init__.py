"""The commands that students use."""
