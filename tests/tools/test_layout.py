"""The source tree stays small enough to browse."""

from pathlib import Path

SOURCE = Path(__file__).resolve().parents[2] / "src"


def test_no_package_has_more_than_25_modules():
    sizes = {
        file.parent: len(list(file.parent.glob("*.py"))) for file in SOURCE.rglob("__init__.py")
    }
    assert sizes
    assert {package.name: size for package, size in sizes.items() if size > 25} == {}
