"""Forwards the warnings of the workers to the logger `claviger`.

Under gevent and eventlet, the mutex of a logging handler belongs to the application's thread. If a worker took it, a
greenlet that logs could fail or hang. So a greenlet writes the warnings there.
"""

from __future__ import annotations

import collections
import contextlib
import functools
import logging
import sys
from collections.abc import Callable

from . import _native

log = logging.getLogger("claviger")

_MAX_UNWRITTEN = 10_000
# No other thread can wake a greenlet of eventlet.
_EVENTLET_PAUSE = 0.25


class WarningQueue:
    """The warnings of one process. `submit` runs an action in a worker. It needs no mutex."""

    def __init__(self, submit: Callable[[Callable[[], None]], None], is_inherited: Callable[[], bool]) -> None:
        self._submit = submit
        self._is_inherited = is_inherited
        self._unwritten: collections.deque[tuple[str, tuple[object, ...]]] = collections.deque(maxlen=_MAX_UNWRITTEN)
        self._wakers: dict[int, Callable[[], object]] = {}

    def add(self, message: str, *arguments: object) -> None:
        """Takes a warning from any thread. A slow handler delays only other warnings."""
        self._unwritten.append((message, arguments))
        if _native.green_library() is None:
            self._submit(self.write)
        for wake in self._wakers.copy().values():
            with contextlib.suppress(Exception):  # Its thread has ended.
                wake()

    def register_thread(self, library: str) -> None:
        """Lets the greenlets of the calling thread write the warnings."""
        if _native.thread_id() in self._wakers:
            return
        green = sys.modules[library]
        if library == "gevent":
            wake = functools.partial(green.get_hub().loop.run_callback_threadsafe, green.spawn, self.write)
            self._wakers[_native.thread_id()] = wake
        else:
            green.spawn_n(self._poll, green.sleep)
            self._wakers[_native.thread_id()] = lambda: None

    def write(self) -> None:
        """Logs the warnings in this thread. In a forked child, they belong to the parent."""
        while not self._is_inherited():
            try:
                message, arguments = self._unwritten.popleft()
            except IndexError:
                return
            log.warning(message, *arguments)

    def _poll(self, sleep: Callable[[float], None]) -> None:
        while not self._is_inherited():
            self.write()
            sleep(_EVENTLET_PAUSE)
