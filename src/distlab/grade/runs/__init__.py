"""Running one scenario, and deriving further scenarios from it."""
