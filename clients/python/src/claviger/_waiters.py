"""Decides when each waiting request of a client asks the server, so that any number of them need few connections.

The requests for one name form a line. Up to 64 have a place in the server's queue, and the others wait here, in order.
Only the first four can be next, so only they keep a call open. The others renew their places with short calls. If too
many names have waiters, the first four also use short calls, but more often.
"""

from __future__ import annotations

import collections
import functools
import itertools
from typing import Protocol

from . import _native
from ._background import Lane, Timer, Workers
from ._connections import SHORT_WAIT
from ._transport import Transport

_PLACES = 64
_FRONT = 4
_OPEN_CALLS = 32
# A waiter has 10 s to collect its grant (H3). That must be enough to leave a frozen server.
_LONG_WAIT = 5.0
_MIN_PAUSE, _MAX_PAUSE = 0.1, 6.0
_SHORT_CALLS_PER_SECOND = 200


class Waiter(Protocol):
    name: str
    has_actor: bool

    def ask(self, wait: float) -> None:
        """Sends the request, and then calls `Waiters.queued` or `Waiters.leave`."""


class _Line:
    __slots__ = ("entering", "outside", "placed")

    def __init__(self) -> None:
        self.outside: collections.OrderedDict[Waiter, None] = collections.OrderedDict()
        self.entering: set[Waiter] = set()
        self.placed: dict[Waiter, None] = {}

    def has_room(self) -> bool:
        # Calls that are under way together can arrive in any order. That is harmless only within the front.
        inside = len(self.entering) + len(self.placed)
        return inside < (_FRONT if self.entering else _PLACES)

    def front(self) -> list[Waiter]:
        return list(itertools.islice(self.placed, _FRONT))


class Waiters:
    """The lines of a client. Only for workers."""

    def __init__(self, workers: Workers, transport: Transport, first_calls: Lane) -> None:
        self._workers = workers
        self._transport = transport
        self._first_calls = first_calls
        self._open_calls = Lane(workers, _OPEN_CALLS)
        self._short_calls = Lane(workers, 4)
        self._mutex = _native.mutex()
        self._lines: dict[str, _Line] = {}
        self._resting: dict[Waiter, Timer] = {}

    def join(self, waiter: Waiter) -> None:
        """Adds a request. It must be the last step of a job."""
        with self._mutex:
            line = self._lines.get(waiter.name) or self._lines.setdefault(waiter.name, _Line())
            # The server finds a deadlock only among the requests that it knows.
            if not waiter.has_actor and (line.outside or not line.has_room()):
                line.outside[waiter] = None
                return
            line.entering.add(waiter)
        self._first_calls.run(functools.partial(waiter.ask, SHORT_WAIT))

    def queued(self, waiter: Waiter) -> None:
        """Plans the next call of a request that has a place."""
        with self._mutex:
            line = self._lines.get(waiter.name)
            if line is None:
                return
            if waiter in line.entering:
                line.entering.remove(waiter)
                line.placed[waiter] = None
                self._admit(line)
            if waiter not in line.placed:
                return
            pause = _MAX_PAUSE
            if waiter in line.front():
                if self._open_call(waiter):
                    return
                pause = min(pause, max(_MIN_PAUSE, len(self._lines) / _SHORT_CALLS_PER_SECOND))
            self._resting[waiter] = self._workers.after(pause, functools.partial(self._rested, waiter))

    def leave(self, waiter: Waiter) -> None:
        """Removes a request, if it is there."""
        with self._mutex:
            line = self._lines.get(waiter.name)
            if line is None:
                return
            was_in_front = bool(line.placed) and waiter in line.front()
            line.outside.pop(waiter, None)
            line.entering.discard(waiter)
            line.placed.pop(waiter, None)
            if timer := self._resting.pop(waiter, None):
                timer.cancel()
            self._admit(line)
            if not line.entering and not line.placed:
                del self._lines[waiter.name]
            elif was_in_front:
                self._wake_front(line)

    def released(self, name: str) -> None:
        """Lets the next requests ask at once, because this client has released their lock."""
        if name in self._lines:
            with self._mutex:
                if line := self._lines.get(name):
                    self._wake_front(line)

    def is_blocked(self, waiter: Waiter) -> bool:
        """Returns whether the server has queued this request, or one before it."""
        with self._mutex:
            line = self._lines.get(waiter.name)
            return line is not None and bool(line.placed) and waiter not in line.entering

    def _admit(self, line: _Line) -> None:
        while line.outside and line.has_room():
            waiter, _ = line.outside.popitem(last=False)
            line.entering.add(waiter)
            self._first_calls.submit(functools.partial(waiter.ask, SHORT_WAIT))

    def _wake_front(self, line: _Line) -> None:
        for waiter in line.front():
            if timer := self._resting.pop(waiter, None):
                timer.cancel()
                if not self._open_call(waiter):
                    self._first_calls.submit(functools.partial(waiter.ask, SHORT_WAIT))

    def _open_call(self, waiter: Waiter) -> bool:
        return not self._transport.lacks_files and self._open_calls.offer(functools.partial(waiter.ask, _LONG_WAIT))

    def _rested(self, waiter: Waiter) -> None:
        with self._mutex:
            if self._resting.pop(waiter, None) is None:
                return
        self._short_calls.run(functools.partial(waiter.ask, SHORT_WAIT))
