"""Keeps the connections and requests of each process apart, and ends the requests when the interpreter exits."""

from __future__ import annotations

import atexit
import dataclasses
import getpass
import os
import socket
import sys
import threading
import time
import weakref

from ._errors import RejectedError
from ._request import Request, Terms
from ._settings import MAX_LABEL_LENGTH, Settings
from ._transport import Transport

RELEASE_TIMEOUT = 5.0
"""The longest time for which a caller waits for the confirmation of a release."""


class Share:
    """The part of a client that belongs to one process."""

    def __init__(self, settings: Settings) -> None:
        self.pid = os.getpid()
        self.transport = Transport(settings)
        self._label = settings.label or _default_label()
        self._mutex = threading.RLock()
        self._requests: set[Request] = set()
        self._closed = False
        _shares.add(self)
        weakref.finalize(self, _close_unused, self.pid, self.transport).atexit = False

    def new_request(self, terms: Terms) -> Request:
        labelled = dataclasses.replace(terms, more={**terms.more, "label": self._label})
        request = Request(self.transport, labelled, self._forget)
        with self._mutex:
            if self._closed:
                raise _closed()
            self._requests.add(request)
        return request

    def _forget(self, request: Request) -> None:
        # As a bound method, this keeps the share alive for `_at_exit` while it has requests.
        self._requests.discard(request)

    def close(self, cause: str) -> None:
        deadline = time.monotonic() + RELEASE_TIMEOUT
        with self._mutex:
            self._closed = True
        endings = [
            request.abort(cause, deadline - time.monotonic())
            for request in self._requests.copy()
            if time.monotonic() < deadline
        ]
        for ending in endings:
            ending.wait(deadline - time.monotonic())
        self.transport.connections.close()


class Shares:
    """Gives each process that uses a client a share of its own. So a forked child starts without locks and sockets."""

    def __init__(self, settings: Settings) -> None:
        self.settings = settings
        self._by_pid: dict[int, Share] = {}
        self._closed = False

    def current(self) -> Share:
        if self._closed:
            raise _closed()
        pid = os.getpid()
        return self._by_pid.get(pid) or self._by_pid.setdefault(pid, Share(self.settings))

    def close(self) -> None:
        self._closed = True
        share = self._by_pid.get(os.getpid())
        if share is not None:
            share.close("its client was closed")


def _default_label() -> str:
    """Returns a label in the form of the Java client's, such as `ada@db1 pid 4711 backup.py`."""
    try:
        user = "_".join(getpass.getuser().split()) + "@"
    except (ImportError, KeyError, OSError):
        user = ""  # A container may run under a user without a name.
    program = os.path.basename(sys.argv[0]) if sys.argv and sys.argv[0] not in ("", "-", "-c") else "python"
    label = f"{user}{socket.gethostname()} pid {os.getpid()} {program}"
    return label.encode("utf-16-le", "replace")[: 2 * MAX_LABEL_LENGTH].decode("utf-16-le", "ignore")


def _close_unused(pid: int, transport: Transport) -> None:
    if pid == os.getpid():
        transport.connections.close()


def _closed() -> RejectedError:
    return RejectedError("the client is closed. Nothing was changed")


_shares: weakref.WeakSet[Share] = weakref.WeakSet()


def _after_fork() -> None:
    for share in list(_shares):
        share.transport.connections.forget_after_fork()
    _shares.clear()


@atexit.register
def _at_exit() -> None:
    for share in list(_shares):
        if share.pid == os.getpid():
            share.close("the interpreter exits")


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
