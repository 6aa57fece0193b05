"""A stand-in for the HTTP API of a server, for `claviger.testing`. The whole client runs unchanged above it.

Its leases never expire: their holders are in this process, and renew them.
"""

from __future__ import annotations

import base64
import collections
import itertools
import json
import math
import urllib.parse
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from . import _background, _native
from ._clock import Instant, steady
from ._future import Future
from ._response import Call, Response
from ._results import (
    LOST,
    NO_RECORD,
    NOT_HOLDING,
    OTHER_CAPACITY,
    QUEUED,
    READ_WRITE_CAPACITY,
    Result,
    error,
    version_mismatch,
)
from ._url import Server

_PAGE = 50
_KEPT_CHANGES = 4096
# A watch checks this often for records and minimum hold times that have ended.
_EXPIRY_INTERVAL = 0.05


@dataclass(eq=False)
class _Request:
    fields: dict[str, Any]
    capacity: int
    permits: int
    token: int = 0
    granted_at: float = 0
    kept_until: float = 0
    cause: str = ""
    has_ended: bool = False
    """An ended grant stays for its minimum hold time."""
    changed: Future[None] = field(default_factory=lambda: Future(_background.workers()))

    def described(self) -> dict[str, Any]:
        fields = self.fields
        texts: dict[str, Any] = {name: fields[name] for name in ("name", "label", "actor") if name in fields}
        return {**texts, "token": self.token, "permits": self.permits}


class _Record(NamedTuple):
    value: bytes
    version: int
    written: float
    ttl: float

    def has_expired(self, now: float) -> bool:
        """Adds as the clock does, because the age can round to less than `ttl` after `advance(ttl)`."""
        return self.written + self.ttl <= now

    def time_left(self, now: float) -> float:
        """Subtracts the age, because `written + ttl - now` can round to more than `ttl`."""
        return max(0.0, self.ttl - (now - self.written))

    def described(self, key: str, now: float) -> dict[str, Any]:
        left = {} if self.ttl == math.inf else {"ttl_seconds": self.time_left(now)}
        return {"key": key, "version": self.version, "value_base64": base64.b64encode(self.value).decode(), **left}

    def listed(self, key: str, now: float) -> dict[str, Any]:
        return {"key": key, "version": self.version, "ends_in_seconds": None if self.ttl == math.inf else self.time_left(now)}


class MemoryBackend:
    """The locks and records. Thread-safe."""

    def __init__(self) -> None:
        self.clock_offset = 0.0
        self._mutex = _native.mutex()
        self._numbers = itertools.count(1)
        self._requests: dict[str, _Request] = {}
        self._deleted: set[str] = set()
        self._locks: dict[str, list[_Request]] = {}
        self._records: dict[str, _Record] = {}
        self._position = 1
        self._changes: collections.deque[tuple[int, str, str, object]] = collections.deque(maxlen=_KEPT_CHANGES)
        self._changed: Future[None] | None = None

    def exchange(self, server: Server, call: Call, timeout: float, retried: bool) -> Response:
        sent, (path, _, query) = Instant.now(), call.path.partition("?")
        parameters = dict(urllib.parse.parse_qsl(query, keep_blank_values=True))
        if call.secret:
            result = self._request_call(call, "unused" in parameters)
        elif path == "changes":
            result = self._watch(call, parameters)
        else:
            with self._mutex:
                result = {"record": self._record, "records": self._list, "lock": self._lock}[path](call, parameters)
        return result.response(server, sent, retried)

    def close(self) -> None:
        pass

    def forget_after_fork(self) -> None:
        self._mutex, self._changed = _native.mutex(), None

    def advance(self, seconds: float) -> None:
        with self._mutex:
            self.clock_offset += seconds
            for name in list(self._locks):
                for request in self._settle(name):
                    self._wake(request)

    def holders(self, name: str) -> list[int]:
        """Returns the tokens of the grants that have not ended."""
        with self._mutex:
            return [each.token for each in self._settle(name) if each.token and not each.has_ended]

    def waiters(self, name: str) -> int:
        with self._mutex:
            return sum(not each.token for each in self._settle(name))

    def revoke(self, name: str, tokens: list[int]) -> None:
        with self._mutex:
            for request in self._settle(name):
                if request.token in tokens:
                    self._end(request, unused=True, cause="revoked")

    def _now(self) -> float:
        return steady() + self.clock_offset

    def _request_call(self, call: Call, unused: bool) -> Result:
        until = self._now() + call.wait
        while True:
            with self._mutex:
                if call.method == "DELETE":
                    return self._delete(call.secret, unused)
                if call.method == "PUT" and call.secret not in self._requests and call.secret not in self._deleted:
                    rejection = self._add(call.secret, json.loads(call.body or b""))
                    if rejection is not None:
                        return rejection
                request = self._requests.get(call.secret)
                if request is None or request.has_ended:
                    return LOST
                others, now = self._settle(request.fields["name"]), self._now()
                if request.token and (call.method != "GET" or now >= until):
                    seconds = 0.98 * request.fields["ttl_seconds"]
                    return Result(200, {"state": "held", "token": request.token, "valid_seconds": seconds}, valid_from=Instant.now())
                if now >= until:
                    return QUEUED
                wakes = min([until, *(each.kept_until for each in others if each.has_ended)])
                changed = request.changed
            changed.wait(wakes - now)

    def _add(self, secret: str, fields: dict[str, Any]) -> Result | None:
        name, mode = fields["name"], fields.get("mode")
        capacity = READ_WRITE_CAPACITY if mode else fields.get("capacity", 1)
        request = _Request(fields, capacity, capacity if mode == "write" else fields.get("permits", 1))
        others = self._settle(name)
        if others and others[0].capacity != capacity:
            return OTHER_CAPACITY
        self._locks[name] = [*others, request]
        self._settle(name)
        if not request.token and (not fields["wait_seconds"] or self._would_wait_forever(request)):
            self._end(request, unused=True)
            if fields["wait_seconds"]:
                return error(
                    409, "deadlock", "the request would wait forever. Take locks in the same order in all jobs"
                )
            holders = [{"label": each.fields["label"]} for each in others if each.token]
            return error(423, "busy", "the lock is taken", holders=holders)
        self._requests[secret] = request
        return None

    def _would_wait_forever(self, request: _Request) -> bool:
        """Lets every actor finish that can, and returns whether the request is then still without its grant."""
        if "actor" not in request.fields:
            return False
        stuck = {each for queue in self._locks.values() for each in queue if not each.token}
        while True:
            actors = {each.fields.get("actor") for each in stuck} - {None}
            served = set()
            for queue in self._locks.values():
                taken = sum(
                    each.permits
                    for each in queue
                    if each not in stuck and not each.has_ended and each.fields.get("actor") in actors
                )
                first = next((each for each in queue if each in stuck), None)
                if first is not None and taken + first.permits <= first.capacity:
                    served.add(first)
            if not served:
                return request in stuck
            stuck -= served

    def _delete(self, secret: str, unused: bool) -> Result:
        self._deleted.add(secret)
        request = self._requests.pop(secret, None)
        if request is None or request.has_ended:
            return LOST
        self._end(request, unused)
        return Result(204)

    def _end(self, request: _Request, unused: bool, cause: str = "released") -> None:
        request.has_ended = True
        if unused:
            request.kept_until = 0
        request.cause = "minimum_time_ended" if request.kept_until > self._now() else cause
        self._wake(request)
        waiting = [each for each in self._settle(request.fields["name"]) if not each.token]
        if waiting and request.kept_until:
            self._wake(waiting[0])  # Its call must wake when the minimum hold time ends.

    def _settle(self, name: str) -> list[_Request]:
        """Grants in order what is free, and returns the holders and waiters."""
        now, queue = self._now(), []
        ended = []
        for each in self._locks.pop(name, ()):
            if not each.has_ended or each.kept_until > now:
                queue.append(each)
            elif each.token:
                ended.append(each)
        for each in ended:
            end = {"type": "ended", "cause": each.cause, "held_seconds": now - each.granted_at}
            self._record_change("locks", name, {**end, "free": not queue and each is ended[-1], **each.described()})
        taken = 0
        for request in queue:
            taken += request.permits
            if not request.token:
                if taken > request.capacity:
                    break
                request.token, request.granted_at = next(self._numbers), now
                self._record_change("locks", name, {"type": "granted", **request.described()})
                request.kept_until = now + request.fields.get("at_least_seconds", 0)
                self._wake(request)
        if queue:
            self._locks[name] = queue
        return queue

    def _wake(self, request: _Request) -> None:
        changed, request.changed = request.changed, Future(_background.workers())
        changed.set()

    def _record_change(self, of: str, name: str, change: object) -> None:
        self._position += 1
        self._changes.append((self._position, of, name, change))
        changed, self._changed = self._changed, None
        if changed is not None:
            changed.set()

    def _watch(self, call: Call, parameters: dict[str, str]) -> Result:
        def matches(name: str) -> bool:
            return name == parameters["name"] if "name" in parameters else name.startswith(parameters["prefix"])

        of, after, until = parameters["of"], int(parameters["after"]), steady() + call.wait
        while True:
            with self._mutex:
                # The snapshot comes first, because it ends what has expired.
                if of == "records":
                    keys = sorted(filter(matches, self._records))
                    items = [record.described(key, self._now()) for key in keys if (record := self._unexpired(key))]
                else:
                    names = sorted(filter(matches, self._locks))
                    items = [each.described() for name in names for each in self._settle(name) if each.token]
                if after < self._position - len(self._changes):
                    return Result(200, {"position": str(self._position), "snapshot": items})
                changes = [it for at, kind, name, it in self._changes if at > after and kind == of and matches(name)]
                if changes or steady() >= until:
                    return Result(200, {"position": str(self._position), "changes": changes})
                after = self._position
                changed = self._changed = self._changed or Future(_background.workers())
            changed.wait(_EXPIRY_INTERVAL)

    def _unexpired(self, key: str) -> _Record | None:
        if key in self._records and self._records[key].has_expired(self._now()):
            self._remove(key, "expired")
        return self._records.get(key)

    def _remove(self, key: str, cause: str) -> None:
        if self._records.pop(key, None):
            self._record_change("records", key, {"type": "removed", "key": key, "cause": cause})

    def _lock(self, _: Call, parameters: dict[str, str]) -> Result:
        holders = [{"token": each.token} for each in self._settle(parameters["name"]) if each.token]
        return Result(200, {"lock": {"holders": holders}})

    def _list(self, _: Call, parameters: dict[str, str]) -> Result:
        now, prefix, after = self._now(), parameters["q"], parameters["after"]
        keys = sorted(
            key
            for key, each in self._records.items()
            if key.startswith(prefix) and key > after and not each.has_expired(now)
        )
        page = [self._records[key].listed(key, now) for key in keys[:_PAGE]]
        return Result(200, {"records": page, "more": len(keys) > _PAGE})

    def _record(self, call: Call, parameters: dict[str, str]) -> Result:
        key, now = parameters["key"], self._now()
        record = self._unexpired(key)
        if call.method == "GET":
            return NO_RECORD if record is None else Result(200, record.value, f'"{record.version}"')
        for name, token in urllib.parse.parse_qsl(call.headers.get("Claviger-Fence", "")):
            if not any(each.token == int(token) and not each.has_ended for each in self._settle(name)):
                return NOT_HOLDING
        expected = '"0"' if "If-None-Match" in call.headers else call.headers.get("If-Match")
        if expected not in (None, f'"{record.version if record else 0}"'):
            return version_mismatch(record.version if record else 0)
        if call.method == "DELETE":
            self._remove(key, "deleted")
            return NO_RECORD if record is None else Result(204)
        record = self._records[key] = _Record(
            call.body or b"", next(self._numbers), now, float(parameters.get("ttl", math.inf))
        )
        self._record_change("records", key, {"type": "put", **record.described(key, now)})
        return Result(204, b"", f'"{record.version}"')
