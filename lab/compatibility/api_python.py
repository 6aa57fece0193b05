"""Runs the two scripts that import a Python package, each in a process of its own."""
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from place import ROOT, Place, require
from releases import Release
from user_docs import UserDocs

GRIFFE = "griffelib==2.4.1"
SOURCES = "clients/python/src"


def interpreter() -> Path:
    """Returns a Python that has griffe."""
    venv = ROOT / "target/tools/griffe"
    installed = subprocess.run([ROOT / "lab/python-env", venv, GRIFFE], check=False)
    require(installed.returncode == 0, f"{GRIFFE} cannot be installed, see above")
    return venv / "bin/python"


def compare(place: Place, old: Path, new: Path, docs: UserDocs) -> Iterator[str]:
    """Compares the packages in two directories."""
    (words := place.folder / "python-words").write_text("\n".join(docs.words("python")), "utf-8")
    *found, count = place.run(interpreter(), "-B", ROOT / "lab/compatibility/python_signatures.py", old, new, words).splitlines()
    require(int(count), "griffe has found no member of the API")
    yield from found
    print(f"      compared {count} classes, functions and attributes")


def use(place: Place, checkout: Path, url: str) -> set[str]:
    """Returns what a program gets from the package of a checkout."""
    return set(place.run(sys.executable, "-B", ROOT / "lab/compatibility/python_program.py", checkout / SOURCES, url).splitlines())


def breaks(place: Place, release: Release) -> Iterator[str]:
    return compare(place, release.checkout / SOURCES, ROOT / SOURCES, release.docs)
