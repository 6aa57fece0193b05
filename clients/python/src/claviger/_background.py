"""Runs calls in threads of their own, and lets threads and coroutines wait for them.

Each call has its own thread, so that waiting calls never use up an executor.
"""

from __future__ import annotations

import asyncio
import contextlib
import logging
import math
import threading
import time
from collections.abc import Callable
from typing import Generic, TypeVar

T = TypeVar("T")

log = logging.getLogger("claviger")

# On Windows, and if another thread gets the signal, Ctrl-C takes effect only when a wait ends.
_SLICE = 0.25


class Pending(Generic[T]):
    """The future result of a call. Unlike a Future, it forgets a coroutine that has stopped waiting."""

    def __init__(self) -> None:
        self._done = threading.Event()
        self._wakers: set[Callable[[], object]] = set()
        self._value: T
        self._failure: BaseException | None = None

    def run(self, call: Callable[[], T]) -> None:
        """Makes the call in this thread, and keeps its result or its exception."""
        try:
            self._value = call()
        except BaseException as failure:
            self._failure = failure
        self._done.set()
        for wake in self._wakers.copy():
            with contextlib.suppress(RuntimeError):  # The event loop is closed.
                wake()

    def wait(self, timeout: float = math.inf) -> bool:
        """Returns whether the call has ended within the timeout."""
        deadline = time.monotonic() + timeout
        while not self._done.wait(min(_SLICE, max(0, deadline - time.monotonic()))):
            if time.monotonic() >= deadline:
                return False
        return True

    async def wait_async(self, timeout: float = math.inf) -> bool:
        loop = asyncio.get_running_loop()
        woken = asyncio.Event()

        def wake() -> None:
            loop.call_soon_threadsafe(woken.set)

        timer = None if timeout == math.inf else loop.call_later(timeout, woken.set)
        self._wakers.add(wake)
        try:
            if not self._done.is_set():
                await woken.wait()
        finally:
            self._wakers.discard(wake)
            if timer is not None:
                timer.cancel()
        return self._done.is_set()

    def result(self) -> T:
        self.wait()
        if self._failure is not None:
            raise self._failure
        return self._value

    async def result_async(self) -> T:
        await self.wait_async()
        return self.result()


def start(name: str, call: Callable[[], T]) -> Pending[T]:
    """Starts a call in a thread that does not keep the interpreter alive."""
    pending: Pending[T] = Pending()
    threading.Thread(target=pending.run, args=(call,), name=f"claviger-{name}", daemon=True).start()
    return pending
