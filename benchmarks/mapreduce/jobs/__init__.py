"""Word count as users write it."""
