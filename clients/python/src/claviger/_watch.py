"""Follows /api/v1/changes (W1 to W3). A watch polls only when its caller wants the next change."""

from __future__ import annotations

import collections
import functools
import math
import random
import urllib.parse
from typing import Generic, TypeVar

from ._background import Lane
from ._clock import steady
from ._errors import AccessDeniedError, ClavigerError
from ._future import Future
from ._process import ContextRegistry, ProcessContext, closed
from ._response import Call
from ._sockets import CallCanceller
from ._store import RecordStore
from ._watch_targets import SnapshotSizeTracker, WatchTarget

C = TypeVar("C")

_WAIT = 10
_POLL_INTERVAL = 0.5
_RETRY_PAUSE = 2.0
_WARN_AFTER = 5.0
# A program that has not iterated for this long may have missed any number of changes.
_MAX_STALL = 10.0
_START = "0"
_HEADERS = {"Prefer": "return=minimal"}
# The application's generator may be seeded.
_random = random.Random()


class _WatchRequest:
    """One request to the server. It ends early with its watch or its client."""

    root = None

    def __init__(self, context: ProcessContext) -> None:
        self.context = context
        self.store = RecordStore(context.transport)
        self.canceller = CallCanceller()
        self.lane = Lane(context.workers, 1)
        self.ended: Future[None] = Future(context.workers)

    def abort(self, cause: str = "") -> None:
        self.store.is_needed = False
        self.ended.set()
        self.context.workers.submit(self.canceller.cancel)


class Watch(Generic[C]):
    """An iterator of `claviger.changes`, for `for` and `async for`. One caller iterates, and any thread may close it.

    After its first snapshot, it continues over any outage. It ends when it or its client is closed. A wait that is
    cancelled loses no change.
    """

    def __init__(self, contexts: ContextRegistry, target: WatchTarget[C]) -> None:
        if contexts.is_closed:
            raise closed()
        self._contexts, self._target = contexts, target
        self._changes: collections.deque[C] = collections.deque()
        self._request: _WatchRequest | None = None
        self._position = _START
        self._polled: C | None = None
        self._pause = 0.0
        self._snapshot_size = SnapshotSizeTracker()
        self._has_begun = self._has_warned = self._is_closed = self._is_partial = False
        self._failing_since: float | None = None
        self._may_wait = True  # A full server refuses waiting calls, and serves the others.
        self._is_behind = True  # Whether the program may lack changes.
        self._has_all = False  # Whether it lacks only those in `_changes`.
        self._yielded_at = math.inf

    @property
    def is_current(self) -> bool:
        """Whether the program knows the present state, as far as the client knows. It never blocks.

        It is False before the first snapshot, from a failed call until the loop has caught up, while the loop has not
        requested a change for 10 s, and after the end.
        """
        return not (self._is_behind or self._has_ended or steady() - self._yielded_at > _MAX_STALL)

    @property
    def is_partial(self) -> bool:
        """Whether the identity's roles cover only a part of the prefix, so that names may be hidden."""
        return self._is_partial

    def __iter__(self) -> Watch[C]:
        return self

    def __next__(self) -> C:
        try:
            self._resume()
            while (future := self._awaited()) is not None:
                future.wait()
            return self._take(StopIteration)
        finally:
            self._yielded_at = steady()

    def __aiter__(self) -> Watch[C]:
        return self

    async def __anext__(self) -> C:
        try:
            self._resume()
            while (future := self._awaited()) is not None:
                await future.wait_async()
            return self._take(StopAsyncIteration)
        finally:
            self._yielded_at = steady()

    def close(self) -> None:
        """Ends the iteration, also while it waits. A loop that is left with `break` does not need this."""
        self._is_closed = True
        if (current := self._request) is not None:
            current.abort()

    def __enter__(self) -> Watch[C]:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self) -> Watch[C]:
        return self

    async def __aexit__(self, *_: object) -> None:
        self.close()

    @property
    def _has_ended(self) -> bool:
        current = self._request
        return self._is_closed or self._contexts.is_closed or (current is not None and current.context.is_closed)

    def _resume(self) -> None:
        if steady() - self._yielded_at > _MAX_STALL:
            self._is_behind, self._has_all = True, False
        self._yielded_at = math.inf

    def _take(self, end: type[Exception]) -> C:
        if self._has_ended:
            raise end
        if self._has_all and len(self._changes) == 1:
            self._is_behind = False
        return self._changes.popleft()

    def _awaited(self) -> Future[None] | None:
        if self._changes or self._has_ended:
            return None
        if self._request is not None and self._request.ended.is_done:
            self._request.ended.outcome()
            self._request = None
            return self._awaited()
        if self._request is None:
            self._request = _WatchRequest(self._contexts.current())
        # An interrupt may have come just before this step, so it is repeated. The lane keeps the duplicates apart.
        self._request.lane.submit(functools.partial(self._run, self._request))
        return self._request.ended

    def _run(self, current: _WatchRequest) -> None:
        try:
            if not current.context.admit(current) or self._is_closed:
                current.abort()
            elif not current.ended.wait(self._pause):
                current.ended.run(functools.partial(self._fetch, current))
        finally:
            current.context.operations.discard(current)

    def _fetch(self, current: _WatchRequest) -> None:
        try:
            self._send(current)
        except ClavigerError as failure:
            self._is_behind, self._has_all = True, False
            if self._has_ended:
                raise
            # An error without a code comes from the network or from a proxy.
            is_transient = getattr(failure, "code", "") in ("", "limit_reached")
            if not (self._has_begun and is_transient) or isinstance(failure, AccessDeniedError):
                # The task or the future that gets the exception may never be awaited.
                current.context.workers.warn("%s. The watch has ended", failure)
                raise
            self._failed(current, str(failure), is_overdue=True)
            self._pause = _RETRY_PAUSE

    def _failed(self, current: _WatchRequest, message: str, *, is_overdue: bool = False) -> None:
        self._is_behind, self._has_all = True, False
        if self._failing_since is None:
            self._failing_since = steady()
        if not self._has_warned and (is_overdue or steady() - self._failing_since >= _WARN_AFTER):
            self._has_warned = True
            current.context.workers.warn("%s. The watch goes on trying", message)

    def _send(self, current: _WatchRequest) -> None:
        target, transport, since = self._target, current.context.transport, steady()
        if transport.is_database:
            return self._received(current, self._poll(current.store), has_all=True)
        selection = {"of": target.of, "prefix" if target.is_prefix else "name": target.name}
        waits = self._position != _START and not self._is_behind

        def call() -> Call:
            wait = _WAIT if waits and not self._is_behind else 0
            query = urllib.parse.urlencode({**selection, "after": self._position, "wait": wait})
            return Call("GET", f"changes?{query}", None, _HEADERS, wait, canceller=current.canceller)

        def on_failure(cause: str) -> None:
            if self._has_begun:
                self._failed(current, f"{target.failed}: {cause}")

        def needed() -> bool:
            return current.store.is_needed

        within = transport.retry_timeout(since)
        response = transport.send(target.failed, call, within, since=since, needed=needed, on_failure=on_failure)
        if waits:
            self._may_wait = response.status != 503
        if response.status == 503:  # The server is healthy, and serves other watches first.
            self._failed(current, f"{target.failed}: {response.reason}")
            self._pause = _random.uniform(0.1, 1)
            return
        items = response.fields.get("snapshot", response.fields.get("changes"))
        if response.status != 200 or not isinstance(items, list) or not response.text("position"):
            raise response.rejection(target.failed)
        self._position, self._pause = response.text("position"), 0
        self._is_partial = response.fields.get("partial") is True
        changes = [target.snapshot(items)] if "snapshot" in response.fields else map(target.change, items)
        has_all = response.fields.get("more") is not True
        self._received(current, [change for change in changes if change is not None], has_all=has_all)

    def _received(self, current: _WatchRequest, changes: list[C], *, has_all: bool) -> None:
        for change in changes:
            if self._target.is_prefix and self._polled is None and self._snapshot_size.exceeds_limit(change):
                current.context.workers.warn(
                    "the watch of the %s %r has grown beyond 10,000 entries or 4 MiB. It will fail at its next"
                    " snapshot, as after a restart. Use a longer prefix",
                    self._target.of,
                    self._target.name,
                )
        self._has_begun, self._has_all = True, has_all
        if self._may_wait:
            self._has_warned, self._failing_since = False, None
        self._changes.extend(changes)
        if has_all and not changes:
            self._is_behind = False

    def _poll(self, store: RecordStore) -> list[C]:
        """Serves a database, which pushes no changes: each difference gives a snapshot."""
        before, snapshot = self._polled, self._target.read(store, self._polled)
        self._polled, self._pause = snapshot, _POLL_INTERVAL
        return [] if snapshot == before else [snapshot]
