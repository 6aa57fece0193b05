"""A stand-in for the HTTP API of a server, for `claviger.testing`. The whole client runs unchanged above it.

Its leases never expire: their holders are in this process, and renew them.
"""

from __future__ import annotations

import itertools
import json
import math
import urllib.parse
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from . import _background, _native
from ._answer import Answer, Call
from ._clock import Instant, steady
from ._pending import Pending
from ._url import Server

_READ_WRITE_CAPACITY = 2**31 - 1
_PAGE = 50


class _Reply(NamedTuple):
    status: int
    body: object = b""
    etag: str = ""


def _error(status: int, code: str, message: str, **more: object) -> _Reply:
    return _Reply(status, {"code": code, "message": message, **more})


_NO_RECORD = _error(404, "no_record", "the record does not exist")
_GONE = _error(410, "lost", "the request has expired, or never existed. Stop the work under its lock")


@dataclass(eq=False)
class _Request:
    fields: dict[str, Any]
    capacity: int
    permits: int
    token: int = 0
    kept_until: float = 0
    has_ended: bool = False
    """An ended grant stays for its minimum hold time."""
    changed: Pending[None] = field(default_factory=lambda: Pending(_background.workers()))


class _Record(NamedTuple):
    value: bytes
    version: int
    ends: float


class Memory:
    """The locks and records. Thread-safe."""

    def __init__(self) -> None:
        self.skipped = 0.0
        self._mutex = _native.mutex()
        self._numbers = itertools.count(1)
        self._requests: dict[str, _Request] = {}
        self._deleted: set[str] = set()
        self._locks: dict[str, list[_Request]] = {}
        self._records: dict[str, _Record] = {}

    def exchange(self, server: Server, call: Call, timeout: float, repeated: bool) -> Answer:
        sent, (path, _, query) = Instant.now(), call.path.partition("?")
        parameters = dict(urllib.parse.parse_qsl(query, keep_blank_values=True))
        if call.secret:
            reply = self._request_call(call, "unused" in parameters)
        else:
            with self._mutex:
                reply = {"record": self._record, "records": self._list, "lock": self._lock}[path](call, parameters)
        body = reply.body if isinstance(reply.body, bytes) else json.dumps(reply.body).encode()
        return Answer(server, reply.status, body, reply.etag, sent, repeated)

    def close(self) -> None:
        pass

    def forget_after_fork(self) -> None:
        self._mutex = _native.mutex()

    def advance(self, seconds: float) -> None:
        with self._mutex:
            self.skipped += seconds
            for name in list(self._locks):
                for request in self._settle(name):
                    self._tell(request)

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
                    self._end(request, unused=True)

    def _now(self) -> float:
        return steady() + self.skipped

    def _request_call(self, call: Call, unused: bool) -> _Reply:
        until = self._now() + call.wait
        while True:
            with self._mutex:
                if call.method == "DELETE":
                    return self._delete(call.secret, unused)
                if call.method == "PUT" and call.secret not in self._requests and call.secret not in self._deleted:
                    refusal = self._add(call.secret, json.loads(call.body or b""))
                    if refusal is not None:
                        return refusal
                request = self._requests.get(call.secret)
                if request is None or request.has_ended:
                    return _GONE
                others, now = self._settle(request.fields["name"]), self._now()
                if request.token and (call.method != "GET" or now >= until):
                    seconds = 0.98 * request.fields["ttl_seconds"]
                    return _Reply(200, {"state": "held", "token": request.token, "valid_seconds": seconds})
                if now >= until:
                    return _error(429, "queued", "the request is in the queue", state="queued")
                wakes = min([until, *(each.kept_until for each in others if each.has_ended)])
                changed = request.changed
            changed.wait(wakes - now)

    def _add(self, secret: str, fields: dict[str, Any]) -> _Reply | None:
        name, mode = fields["name"], fields.get("mode")
        capacity = _READ_WRITE_CAPACITY if mode else fields.get("capacity", 1)
        request = _Request(fields, capacity, capacity if mode == "write" else fields.get("permits", 1))
        others = self._settle(name)
        if others and others[0].capacity != capacity:
            message = "the lock is in use with another capacity or mode. All requests for a name must agree on it"
            return _error(409, "other_capacity", message)
        self._locks[name] = [*others, request]
        self._settle(name)
        if not request.token and (not fields["wait_seconds"] or self._would_wait_forever(request)):
            self._end(request, unused=True)
            if fields["wait_seconds"]:
                return _error(
                    409, "deadlock", "the request would wait forever. Take locks in the same order in all jobs"
                )
            holders = [{"label": each.fields["label"]} for each in others if each.token]
            return _error(423, "busy", "the lock is taken", holders=holders)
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

    def _delete(self, secret: str, unused: bool) -> _Reply:
        self._deleted.add(secret)
        request = self._requests.pop(secret, None)
        if request is None or request.has_ended:
            return _GONE
        self._end(request, unused)
        return _Reply(204)

    def _end(self, request: _Request, unused: bool) -> None:
        request.has_ended = True
        if unused:
            request.kept_until = 0
        self._tell(request)
        waiting = [each for each in self._settle(request.fields["name"]) if not each.token]
        if waiting and request.kept_until:
            self._tell(waiting[0])  # Its call must wake when the minimum hold time ends.

    def _settle(self, name: str) -> list[_Request]:
        """Grants in order what is free, and returns the holders and waiters."""
        now = self._now()
        queue = [each for each in self._locks.pop(name, ()) if not each.has_ended or each.kept_until > now]
        taken = 0
        for request in queue:
            taken += request.permits
            if not request.token:
                if taken > request.capacity:
                    break
                request.token = next(self._numbers)
                request.kept_until = now + request.fields.get("at_least_seconds", 0)
                self._tell(request)
        if queue:
            self._locks[name] = queue
        return queue

    def _tell(self, request: _Request) -> None:
        changed, request.changed = request.changed, Pending(_background.workers())
        changed.set()

    def _lock(self, _: Call, parameters: dict[str, str]) -> _Reply:
        holders = [{"token": each.token} for each in self._settle(parameters["name"]) if each.token]
        return _Reply(200, {"lock": {"holders": holders}})

    def _list(self, _: Call, parameters: dict[str, str]) -> _Reply:
        now, prefix, after = self._now(), parameters["q"], parameters["after"]
        keys = sorted(
            key for key, each in self._records.items() if key.startswith(prefix) and key > after and each.ends > now
        )
        return _Reply(200, {"records": [{"key": key} for key in keys[:_PAGE]], "more": len(keys) > _PAGE})

    def _record(self, call: Call, parameters: dict[str, str]) -> _Reply:
        key, now = parameters["key"], self._now()
        record = self._records.get(key)
        if record is not None and record.ends <= now:
            record = None
        if call.method == "GET":
            return _NO_RECORD if record is None else _Reply(200, record.value, f'"{record.version}"')
        for name, token in urllib.parse.parse_qsl(call.headers.get("Claviger-Fence", "")):
            if not any(each.token == int(token) and not each.has_ended for each in self._settle(name)):
                return _error(412, "not_holding", "the lock of the guard is not held with this token")
        expected = '"0"' if "If-None-Match" in call.headers else call.headers.get("If-Match")
        if expected not in (None, f'"{record.version if record else 0}"'):
            state = f"has the version {record.version}" if record else "does not exist"
            return _error(412, "version_mismatch", f"the record {state}")
        if call.method == "DELETE":
            self._records.pop(key, None)
            return _NO_RECORD if record is None else _Reply(204)
        record = self._records[key] = _Record(
            call.body or b"", next(self._numbers), now + float(parameters.get("ttl", math.inf))
        )
        return _Reply(204, b"", f'"{record.version}"')
