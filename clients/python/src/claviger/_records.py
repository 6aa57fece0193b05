"""The key-value store (K1 to K6)."""

from __future__ import annotations

import re
import secrets
import urllib.parse
from dataclasses import dataclass

from . import _arguments, _background
from ._answer import Answer
from ._arguments import Duration
from ._errors import ConflictError, LockLostError
from ._lease import Lease
from ._process import Shares
from ._transport import Call

MAX_KEY_LENGTH = 1024
MAX_VALUE_BYTES = 384 * 1024

# The server keeps the result of a write for 60 s (H6). A later copy would write again.
_MAX_REPEAT_SECONDS = 45.0


@dataclass(frozen=True)
class Record:
    key: str
    value: bytes
    version: int
    """Greater than the version of every earlier write of the key."""

    @property
    def text(self) -> str:
        """The value, decoded as UTF-8."""
        return self.value.decode()


class Records:
    """The records of a server, from `Client.records`. Thread-safe.

    A write takes effect once, however often the client has to send it. It raises ConflictError if its condition is not
    met, and LockLostError if its guard is not held. After an UnavailableError with `maybe_applied`, a
    KeyboardInterrupt or a cancellation, it perhaps took effect.
    """

    def __init__(self, shares: Shares) -> None:
        self._shares = shares

    def get(self, key: str) -> Record | None:
        """Returns a record with every write that was confirmed before, or None."""
        call, failed = Call("GET", _path(key)), f"cannot read the record {key!r}"
        answer = self._shares.current().transport.send(failed, lambda: call)
        if _is_absent(answer):
            return None
        version = _version(answer)
        if version is None:
            raise answer.refusal(failed)
        return Record(key, answer.body, version)

    def put(
        self,
        key: str,
        value: bytes | str,
        *,
        ttl: Duration | None = None,
        if_version: int | None = None,
        if_absent: bool = False,
        guard: Lease | None = None,
    ) -> int:
        """Writes a record, and returns its version.

        ttl: the record expires this long after the write.
        if_version, if_absent: write only if the record has this version, or does not exist.
        guard: write only while the server counts this lease as held.
        """
        path = _path(key) if ttl is None else f"{_path(key)}&ttl={_arguments.seconds('ttl', ttl, 0.001):.3f}"
        headers = {"Content-Type": "application/octet-stream", **_conditions(if_version, if_absent, guard)}
        failed = f"cannot write the record {key!r}"
        answer = self._write(
            failed, Call("PUT", path, _arguments.data("value", value, MAX_VALUE_BYTES), headers), guard
        )
        version = _version(answer)
        if version is None:
            raise answer.refusal(failed, changes=True)
        return version

    def delete(self, key: str, *, if_version: int | None = None, guard: Lease | None = None) -> bool:
        """Deletes a record, and returns whether it existed. The conditions are those of `put`."""
        failed = f"cannot delete the record {key!r}"
        answer = self._write(failed, Call("DELETE", _path(key), None, _conditions(if_version, False, guard)), guard)
        if answer.status != 204 and not _is_absent(answer):
            raise answer.refusal(failed, changes=True)
        return answer.status == 204

    async def get_async(self, key: str) -> Record | None:
        """Like `get`, for a coroutine."""
        return await _background.start("record", lambda: self.get(key)).result_async()

    async def put_async(
        self,
        key: str,
        value: bytes | str,
        *,
        ttl: Duration | None = None,
        if_version: int | None = None,
        if_absent: bool = False,
        guard: Lease | None = None,
    ) -> int:
        """Like `put`, for a coroutine."""
        return await _background.start(
            "record", lambda: self.put(key, value, ttl=ttl, if_version=if_version, if_absent=if_absent, guard=guard)
        ).result_async()

    async def delete_async(self, key: str, *, if_version: int | None = None, guard: Lease | None = None) -> bool:
        """Like `delete`, for a coroutine."""
        return await _background.start(
            "record", lambda: self.delete(key, if_version=if_version, guard=guard)
        ).result_async()

    def _write(self, failed: str, call: Call, guard: Lease | None) -> Answer:
        transport = self._shares.current().transport
        if guard is not None:
            guard.check()
        once = Call(call.method, call.path, call.body, {**call.headers, "Idempotency-Key": secrets.token_urlsafe(24)})
        answer = transport.send(failed, lambda: once, min(transport.patience(), _MAX_REPEAT_SECONDS))
        if answer.status == 412 and answer.code:
            kind = LockLostError if answer.code == "not_holding" else ConflictError
            raise kind(f"{failed}: {answer.reason}. Nothing was changed")
        return answer


def _path(key: object) -> str:
    return "record?key=" + urllib.parse.quote(_arguments.text("key", key, MAX_KEY_LENGTH), safe="")


def _conditions(if_version: object, if_absent: object, guard: object) -> dict[str, str]:
    headers = {}
    if _arguments.flag("if_absent", if_absent):
        if if_version is not None:
            raise ValueError("if_absent cannot be combined with if_version")
        headers["If-None-Match"] = "*"
    if if_version is not None:
        headers["If-Match"] = f'"{_arguments.count("if_version", if_version, 2**53 - 1)}"'
    if guard is not None:
        if not isinstance(guard, Lease):
            raise TypeError(f"guard must be a Lease, not {type(guard).__name__}")
        headers["Claviger-Fence"] = f"{urllib.parse.quote(guard.name, safe='')}={guard.token}"
    return headers


def _is_absent(answer: Answer) -> bool:
    """A 404 of a proxy or of an older server says nothing about the record."""
    return answer.status == 404 and answer.code == "no_record"


def _version(answer: Answer) -> int | None:
    tag = re.fullmatch(r'(?:W/)?"([0-9]{1,16})(?:-+\w+)?"', answer.etag)
    return int(tag[1]) if tag and 200 <= answer.status < 300 else None
