"""The steps of parts 2D1 to 2D3, and the checks that only they use."""
