"""The calls for records (K1 to K7). They block, so they need a lane."""

from __future__ import annotations

import itertools
import os
import re
import urllib.parse
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from ._answer import Answer, Call
from ._clock import steady
from ._errors import ConflictError, LockLostError
from ._transport import Transport

MAX_KEY_LENGTH = 1024
MAX_VALUE_BYTES = 384 * 1024

# The server keeps the result of a write for 60 s (H6). A later copy would write again.
_MAX_REPEAT_SECONDS = 45.0
_OWN_PREFIX = ".claviger/"
_LOCKS_PER_PAGE = 50

Guard = tuple[str, int]
"""The name of a lock, and the token of a grant."""


@dataclass(frozen=True)
class Record:
    key: str
    value: bytes
    version: int
    """Greater than the version of every earlier write of the key."""
    time_left: float | None = field(default=None, compare=False)
    """In a watch, the seconds until the record expires, or None if it never does. Other calls do not tell."""

    @property
    def text(self) -> str:
        """The value, decoded as UTF-8."""
        return self.value.decode()


class Store:
    """The calls of one operation, whose arguments have been checked. Each is repeated for `limit` seconds at most."""

    def __init__(self, transport: Transport, limit: float = float("inf")) -> None:
        self._transport = transport
        self._limit = limit
        self._since = steady()
        self.is_needed = True
        """Is cleared when the caller has left, so that no late write overtakes its next one."""

    def get(self, key: str) -> Record | None:
        failed = f"cannot read the record {key!r}"
        answer = self.read(failed, Call("GET", _path(key)))
        if _is_absent(answer):
            return None
        version = _version(answer)
        if version is None:
            raise answer.refusal(failed)
        return Record(key, answer.body, version)

    def put(self, key: str, value: bytes, ttl: float | None, version: int | None, guard: Guard | None) -> int:
        """Writes a record if it has the version. 0 stands for an absent record, and None for any."""
        path, failed = _path(key) if ttl is None else f"{_path(key)}&ttl={ttl:.3f}", f"cannot write the record {key!r}"
        headers = {"Content-Type": "application/octet-stream", **_write_headers(version, guard)}
        answer = self._write(failed, Call("PUT", path, value, headers))
        written = _version(answer)
        if written is None:
            raise answer.refusal(failed, changes=True)
        return written

    def delete(self, key: str, version: int | None, guard: Guard | None) -> bool:
        failed = f"cannot delete the record {key!r}"
        answer = self._write(failed, Call("DELETE", _path(key), None, _write_headers(version, guard)))
        if answer.status != 204 and not _is_absent(answer):
            raise answer.refusal(failed, changes=True)
        return answer.status == 204

    def versions(self, prefix: str, after: str) -> Iterator[tuple[str, int]]:
        """Yields the key and the version of each listed record."""
        failed = f"cannot list the records that begin with {prefix!r}"
        while self.is_needed:
            answer = self.read(failed, Call("GET", f"records?q={_quoted(prefix)}&after={_quoted(after)}"))
            page = _objects(answer, answer.fields.get("records"), "key", str, failed)
            yield from ((each["key"], each["version"]) for each in page if is_listed(each["key"], prefix))
            if not page or not answer.fields.get("more"):
                return
            after = page[-1]["key"]

    def lock_names(self, prefix: str) -> Iterator[str]:
        failed = f"cannot list the locks that begin with {prefix!r}"
        for page in itertools.count(1):
            answer = self.read(failed, Call("GET", f"locks?sort=name&page={page}&q={_quoted(prefix)}"))
            locks = _objects(answer, answer.fields.get("locks"), "name", str, failed)
            yield from (each["name"] for each in locks if each["name"].startswith(prefix))
            found = answer.fields.get("found")
            if not isinstance(found, int) or page * _LOCKS_PER_PAGE >= found:
                return

    def holders(self, name: str) -> list[dict[str, Any]]:
        """Returns up to 100 holders of a lock."""
        failed = f"cannot read the holders of the lock {name!r}"
        answer = self.read(failed, Call("GET", f"lock?name={_quoted(name)}"))
        lock = answer.fields.get("lock")
        if lock is None and answer.status == 200 and answer.text("name"):
            return []
        return _objects(answer, lock.get("holders") if isinstance(lock, dict) else None, "token", int, failed)

    def tokens(self, name: str) -> list[int]:
        return [each["token"] for each in self.holders(name)]

    def read(self, failed: str, call: Call) -> Answer:
        return self._send(failed, call, self._limit)

    def _write(self, failed: str, call: Call) -> Answer:
        answer = self._send(failed, call, min(self._limit, _MAX_REPEAT_SECONDS))
        if answer.status == 412 and answer.code:
            kind = LockLostError if answer.code == "not_holding" else ConflictError
            raise kind(f"{failed}: {answer.reason}. Nothing was changed")
        return answer

    def _send(self, failed: str, call: Call, limit: float) -> Answer:
        transport, since = self._transport, self._since
        if transport.has_failed_since(since):
            limit -= steady() - since
        try:
            within = min(transport.patience(since), limit)
            return transport.send(failed, lambda: call, within, since=since, needed=lambda: self.is_needed)
        finally:
            self._since = steady()


def is_listed(key: str, prefix: str) -> bool:
    """The records of jobs and pools appear only if the prefix asks for them."""
    return prefix.startswith(_OWN_PREFIX) or not key.startswith(_OWN_PREFIX)


def _quoted(text: str) -> str:
    return urllib.parse.quote(text, safe="")


def _path(key: str) -> str:
    return "record?key=" + _quoted(key)


def _write_headers(version: int | None, guard: Guard | None) -> dict[str, str]:
    headers = {"Idempotency-Key": os.urandom(24).hex()}
    if version == 0:
        headers["If-None-Match"] = "*"
    elif version is not None:
        headers["If-Match"] = f'"{version}"'
    if guard is not None:
        headers["Claviger-Fence"] = f"{_quoted(guard[0])}={guard[1]}"
    return headers


def _objects(answer: Answer, objects: object, name: str, kind: type, failed: str) -> list[dict[str, Any]]:
    """Returns a list of the answer, whose objects must have a member."""
    if answer.status == 200 and isinstance(objects, list):
        if all(isinstance(each, dict) and isinstance(each.get(name), kind) for each in objects):
            return objects
    raise answer.refusal(failed)


def _is_absent(answer: Answer) -> bool:
    """A 404 of a proxy or of an older server says nothing about the record."""
    return answer.status == 404 and answer.code == "no_record"


def _version(answer: Answer) -> int | None:
    tag = re.fullmatch(r'(?:W/)?"([0-9]{1,16})(?:-+\w+)?"', answer.etag)
    return int(tag[1]) if tag and 200 <= answer.status < 300 else None
