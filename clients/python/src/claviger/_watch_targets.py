"""The two targets of a watch: records and locks."""

from __future__ import annotations

import abc
import base64
import itertools
from collections.abc import Iterable
from typing import Any, Generic, TypeVar

from . import _arguments
from ._errors import RejectedError
from ._store import MAX_KEY_LENGTH, Record, RecordStore, is_listed
from .changes import Ended, Granted, Holder, LockChange, LockSnapshot, Put, RecordChange, RecordSnapshot, Removed

C = TypeVar("C")
T = TypeVar("T")

_MAX_ENTRIES = 10_000
_MAX_BYTES = 4 << 20
_MAX_DATABASE_HOLDERS = 1000


class WatchTarget(abc.ABC, Generic[C]):
    of: str
    max_length: int

    def __init__(self, argument: str, name: object) -> None:
        self.is_prefix = argument == "prefix"
        self.name = "" if self.is_prefix and name == "" else _arguments.text(argument, name, self.max_length)
        self.failed = f"cannot watch the {self.of} {self.name!r}"

    @abc.abstractmethod
    def snapshot(self, items: list[dict[str, Any]]) -> C: ...

    @abc.abstractmethod
    def change(self, item: dict[str, Any]) -> C | None:
        """Returns None for a change that the caller does not see."""

    @abc.abstractmethod
    def read(self, store: RecordStore, before: C | None) -> C:
        """Reads a snapshot from a database."""

    def _limited(
        self, entries: Iterable[T], maximum: int = _MAX_ENTRIES, remedy: str = "Use a longer prefix"
    ) -> list[T]:
        first = list(itertools.islice(entries, maximum + 1))
        if len(first) > maximum:
            raise RejectedError(
                f"{self.failed}: it has more than {maximum} entries. {remedy}", code="snapshot_too_large"
            )
        return first


class WatchedRecords(WatchTarget[RecordChange]):
    of, max_length = "records", MAX_KEY_LENGTH

    def snapshot(self, items: list[dict[str, Any]]) -> RecordChange:
        return RecordSnapshot(tuple(_record(item) for item in items if is_listed(item["key"], self.name)))

    def change(self, item: dict[str, Any]) -> RecordChange | None:
        if item["type"] not in ("put", "removed") or not is_listed(item["key"], self.name):
            return None
        return Put(_record(item)) if item["type"] == "put" else Removed(item["key"], item["cause"] == "expired")

    def read(self, store: RecordStore, before: RecordChange | None) -> RecordChange:
        earlier = before.records if isinstance(before, RecordSnapshot) else ()
        known = {(each.key, each.version): each for each in earlier}
        listed = self._limited(store.versions(self.name, "")) if self.is_prefix else [(self.name, 0)]
        records = [known.get((key, version)) or store.get(key) for key, version in listed]
        return RecordSnapshot(tuple(filter(None, records)))


class WatchedLocks(WatchTarget[LockChange]):
    of, max_length = "locks", _arguments.MAX_NAME_LENGTH

    def snapshot(self, items: list[dict[str, Any]]) -> LockChange:
        return LockSnapshot(tuple(map(_holder, items)))

    def change(self, item: dict[str, Any]) -> LockChange | None:
        if item["type"] == "granted":
            return Granted(_holder(item))
        if item["type"] != "ended":
            return None
        return Ended(_holder(item), item["cause"], item["held_seconds"], item.get("free", False))

    def read(self, store: RecordStore, before: LockChange | None) -> LockChange:
        names = sorted(set(self._limited(store.lock_names(self.name)))) if self.is_prefix else [self.name]
        return LockSnapshot(
            tuple(
                Holder(name, each["token"], each["permits"], each["client"]["label"])
                for name in names
                for each in self._limited(store.holders(name), _MAX_DATABASE_HOLDERS - 1, "Use a server")
            )
        )


class SnapshotSizeTracker:
    """Follows the size that the next snapshot would have."""

    def __init__(self) -> None:
        self._sizes: dict[object, int] | None = {}
        self._total = 0

    def exceeds_limit(self, change: object) -> bool:
        """Notes a change. Returns True for the first one since a snapshot that makes the next one too large."""
        if isinstance(change, (RecordSnapshot, LockSnapshot)):
            self._sizes, self._total = {}, 0
        if self._sizes is None:
            return False
        for key, size in _entries(change):
            self._total += (size or 0) - self._sizes.pop(key, 0)
            if size is not None:
                self._sizes[key] = size
        if len(self._sizes) > _MAX_ENTRIES or self._total > _MAX_BYTES:
            self._sizes = None
        return self._sizes is None


def _entries(change: object) -> list[tuple[object, int | None]]:
    """Returns the size of each entry that a change sets, and None for one that it removes."""
    if isinstance(change, (RecordSnapshot, Put)):
        records = change.records if isinstance(change, RecordSnapshot) else (change.record,)
        return [(each.key, len(each.key) + len(each.value)) for each in records]
    if isinstance(change, (LockSnapshot, Granted)):
        holders = change.holders if isinstance(change, LockSnapshot) else (change.holder,)
        return [((each.name, each.token), len(each.name + each.label + (each.actor or ""))) for each in holders]
    if isinstance(change, Ended):
        return [((change.holder.name, change.holder.token), None)]
    return [(change.key, None)] if isinstance(change, Removed) else []


def _record(item: dict[str, Any]) -> Record:
    return Record(item["key"], base64.b64decode(item["value_base64"]), item["version"], item.get("ttl_seconds"))


def _holder(item: dict[str, Any]) -> Holder:
    return Holder(item["name"], item["token"], item["permits"], item["label"], item.get("actor"))
