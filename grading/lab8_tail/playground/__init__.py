"""Lab 8's services behind an HTTP front, for ``curl`` and ``wrk``. docs/labs/lab8-http.md is the manual."""
