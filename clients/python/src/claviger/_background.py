"""The threads that do all work of the package in one process.

A thread of the application only submits an action, and waits for a `Future`. It takes no mutex and uses no socket. That
has three effects:

* No interrupt or cancellation can stop a step halfway, because signal handlers run only in the main thread.
* No call continues in a forked child, because the workers are threads of the operating system, which a fork ends.
* A signal handler or a finalizer can call the package at any moment.

An action must not block, unless it runs in a `Lane`. The lanes limit the threads and connections, and keep one kind of
call from delaying another.
"""

from __future__ import annotations

import _queue
import collections
import contextlib
import functools
import heapq
import itertools
import math
import os
from collections.abc import Callable

from . import _native
from ._clock import steady
from ._errors import RejectedError
from ._log import WarningQueue, log

Action = Callable[[], object]

_KEPT_THREADS = 2
_IDLE_SECONDS = 30.0
# A wait stands still while the machine is suspended, so the clock is read at least this often.
_MAX_SLEEP = 0.5
# While timers are being set, the clock is read this often. A timer that is due later then wakes no thread.
_BUSY_SLEEP = 0.04


class Timer:
    """An action that is submitted later."""

    __slots__ = ("action",)

    def __init__(self, action: Action) -> None:
        self.action: Action | None = action

    def cancel(self) -> None:
        self.action = None


class WorkerPool:
    """A pool that always has a thread which does not block. Only `submit` and `warn` are for the application's threads."""

    def __init__(self) -> None:
        self.pid = os.getpid()
        self._actions: _queue.SimpleQueue[Action] = _queue.SimpleQueue()
        self.submit = self._actions.put
        """Takes an action. It is one call of C code, so an interrupt comes before it or after it."""
        self.mutex = _native.mutex()
        self.is_started = False
        self.has_no_threads = False
        """Whether the interpreter exits and starts no thread. Callers then run the actions while they wait."""
        self._ids: set[int] = set()
        self._threads = self._blocked = 0
        self._timers: list[tuple[float, int, Timer]] = []
        self._numbers = itertools.count()
        self._purge_at = 64
        self._wakes_at = math.inf
        self._has_new_timers = False
        self._wakeup = _native.mutex()
        self.log_lane = Lane(self, 1)
        self.warnings = WarningQueue(self.log_lane.submit, lambda: self.inherited)
        self.warn = self.warnings.add

    @property
    def inherited(self) -> bool:
        """Whether this is a copy in a forked child. It has no threads, and its mutexes may be taken forever."""
        return os.getpid() != self.pid

    def is_own_thread(self) -> bool:
        return _native.thread_id() in self._ids

    def start(self) -> None:
        """Starts the threads. A second call after an interrupt adds only an idle thread."""
        try:
            if not self._threads:
                _native.start_thread(self._keep_time, ())
            for _ in range(_KEPT_THREADS):
                _native.start_thread(self._work, ())
                self._threads += 1
        except RuntimeError as failure:
            if not self._threads and "shutdown" not in str(failure):
                raise RejectedError(
                    "cannot start a thread for the client. Raise the limit of processes. Nothing was changed"
                ) from None
            self.has_no_threads = not self._threads
        self.is_started = True

    def after(self, seconds: float, action: Action) -> Timer:
        timer, due = Timer(action), steady() + seconds
        with self.mutex:
            if len(self._timers) >= self._purge_at:
                self._timers = sorted(entry for entry in self._timers if entry[2].action is not None)
                self._purge_at = 2 * len(self._timers) + 64
            heapq.heappush(self._timers, (due, next(self._numbers), timer))
            self._has_new_timers = True
            if due < self._wakes_at:
                self._wakes_at = due
                if self._wakeup.locked():
                    self._wakeup.release()
        return timer

    def run_due_actions(self) -> None:
        """Does the work of the threads, if there are none."""
        self._submit_due()
        with contextlib.suppress(_queue.Empty):
            while True:
                _run(self._actions.get_nowait())

    def begin_blocking(self) -> bool:
        """Counts a thread as blocked, under the mutex. Returns whether another thread is free."""
        self._blocked += 1
        if self._blocked >= self._threads:
            try:
                _native.start_thread(self._work, ())
            except RuntimeError:
                return False
            self._threads += 1
        return True

    def end_blocking(self) -> None:
        self._blocked -= 1

    def _work(self) -> None:
        self._ids.add(_native.thread_id())
        while True:
            try:
                _run(self._actions.get(timeout=_IDLE_SECONDS))
            except _queue.Empty:
                with self.mutex:
                    if self._threads - self._blocked > _KEPT_THREADS:
                        self._threads -= 1
                        self._ids.discard(_native.thread_id())
                        return

    def _keep_time(self) -> None:
        self._ids.add(_native.thread_id())
        while True:
            seconds = self._submit_due()
            self._wakeup.acquire(timeout=_IDLE_SECONDS if seconds == math.inf else min(seconds, _MAX_SLEEP))

    def _submit_due(self) -> float:
        """Returns the seconds until the next timer."""
        now = steady()
        with self.mutex:
            while self._timers and (self._timers[0][0] <= now or self._timers[0][2].action is None):
                action = heapq.heappop(self._timers)[2].action
                if action is not None:
                    self.submit(action)
            self._wakes_at = self._timers[0][0] if self._timers else math.inf
            if self._has_new_timers:
                self._has_new_timers = False
                self._wakes_at = min(self._wakes_at, now + _BUSY_SLEEP)
            return self._wakes_at - now


class Lane:
    """Runs actions that block: a limited number at a time, and the others in order."""

    def __init__(self, workers: WorkerPool, limit: int | Callable[[], int]) -> None:
        """`limit` is a function if it can change. That does not affect actions that have begun."""
        self._workers = workers
        self._limit = limit if callable(limit) else lambda: limit
        self._running = 0
        self._queue: collections.deque[Action] = collections.deque()

    def submit(self, action: Action) -> None:
        """Takes an action from any thread."""
        self._workers.submit(functools.partial(self.run, action))

    def run(self, action: Action) -> None:
        """Like `submit`, but saves a change of threads. Only for the last step of an action outside of a lane."""
        with self._workers.mutex:
            self._queue.append(action)
            if self._running >= self._limit():
                return
            action = self._queue.popleft()
            self._running += 1
            self._workers.begin_blocking()
        self._drain(action)

    def offer(self, action: Action) -> bool:
        """Starts an action only if that is possible now, and leaves a thread for others. Only for workers."""
        with self._workers.mutex:
            if self._running >= self._limit():
                return False
            if not self._workers.begin_blocking():
                self._workers.end_blocking()
                return False
            self._running += 1
        self._workers.submit(functools.partial(self._drain, action))
        return True

    def _drain(self, action: Action) -> None:
        while True:
            _run(action)
            with self._workers.mutex:
                if not self._queue or self._running > self._limit():
                    self._running -= 1
                    self._workers.end_blocking()
                    return
                action = self._queue.popleft()


def _run(action: Action) -> None:
    try:
        action()
    except Exception:
        log.exception("a job of the client has failed with an internal error")


_by_pid: dict[int, WorkerPool] = {}


def workers() -> WorkerPool:
    """Returns the workers of this process."""
    pid = os.getpid()
    found = _by_pid.get(pid) or _by_pid.setdefault(pid, WorkerPool())
    if not found.is_started:
        found.start()
    if (library := _native.green_library()) and not found.is_own_thread():
        found.warnings.register_thread(library)
    return found


def _after_fork() -> None:
    # A later descendant can get the id of an ancestor that has ended.
    for each in _by_pid.values():
        each.pid = -1
    _by_pid.clear()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
