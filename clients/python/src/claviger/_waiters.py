"""Decides when each waiting request of a client polls the server, so that any number of them need few connections.

The requests for one name form a queue. Up to 64 are in the server's queue, and the others wait here, in order.
Only the first four can be next, so only they keep a call open. The others keep their positions with short calls. If too
many names have waiters, the first four also use short calls, but more often.
"""

from __future__ import annotations

import collections
import functools
import itertools
from typing import TYPE_CHECKING, Protocol

from . import _native
from ._background import Lane, Timer, WorkerPool
from ._connections import SHORT_WAIT
from ._transport import Transport

if TYPE_CHECKING:
    from ._claim import Claim

_MAX_ENQUEUED = 64
_HEAD_SIZE = 4
_OPEN_CALLS = 32
# A waiter has 10 s to collect its grant (H3). That must be enough to leave a frozen server.
_LONG_WAIT = 5.0
_MIN_INTERVAL, _MAX_INTERVAL = 0.1, 6.0
_SHORT_CALLS_PER_SECOND = 200


class Waiter(Protocol):
    name: str
    has_actor: bool

    @property
    def root(self) -> Claim: ...

    def send(self, wait: float) -> None:
        """Sends the request, and then calls `WaiterScheduler.queued` or `WaiterScheduler.leave`."""


class _WaitQueue:
    __slots__ = ("enqueued", "entering", "local")

    def __init__(self) -> None:
        self.local: collections.OrderedDict[Waiter, None] = collections.OrderedDict()
        self.entering: set[Waiter] = set()
        self.enqueued: dict[Waiter, None] = {}

    def has_room(self) -> bool:
        # Calls that are in flight together can arrive in any order. That is harmless only within the head.
        inside = len(self.entering) + len(self.enqueued)
        return inside < (_HEAD_SIZE if self.entering else _MAX_ENQUEUED)

    def head(self) -> list[Waiter]:
        return list(itertools.islice(self.enqueued, _HEAD_SIZE))


class WaiterScheduler:
    """The wait queues of a client. Only for workers."""

    def __init__(self, workers: WorkerPool, transport: Transport, first_calls: Lane) -> None:
        self._workers = workers
        self._transport = transport
        self._first_calls = first_calls
        self._open_calls = Lane(workers, _OPEN_CALLS)
        self._short_calls = Lane(workers, 4)
        self._mutex = _native.mutex()
        self._queues: dict[str, _WaitQueue] = {}
        self._sleeping: dict[Waiter, Timer] = {}

    def join(self, waiter: Waiter) -> None:
        """Adds a request. It must be the last step of an action."""
        with self._mutex:
            queue = self._queues.get(waiter.name) or self._queues.setdefault(waiter.name, _WaitQueue())
            # The server finds a deadlock only among the requests that it knows.
            if not waiter.has_actor and (queue.local or not queue.has_room()):
                queue.local[waiter] = None
                return
            queue.entering.add(waiter)
        self._first_calls.run(functools.partial(waiter.send, SHORT_WAIT))

    def queued(self, waiter: Waiter) -> None:
        """Schedules the next call of a request that the server has queued."""
        with self._mutex:
            queue = self._queues.get(waiter.name)
            if queue is None:
                return
            if waiter in queue.entering:
                queue.entering.remove(waiter)
                queue.enqueued[waiter] = None
                self._admit(queue)
            if waiter not in queue.enqueued:
                return
            interval = _MAX_INTERVAL
            if waiter in queue.head():
                if self._open_call(waiter):
                    return
                interval = min(interval, max(_MIN_INTERVAL, len(self._queues) / _SHORT_CALLS_PER_SECOND))
            self._sleeping[waiter] = self._workers.after(interval, functools.partial(self._wake, waiter))

    def leave(self, waiter: Waiter) -> None:
        """Removes a request, if it is there."""
        with self._mutex:
            queue = self._queues.get(waiter.name)
            if queue is None:
                return
            was_in_head = bool(queue.enqueued) and waiter in queue.head()
            queue.local.pop(waiter, None)
            queue.entering.discard(waiter)
            queue.enqueued.pop(waiter, None)
            if timer := self._sleeping.pop(waiter, None):
                timer.cancel()
            self._admit(queue)
            if not queue.entering and not queue.enqueued:
                del self._queues[waiter.name]
            elif was_in_head:
                self._wake_head(queue)

    def of(self, name: str) -> list[Waiter]:
        with self._mutex:
            queue = self._queues.get(name)
            return [] if queue is None else [*queue.local, *queue.entering, *queue.enqueued]

    def released(self, name: str) -> None:
        """Lets the next requests poll at once, because this client has released their lock."""
        if name in self._queues:
            with self._mutex:
                if queue := self._queues.get(name):
                    self._wake_head(queue)

    def is_blocked(self, waiter: Waiter) -> bool:
        """Returns whether the server has queued this request, or one before it."""
        with self._mutex:
            queue = self._queues.get(waiter.name)
            return queue is not None and bool(queue.enqueued) and waiter not in queue.entering

    def _admit(self, queue: _WaitQueue) -> None:
        while queue.local and queue.has_room():
            waiter, _ = queue.local.popitem(last=False)
            queue.entering.add(waiter)
            self._first_calls.submit(functools.partial(waiter.send, SHORT_WAIT))

    def _wake_head(self, queue: _WaitQueue) -> None:
        for waiter in queue.head():
            if timer := self._sleeping.pop(waiter, None):
                timer.cancel()
                if not self._open_call(waiter):
                    self._first_calls.submit(functools.partial(waiter.send, SHORT_WAIT))

    def _open_call(self, waiter: Waiter) -> bool:
        return not self._transport.lacks_files and self._open_calls.offer(functools.partial(waiter.send, _LONG_WAIT))

    def _wake(self, waiter: Waiter) -> None:
        with self._mutex:
            if self._sleeping.pop(waiter, None) is None:
                return
        self._short_calls.run(functools.partial(waiter.send, SHORT_WAIT))
