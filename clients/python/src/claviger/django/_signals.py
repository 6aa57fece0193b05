"""Stops a management command at SIGTERM, and remembers the signal whatever the command does with it."""

from __future__ import annotations

import contextlib
import os
import signal
import sys
import threading
from collections.abc import Callable, Iterator

from .. import _native

_PIPE_BYTES = 65_536

_watches: list[SignalWatch] = []
_forking = threading.local()


class Stopped(KeyboardInterrupt):
    """Database drivers cancel their query for a KeyboardInterrupt, and `except Exception` lets it pass."""


class SignalWatch:
    """Raises `Stopped` at SIGTERM if `should_stop()`. That rolls a transaction back, and releases the lock at once.

    Python lets only the main thread handle signals, so in another one it does nothing.
    """

    def __init__(self, should_stop: Callable[[], bool]) -> None:
        self._should_stop = should_stop
        self._received: int | None = None
        self._pipe: int | None = None
        self._undo = contextlib.ExitStack()
        self._thread = _native.thread_id()

    @contextlib.contextmanager
    def watching(self) -> Iterator[None]:
        with self._undo:
            if threading.current_thread() is threading.main_thread():
                self._undo.callback(self._restore, signal.signal(signal.SIGTERM, self._stop))
                _watches.append(self)
                self._undo.callback(_watches.remove, self)
                if os.name == "posix":
                    self._open_pipe()
            yield

    def received(self) -> int | None:
        """Returns the first SIGTERM or SIGINT, even if the command has a handler of its own."""
        if self._received is None and self._pipe is not None:
            with contextlib.suppress(BlockingIOError):
                self._received = next((each for each in os.read(self._pipe, _PIPE_BYTES) if each in (signal.SIGTERM, signal.SIGINT)), None)
        return self._received

    def interrupt(self) -> None:
        """Sends SIGTERM to the thread that has made this watch. If another one received it, a blocking call would go on."""
        if sys.platform == "win32":
            os.kill(os.getpid(), signal.SIGTERM)
        else:
            signal.pthread_kill(self._thread, signal.SIGTERM)

    def _stop(self, number: int, _: object) -> None:
        self._received = self._received or number
        if self._should_stop():
            raise Stopped

    def _restore(self, handler: Callable[..., object] | int | None) -> None:
        if signal.getsignal(signal.SIGTERM) == self._stop:  # A forked child inherits a handler of the command.
            signal.signal(signal.SIGTERM, handler)

    def _open_pipe(self) -> None:
        """Python writes the number of each signal to it, whichever handler then runs."""
        reader, writer = os.pipe()
        for end in reader, writer:
            os.set_blocking(end, False)
            self._undo.callback(os.close, end)
        before = signal.set_wakeup_fd(writer, warn_on_full_buffer=False)
        if before != -1:  # The caller's event loop needs it.
            signal.set_wakeup_fd(before)
            return
        self._undo.callback(signal.set_wakeup_fd, -1)
        self._undo.callback(setattr, self, "_pipe", None)
        self._pipe = reader


def _before_fork() -> None:
    """A child that is terminated at once must not get the signal while it still has the handler of its parent."""
    _forking.mask = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM] if _watches else [])


def _after_fork() -> None:
    signal.pthread_sigmask(signal.SIG_SETMASK, _forking.mask)


def _after_fork_in_child() -> None:
    while _watches:
        _watches[-1]._undo.close()
    _after_fork()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before_fork, after_in_parent=_after_fork, after_in_child=_after_fork_in_child)
