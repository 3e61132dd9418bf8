"""The peer of lab 8's benchmark."""
