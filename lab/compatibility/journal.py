"""Reads the journal of a node of format 1, to prove that a fixture has the accident that it is named after."""
import struct
from pathlib import Path
from typing import NamedTuple

SECTOR, HEADER = 512, 20
COMMAND, MEMBERS, VOTE, SNAPSHOT = 1, 2, 3, 4


class Record(NamedTuple):
    form: bytes
    segment: Path
    last_sector: int  # the position of the last sector of its block

    @property
    def kind(self) -> int:
        return self.form[0]

    @property
    def entry(self) -> int:
        """Returns the index of a command or of members."""
        return int.from_bytes(self.form[1:9], "big")

    @property
    def members(self) -> list[int]:
        """Returns the numbers of the members and of those before a change that is under way."""
        return [names.count(b"=") for names in self.form[25:].split(b";")]


def records(node: Path) -> list[Record]:
    """Returns the records of the newest segment."""
    segment = max((file for file in (node / "cluster/log").iterdir() if file.name.isdigit()), key=lambda file: int(file.name))
    content = segment.read_bytes()
    pad, at, found = content[:SECTOR], SECTOR, []

    def plain(length: int) -> bytes:
        mask = (pad * (length // SECTOR + 1))[:length]
        return (int.from_bytes(content[at:at + length], "big") ^ int.from_bytes(mask, "big")).to_bytes(length, "big")

    while any(content[at:at + SECTOR]):
        length = HEADER + int.from_bytes(plain(4), "big")
        block, position, end = plain(length), HEADER, at + -(-length // SECTOR) * SECTOR
        while position < length:
            size, = struct.unpack_from(">i", block, position)
            found.append(Record(block[position + 4:position + 4 + size], segment, end - SECTOR))
            position += 4 + size
        at = end
    return found


def last_members(node: Path) -> list[int]:
    return [record for record in records(node) if record.kind == MEMBERS][-1].members


def tear(node: Path, marker: bytes) -> None:
    """Does what a power loss can do to the block with a marker: its last sector and all later ones were not written."""
    record = next(record for record in records(node) if marker in record.form)
    with record.segment.open("r+b") as file:
        file.seek(record.last_sector)
        file.write(bytes(record.segment.stat().st_size - record.last_sector))
