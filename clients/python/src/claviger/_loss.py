"""The validity of a grant, and the event of its loss (S7)."""

from __future__ import annotations

import os
import threading
from collections.abc import Callable, Generator

from . import _arguments
from ._background import Pending, log
from ._clock import Instant

# The loss is signalled this much early, because the thread that signals it may have to wait for the interpreter.
_MARGIN = 0.1
# Timers stand still while a machine is suspended, so the clocks are read at least this often.
_CHECK_INTERVAL = 0.5


class Validity:
    """The time for which a holder may rely on its grant. It never returns once it has ended. Thread-safe."""

    def __init__(self, name: str, sent: Instant, seconds: float) -> None:
        self.signal: Pending[None] = Pending()
        self._name = name
        self._pid = os.getpid()
        # Reentrant, because a signal handler may ask while the main thread does.
        self._mutex = threading.RLock()
        self._ended = threading.Event()
        self._since, self._seconds = sent, seconds
        self._loss: str | None = None
        self._released = False
        self._callbacks: list[Callable[[], object]] | None = []

    @property
    def inherited(self) -> bool:
        """Whether this is a copy in a forked child. Its mutex must not be used, because it may be taken forever."""
        return os.getpid() != self._pid

    def remaining(self) -> float:
        if self.inherited:
            return 0
        with self._mutex:
            if self._loss is not None or self._released:
                return 0
            left = self._seconds - min(_MARGIN, self._seconds / 10) - self._since.elapsed()
            if left <= 0:
                self.lose("no renewal was confirmed in time. The server was not reached, or this process was paused")
            return max(0, left)

    def loss(self) -> str | None:
        """Returns the cause of the loss, or None."""
        if self.inherited:
            return "it belongs to the parent of this forked process"
        self.remaining()
        return self._loss

    def extend(self, sent: Instant, seconds: float) -> None:
        with self._mutex:
            if self.remaining() > 0:
                self._since, self._seconds = sent, seconds

    def lose(self, cause: str) -> None:
        with self._mutex:
            if self._loss is None and not self._released:
                self._loss = cause
                self._ended.set()

    def release(self) -> bool:
        """Ends the validity. Returns whether this call has ended it."""
        with self._mutex:
            if self.remaining() == 0:
                return False
            self._released = True
            self._ended.set()
            return True

    def lose_after_release(self, cause: str) -> None:
        """Notes a loss that only the answer to the release has shown."""
        with self._mutex:
            self._loss = cause
        self._announce()

    def pause(self, seconds: float) -> None:
        """Sleeps, at most until the validity ends."""
        self._ended.wait(max(0, seconds))

    def watch(self) -> None:
        """Blocks until the validity ends, and announces a loss. It never waits for the network."""
        while (left := self.remaining()) > 0:
            self._ended.wait(min(left, _CHECK_INTERVAL))
        if self._loss is not None:
            self._announce()

    def on_loss(self, callback: Callable[[], object]) -> None:
        if not self.inherited:
            with self._mutex:
                if self._callbacks is not None:
                    self._callbacks.append(callback)
                    return
        callback()

    def _announce(self) -> None:
        with self._mutex:
            callbacks, self._callbacks = self._callbacks, None
        if callbacks is None:
            return
        self.signal.run(lambda: None)
        for callback in callbacks:
            try:
                callback()
            except BaseException:
                log.exception("a callback for the loss of the lock %r has failed", self._name)
        log.warning("lost the lock %r: %s", self._name, self._loss)


class LossEvent:
    """The loss of a lock, with the methods of `threading.Event` that read. A coroutine can await it.

    A release does not set it.
    """

    def __init__(self, validity: Validity) -> None:
        self._validity = validity

    def is_set(self) -> bool:
        """Returns whether the lock is lost. It reads the clocks, so it is right directly after a pause."""
        return self._validity.loss() is not None

    def __bool__(self) -> bool:
        return self.is_set()

    def wait(self, timeout: _arguments.Duration | None = None) -> bool:
        """Blocks until the lock is lost or the timeout has passed. Returns whether it is lost."""
        seconds = _arguments.timeout(timeout)
        return self.is_set() or self._validity.signal.wait(seconds) or self.is_set()

    async def wait_async(self, timeout: _arguments.Duration | None = None) -> bool:
        """Like `wait`, for a coroutine."""
        seconds = _arguments.timeout(timeout)
        return self.is_set() or await self._validity.signal.wait_async(seconds) or self.is_set()

    def __await__(self) -> Generator[object, None, bool]:
        return self.wait_async().__await__()

    def __repr__(self) -> str:
        return f"<LossEvent {'set' if self else 'unset'}>"
