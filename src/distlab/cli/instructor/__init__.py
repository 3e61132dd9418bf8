"""The commands for instructors and lab authors."""
