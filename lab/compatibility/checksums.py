"""Notices when a fixture is changed or deleted, which would hide a break."""
import hashlib
from pathlib import Path

from place import ROOT, require

RELEASED = ROOT / "lab/compatibility/released-data"
LIST = "SHA256SUMS"


def checksum(file: Path) -> str:
    return hashlib.sha256(file.read_bytes()).hexdigest()


def record(folder: Path, fixture: Path) -> None:
    with (folder / LIST).open("a") as sums:
        for file in sorted(fixture.iterdir()):
            print(f"{checksum(file)}  {file.relative_to(folder)}", file=sums)


def verify(folder: Path) -> None:
    recorded = {line[66:]: line[:64] for line in (folder / LIST).read_text().splitlines()}
    found = {str(file.relative_to(folder)): checksum(file) for file in folder.glob("*/*/*")}
    require(recorded, f"{folder / LIST} is empty")
    for name in sorted(recorded.keys() | found.keys()):
        require(name in recorded, f"{name} is not in {LIST}. See 'A new release' in lab/compatibility/README.md")
        require(found.get(name) == recorded[name],
                f"{name} was {'changed' if name in found else 'deleted'}. Restore it: the files of a release never "
                "change. Data that does not open needs a migration")
