"""Lets a thread, a greenlet, or a task of asyncio or Trio wait for a result of the workers."""

from __future__ import annotations

import asyncio
import contextlib
import functools
import importlib
import math
import sys
import threading
from collections.abc import Callable
from typing import Any, Generic, TypeVar, cast

from . import _native
from ._background import Action, WorkerPool
from ._clock import steady
from ._errors import RejectedError

T = TypeVar("T")

# On Windows, and if another thread gets the signal, Ctrl-C takes effect only when a wait ends.
_SLICE = 0.25
# A greenlet checks this often whether it is now in a forked child.
_GREEN_SLICE = 1.0
# If a signal handler raises in the callback that wakes a task, asyncio only logs that. The task then wakes by itself.
_LOOP_SLICE = 5.0


class Future(Generic[T]):
    """The future result of a call. The first result counts. It needs no mutex, and forgets a caller that has left.

    In a forked child, waiting raises RejectedError, even if the result has arrived: it belongs to the parent.
    """

    __slots__ = ("_outcome", "_wakers", "_workers")

    def __init__(self, workers: WorkerPool) -> None:
        self._workers = workers
        self._outcome: list[tuple[T | None, BaseException | None]] = []
        self._wakers: dict[Action, None] = {}

    @property
    def is_done(self) -> bool:
        return bool(self._outcome)

    @property
    def has_succeeded(self) -> bool:
        return bool(self._outcome) and self._outcome[0][1] is None

    def set(self, value: T | None = None, failure: BaseException | None = None) -> None:
        self._outcome.append((value, failure))
        while self._wakers:
            # Another thread was faster, or the waiter's event loop is closed.
            with contextlib.suppress(Exception):
                self._wakers.popitem()[0]()

    def run(self, call: Callable[[], T]) -> None:
        """Makes the call in this thread, and keeps its result or its exception."""
        try:
            value = call()
        except Exception as failure:
            self.set(failure=failure)
        else:
            self.set(value)

    def then(self, action: Action) -> None:
        """Submits an action, once, when the result is there."""
        wake = functools.partial(self._workers.submit, action)
        self._wakers[wake] = None
        if self._outcome and self._wakers.pop(wake, True) is None:
            wake()

    def wait(self, timeout: float = math.inf) -> bool:
        """Returns whether the result has arrived within the timeout."""
        wake, pause = self._wakeup()
        deadline = steady() + timeout
        try:
            self._wakers[wake] = None
            while not self._is_ready() and (left := deadline - steady()) > 0:
                pause(left)
        finally:
            self._wakers.pop(wake, None)
        return bool(self._outcome)

    async def wait_async(self, timeout: float = math.inf) -> bool:
        if self._workers.has_no_threads:
            return self.wait(timeout)
        try:
            loop = asyncio.get_running_loop()
        except RuntimeError:
            if _trio_task() is None:
                raise RuntimeError("the coroutines of claviger need a running event loop of asyncio or Trio") from None
            return await self._wait_in_trio(sys.modules["trio"], timeout)
        deadline = steady() + timeout
        while not self._is_ready() and (left := deadline - steady()) > 0:
            woken = loop.create_future()
            wake = functools.partial(loop.call_soon_threadsafe, _resolve, woken)
            timer = loop.call_later(min(left, _LOOP_SLICE), _resolve, woken)
            try:
                self._wakers[wake] = None
                if not self._outcome:
                    await woken
            finally:
                self._wakers.pop(wake, None)
                timer.cancel()
        return bool(self._outcome)

    def result(self) -> T:
        self.wait()
        return self.outcome()

    async def result_async(self) -> T:
        await self.wait_async()
        return self.outcome()

    def outcome(self) -> T:
        """Returns or raises the result, which must have arrived."""
        value, failure = self._outcome[0]
        if failure is not None:
            raise failure
        return cast("T", value)

    def _is_ready(self) -> bool:
        if self._workers.inherited:
            raise RejectedError(
                "the call began before a fork, and continues only in the parent process. Make a new call in the child",
                maybe_applied=True,
            )
        if self._workers.has_no_threads:
            self._workers.run_due_actions()
        return bool(self._outcome)

    async def _wait_in_trio(self, trio: Any, timeout: float) -> bool:
        woken = trio.Event()
        wake = functools.partial(trio.lowlevel.current_trio_token().run_sync_soon, woken.set)
        try:
            self._wakers[wake] = None
            if not self._is_ready():
                with trio.move_on_after(timeout):
                    await woken.wait()
        finally:
            self._wakers.pop(wake, None)
        return self._is_ready()

    def _wakeup(self) -> tuple[Action, Callable[[float], object]]:
        """Returns a function for any thread that wakes the caller, and one that pauses the caller for a while."""
        library = _native.green_library()
        if library is None or self._workers.is_own_thread():
            taken = _native.mutex()
            taken.acquire()
            return taken.release, lambda left: taken.acquire(True, min(left, _SLICE))
        green = sys.modules[library]
        if library == "gevent":
            event = importlib.import_module("gevent.event").Event()
            wake = functools.partial(green.get_hub().loop.run_callback_threadsafe, event.set)
            return wake, lambda left: event.wait(min(left, _GREEN_SLICE))
        # No other thread can wake a greenlet of eventlet.
        began = steady()
        return lambda: None, lambda left: green.sleep(min(left, _SLICE, 0.0005 + (steady() - began) / 10))


def _resolve(future: asyncio.Future[None]) -> None:
    if not future.done():
        future.set_result(None)


def _trio_task() -> object:
    try:
        return sys.modules["trio"].lowlevel.current_task()
    except (KeyError, RuntimeError):
        return None


class _Thread:
    """Stands for a thread, and ends with it. The id of a thread would be used again."""


_local = threading.local()


def is_thread(owner: object) -> bool:
    """Returns whether a result of `caller` is neither a task nor a greenlet."""
    return isinstance(owner, _Thread)


def caller() -> object:
    """Returns the running task, greenlet or thread."""
    loop = asyncio._get_running_loop()
    task = _trio_task() if loop is None else asyncio.current_task(loop)
    if task is not None:
        return task
    if _native.green_library() is not None:
        return sys.modules["greenlet"].getcurrent()
    return _local.__dict__.get("thread") or _local.__dict__.setdefault("thread", _Thread())
