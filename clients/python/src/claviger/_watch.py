"""Follows /api/v1/changes (W1 to W3). A watch asks only when its caller wants the next change."""

from __future__ import annotations

import collections
import functools
import urllib.parse
from typing import Generic, TypeVar

from ._answer import Call
from ._background import Lane
from ._errors import AccessDeniedError, ClavigerError
from ._pending import Pending
from ._process import Share, Shares
from ._store import Store
from ._watched import Watched

C = TypeVar("C")

_WAIT = 10
_POLL_INTERVAL = 0.5
_RETRY_PAUSE = 2.0
_START = "0"


class _Round:
    """One question to the server. It ends early with its watch or its client."""

    def __init__(self, share: Share) -> None:
        self.share = share
        self.store = Store(share.transport)
        self.lane = Lane(share.workers, 1)
        self.ended: Pending[None] = Pending(share.workers)

    def abort(self, cause: str = "") -> None:
        self.store.is_needed = False
        self.ended.set()


class Watch(Generic[C]):
    """An iterator of `claviger.changes`, for `for` and `async for`. One caller iterates, and any thread may close it.

    After its first snapshot, it continues over any outage. It ends when it or its client is closed. A wait that is
    cancelled loses no change.
    """

    def __init__(self, shares: Shares, watched: Watched[C]) -> None:
        shares.check_open()
        self._shares, self._watched = shares, watched
        self._changes: collections.deque[C] = collections.deque()
        self._round: _Round | None = None
        self._position = _START
        self._polled: C | None = None
        self._pause = 0.0
        self._has_begun = self._is_failing = self._is_closed = False

    def __iter__(self) -> Watch[C]:
        return self

    def __next__(self) -> C:
        while (pending := self._awaited()) is not None:
            pending.wait()
        return self._take(StopIteration)

    def __aiter__(self) -> Watch[C]:
        return self

    async def __anext__(self) -> C:
        while (pending := self._awaited()) is not None:
            await pending.wait_async()
        return self._take(StopAsyncIteration)

    def close(self) -> None:
        """Ends the iteration, also while it waits. A loop that is left with `break` does not need this."""
        self._is_closed = True
        if (current := self._round) is not None:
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
        current = self._round
        return self._is_closed or self._shares.is_closed or (current is not None and current.share.is_closed)

    def _take(self, end: type[Exception]) -> C:
        if self._has_ended:
            raise end
        return self._changes.popleft()

    def _awaited(self) -> Pending[None] | None:
        if self._changes or self._has_ended:
            return None
        if self._round is not None and self._round.ended.is_done:
            self._round.ended.outcome()
            self._round = None
            return self._awaited()
        if self._round is None:
            self._round = _Round(self._shares.current())
        # An interrupt may have come just before this step, so it is repeated. The lane keeps the copies apart.
        self._round.lane.submit(functools.partial(self._run, self._round))
        return self._round.ended

    def _run(self, current: _Round) -> None:
        try:
            if not current.share.admit(current) or self._is_closed:
                current.abort()
            elif not current.ended.wait(self._pause):
                current.ended.run(functools.partial(self._fetch, current))
        finally:
            current.share.members.discard(current)

    def _fetch(self, current: _Round) -> None:
        try:
            self._changes.extend(self._ask(current.store))
            self._has_begun, self._is_failing = True, False
        except ClavigerError as failure:
            # An error without a code comes from the network or from a proxy.
            is_passing = getattr(failure, "code", "") in ("", "limit_reached")
            if not (self._has_begun and is_passing) or isinstance(failure, AccessDeniedError) or self._has_ended:
                raise
            if not self._is_failing:
                current.share.workers.warn("%s. The watch goes on trying", failure)
            self._pause, self._is_failing = _RETRY_PAUSE, True

    def _ask(self, store: Store) -> list[C]:
        watched, wait = self._watched, 0 if self._position == _START else _WAIT
        selection = {"of": watched.of, "prefix" if watched.is_prefix else "name": watched.name}
        query = urllib.parse.urlencode({**selection, "after": self._position, "wait": wait})
        answer = store.read(watched.failed, Call("GET", f"changes?{query}", wait=wait))
        if answer.status == 404:
            return self._poll(store)
        items = answer.fields.get("snapshot", answer.fields.get("changes"))
        if answer.status != 200 or not isinstance(items, list) or not answer.text("position"):
            raise answer.refusal(watched.failed)
        self._position, self._polled, self._pause = answer.text("position"), None, 0
        if "snapshot" in answer.fields:
            return [watched.snapshot(items)]
        return [change for change in map(watched.change, items) if change is not None]

    def _poll(self, store: Store) -> list[C]:
        """Serves a server without watches: each difference gives a snapshot."""
        before, snapshot = self._polled, self._watched.read(store, self._polled)
        self._position, self._polled, self._pause = _START, snapshot, _POLL_INTERVAL
        return [] if snapshot == before else [snapshot]
