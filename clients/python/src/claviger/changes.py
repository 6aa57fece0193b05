"""The changes that a watch yields. The first is a snapshot, and so is the change after a gap (W1)."""

from __future__ import annotations

from dataclasses import dataclass, field

from ._store import Record

__all__ = [
    "Ended",
    "Granted",
    "Holder",
    "LockChange",
    "LockSnapshot",
    "Put",
    "RecordChange",
    "RecordSnapshot",
    "Removed",
]


@dataclass(frozen=True)
class RecordSnapshot:
    """All watched records, in the order of their keys. It replaces what the watcher knows."""

    records: tuple[Record, ...]


@dataclass(frozen=True)
class Put:
    record: Record


@dataclass(frozen=True)
class Removed:
    key: str
    expired: bool


@dataclass(frozen=True)
class Holder:
    name: str
    """The name of the lock."""
    token: int
    permits: int
    label: str
    actor: str | None = field(default=None, compare=False)


@dataclass(frozen=True)
class LockSnapshot:
    """All holders of the watched locks. It replaces what the watcher knows."""

    holders: tuple[Holder, ...]


@dataclass(frozen=True)
class Granted:
    holder: Holder


@dataclass(frozen=True)
class Ended:
    holder: Holder
    cause: str
    """Such as "released", "lease_expired" or "revoked". Later servers may have more."""
    held: float
    """The seconds since the grant."""
    free: bool = field(default=False, compare=False)
    """Whether the lock became free: this was its last holder, and no other follows at once."""


RecordChange = RecordSnapshot | Put | Removed
LockChange = LockSnapshot | Granted | Ended
