"""The two subjects of a watch: records and locks."""

from __future__ import annotations

import abc
import base64
import itertools
from collections.abc import Iterable
from typing import Any, Generic, TypeVar

from . import _arguments
from ._errors import RejectedError
from ._store import MAX_KEY_LENGTH, Record, Store, is_listed
from .changes import Ended, Granted, Holder, LockChange, LockSnapshot, Put, RecordChange, RecordSnapshot, Removed

C = TypeVar("C")
T = TypeVar("T")

_MAX_ENTRIES = 10_000
_MAX_LISTED_HOLDERS = 100


class Watched(abc.ABC, Generic[C]):
    of: str
    longest: int

    def __init__(self, argument: str, name: object) -> None:
        self.is_prefix = argument == "prefix"
        self.name = "" if self.is_prefix and name == "" else _arguments.text(argument, name, self.longest)
        self.failed = f"cannot watch the {self.of} {self.name!r}"

    @abc.abstractmethod
    def snapshot(self, items: list[dict[str, Any]]) -> C: ...

    @abc.abstractmethod
    def change(self, item: dict[str, Any]) -> C | None:
        """Returns None for a change that the caller does not see."""

    @abc.abstractmethod
    def read(self, store: Store, before: C | None) -> C:
        """Reads a snapshot from a server without watches."""

    def _limited(self, entries: Iterable[T], most: int = _MAX_ENTRIES, remedy: str = "Use a longer prefix") -> list[T]:
        first = list(itertools.islice(entries, most + 1))
        if len(first) > most:
            raise RejectedError(f"{self.failed}: it has more than {most} entries. {remedy}", code="snapshot_too_large")
        return first


class WatchedRecords(Watched[RecordChange]):
    of, longest = "records", MAX_KEY_LENGTH

    def snapshot(self, items: list[dict[str, Any]]) -> RecordChange:
        return RecordSnapshot(tuple(_record(item) for item in items if is_listed(item["key"], self.name)))

    def change(self, item: dict[str, Any]) -> RecordChange | None:
        if item["type"] not in ("put", "removed") or not is_listed(item["key"], self.name):
            return None
        return Put(_record(item)) if item["type"] == "put" else Removed(item["key"], item["cause"] == "expired")

    def read(self, store: Store, before: RecordChange | None) -> RecordChange:
        earlier = before.records if isinstance(before, RecordSnapshot) else ()
        known = {(each.key, each.version): each for each in earlier}
        listed = self._limited(store.versions(self.name, "")) if self.is_prefix else [(self.name, 0)]
        records = [known.get((key, version)) or store.get(key) for key, version in listed]
        return RecordSnapshot(tuple(filter(None, records)))


class WatchedLocks(Watched[LockChange]):
    of, longest = "locks", _arguments.MAX_NAME_LENGTH

    def snapshot(self, items: list[dict[str, Any]]) -> LockChange:
        return LockSnapshot(tuple(map(_holder, items)))

    def change(self, item: dict[str, Any]) -> LockChange | None:
        if item["type"] == "granted":
            return Granted(_holder(item))
        return Ended(_holder(item), item["cause"], item["held_seconds"]) if item["type"] == "ended" else None

    def read(self, store: Store, before: LockChange | None) -> LockChange:
        names = sorted(set(self._limited(store.lock_names(self.name)))) if self.is_prefix else [self.name]
        return LockSnapshot(
            tuple(
                Holder(name, each["token"], each["permits"], each["client"]["label"])
                for name in names
                for each in self._limited(store.holders(name), _MAX_LISTED_HOLDERS - 1, "Upgrade the server")
            )
        )


def _record(item: dict[str, Any]) -> Record:
    return Record(item["key"], base64.b64decode(item["value_base64"]), item["version"])


def _holder(item: dict[str, Any]) -> Holder:
    return Holder(item["name"], item["token"], item["permits"], item["label"])
