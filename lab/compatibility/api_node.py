"""Compares the types of the Node package with those of a release."""
from collections.abc import Iterator
from pathlib import Path
from subprocess import run

from place import ROOT, require
from releases import Release

ENTRY = "clients/node/src/index.ts"


def compare(old: Path, new: Path) -> Iterator[str]:
    """Compares the exports of two modules."""
    require(run([ROOT / "clients/node/install-tools"], check=False).returncode == 0, "TypeScript cannot be installed, see above")
    done = run(["node", ROOT / "lab/compatibility/node-signatures.mjs", old, new], capture_output=True, text=True, check=False)
    require(done.returncode == 0, done.stderr)
    *found, count = done.stdout.splitlines()
    require(int(count), "TypeScript has found no member of the API")
    yield from found
    print(f"      node: compared {count} types")


def breaks(_: object, release: Release) -> Iterator[str]:
    if (release.checkout / ENTRY).exists():
        yield from compare(release.checkout / ENTRY, ROOT / ENTRY)
