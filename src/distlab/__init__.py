"""distlab: write a distributed program once, run it under every kind of trouble, see why it broke.

The package is used by its parts (a lab needs `distlab.core` only); this file holds the version.

PYTEST_DONT_REWRITE: without this marker, pytest warns if a plugin's package was imported before pytest started.
"""

from distlab.old_names import install

__version__ = "0.2.0"

install()
