"""The HTTP connections of a client in one process.

They go straight to the servers of the URL. `http.client` uses no proxy of the environment and follows no redirect, so
neither a password nor the id of a request can reach another host.
"""

from __future__ import annotations

import contextlib
import http.client
import os
import selectors
import ssl
import threading
import time

from ._url import Server

_MAX_IDLE = 8
# Below the time after which the server closes an idle connection.
_MAX_IDLE_SECONDS = 20.0


class Connections:
    """Lends each connection to one call at a time. Thread-safe."""

    def __init__(self, tls: ssl.SSLContext | None) -> None:
        self._tls = tls
        self._mutex = threading.RLock()
        self._idle: dict[Server, list[tuple[http.client.HTTPConnection, float]]] = {}
        self._open: set[http.client.HTTPConnection] = set()
        self._closed = False

    def take(self, server: Server, timeout: float) -> http.client.HTTPConnection:
        """Returns an open connection with a timeout. After an OSError, the server has received nothing."""
        connection = self._reused(server)
        if connection is None:
            if self._tls is None:
                connection = http.client.HTTPConnection(server.host, server.port, timeout=timeout)
            else:
                connection = http.client.HTTPSConnection(server.host, server.port, timeout=timeout, context=self._tls)
            self._open.add(connection)
            try:
                connection.connect()
            except BaseException:
                self.discard(connection)
                raise
        connection.sock.settimeout(timeout)
        return connection

    def give_back(self, server: Server, connection: http.client.HTTPConnection) -> None:
        with self._mutex:
            idle = self._idle.setdefault(server, [])
            if connection.sock is not None and not self._closed and len(idle) < _MAX_IDLE:
                idle.append((connection, time.monotonic()))
                return
        self.discard(connection)

    def discard(self, connection: http.client.HTTPConnection) -> None:
        connection.close()
        self._open.discard(connection)

    def discard_idle(self, server: Server) -> None:
        with self._mutex:
            idle = self._idle.pop(server, [])
        for connection, _ in idle:
            self.discard(connection)

    def close(self) -> None:
        """Closes the idle connections now, and each other one after its call."""
        with self._mutex:
            self._closed = True
            servers = list(self._idle)
        for server in servers:
            self.discard_idle(server)

    def forget_after_fork(self) -> None:
        """Closes the child's copies of the sockets. It takes no mutex, which the parent may have held."""
        for connection in self._open:
            if connection.sock is not None:
                with contextlib.suppress(OSError):
                    os.close(connection.sock.detach())

    def _reused(self, server: Server) -> http.client.HTTPConnection | None:
        while True:
            with self._mutex:
                if not self._idle.get(server):
                    return None
                connection, since = self._idle[server].pop()
            if time.monotonic() - since < _MAX_IDLE_SECONDS and not _was_closed(connection):
                return connection
            self.discard(connection)


def _was_closed(connection: http.client.HTTPConnection) -> bool:
    with selectors.DefaultSelector() as selector:
        selector.register(connection.sock, selectors.EVENT_READ)
        return bool(selector.select(0))
