"""Compares the types of the Node package with those of a release, and runs a program with either."""
import functools
import re
import shutil
from collections.abc import Iterator
from pathlib import Path
from subprocess import run

from place import ROOT, Place, require
from releases import Release
from user_docs import UserDocs

ENTRY = "clients/node/src/index.ts"


@functools.cache
def install_typescript() -> None:
    require(run([ROOT / "clients/node/install-tools"], check=False).returncode == 0, "TypeScript cannot be installed, see above")


def is_shown(line: str, words: set[str]) -> bool:
    """A line begins with the way from the module to a member, such as `claviger.connect().withLock(options).actor`."""
    members = re.findall(r"\.([A-Za-z]\w*)", line.split()[0])
    return words.issuperset(members[:-1] if line.endswith(" is required") else members)


def compare(old: Path, new: Path, docs: UserDocs) -> Iterator[str]:
    """Compares the exports of two modules."""
    install_typescript()
    done = run(["node", ROOT / "lab/compatibility/node-signatures.mjs", old, new], capture_output=True, text=True, check=False)
    require(done.returncode == 0, done.stderr)
    *found, count = done.stdout.splitlines()
    require(int(count), "TypeScript has found no member of the API")
    words = docs.words("node")
    yield from (line for line in found if is_shown(line, words))
    print(f"      compared {count} types")


def build(place: Place, checkout: Path, package: Path) -> None:
    """Builds the package of a checkout in another folder, unless that is done."""
    if package.exists():
        return
    install_typescript()
    shutil.copytree(checkout / "clients/node", package, ignore=shutil.ignore_patterns("node_modules", "dist", "test"))
    (package / "node_modules").symlink_to(ROOT / "clients/node/node_modules")
    place.run("npm", "run", "--silent", "--prefix", package, "build")


def use(place: Place, checkout: Path, url: str) -> set[str]:
    """Returns what a program gets from the package of a checkout."""
    package = place.folder / "node" / checkout.name
    build(place, checkout, package)
    return set(place.run("node", ROOT / "lab/compatibility/node-program.mjs", package, url).splitlines())


def breaks(_: object, release: Release) -> Iterator[str]:
    return compare(release.checkout / ENTRY, ROOT / ENTRY, release.docs)
