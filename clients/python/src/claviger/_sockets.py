"""The socket under a connection of `http.client`.

gevent and eventlet replace the sockets of the modules `socket` and `ssl` by ones that belong to a single thread. The
workers share their connections, so they use `_socket`, and `ssl` through its memory buffers.
"""

from __future__ import annotations

import _socket
import contextlib
import io
import ssl
from collections.abc import Callable
from typing import Any, TypeVar

from . import _native
from ._url import Server

T = TypeVar("T")


class Socket:
    """A blocking TCP socket, perhaps with TLS. It collects the parts of a call until `flush`."""

    def __init__(self) -> None:
        self._raw: _socket.socket
        self._unsent: list[bytes] = []
        self._tls: _Tls | None = None

    def connect(self, server: Server, context: ssl.SSLContext | None, timeout: float) -> None:
        addresses = _socket.getaddrinfo(server.host, server.port, 0, _socket.SOCK_STREAM)
        for number, (family, kind, protocol, _, address) in enumerate(addresses, 1):
            try:
                self._raw = _socket.socket(family, kind, protocol)
                self._raw.settimeout(timeout)
                self._raw.connect(address)
                break
            except OSError:
                self.disconnect()
                if number == len(addresses):
                    raise
        self._raw.setsockopt(_socket.IPPROTO_TCP, _socket.TCP_NODELAY, 1)
        if context is not None:
            self._tls = _Tls(self._raw, context, server.host)

    def is_quiet(self) -> bool:
        """Returns whether the peer has neither closed the idle connection nor sent anything."""
        try:
            self._raw.settimeout(0)
            self._raw.recv(1)
        except OSError as failure:
            return isinstance(failure, BlockingIOError)
        return False

    def sendall(self, data: bytes) -> None:
        self._unsent.append(data)

    def flush(self, timeout: float) -> None:
        """Sends the call. The timeout also holds for each read of the response."""
        data, self._unsent = b"".join(self._unsent), []
        self._raw.settimeout(timeout)
        (self._tls or self._raw).sendall(data)

    def makefile(self, _: str) -> io.BufferedReader[Any]:
        reader: Any = _Reader()
        reader.readinto = (self._tls or self._raw).recv_into
        return io.BufferedReader(reader)

    def close(self) -> None:
        """Does nothing, because `http.client` calls it before it reads the last response of a connection."""

    def shut_down(self) -> None:
        """Ends the connection, and with it the wait of another thread."""
        with contextlib.suppress(OSError):
            self._raw.shutdown(_socket.SHUT_RDWR)

    def disconnect(self) -> None:
        """Closes the descriptor. In a forked child, that leaves the parent's connection open."""
        try:
            self._raw.close()
        except (AttributeError, OSError):
            pass


class CallCanceller:
    """Lets another worker end a waiting call. The server then releases its slot."""

    def __init__(self) -> None:
        self.is_cancelled = False
        self._mutex = _native.mutex()
        self._socket: Socket | None = None

    def attach(self, socket: Socket | None) -> None:
        with self._mutex:
            self._socket = socket
        if self.is_cancelled:
            self.cancel()

    def cancel(self) -> None:
        with self._mutex:
            self.is_cancelled = True
            if self._socket is not None:
                self._socket.shut_down()


class _Reader(io.RawIOBase):
    def readable(self) -> bool:
        return True


class _Tls:
    def __init__(self, raw: _socket.socket, context: ssl.SSLContext, host: str) -> None:
        self._raw = raw
        self._incoming, self._outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self._session = context.wrap_bio(self._incoming, self._outgoing, server_hostname=host)
        self._complete(self._session.do_handshake)

    def sendall(self, data: bytes) -> None:
        rest = memoryview(data)
        while rest:
            rest = rest[self._complete(self._session.write, rest) :]

    def recv_into(self, buffer: memoryview) -> int:
        try:
            data = self._complete(self._session.read, len(buffer))
        except (ssl.SSLEOFError, ssl.SSLZeroReturnError):
            return 0
        buffer[: len(data)] = data
        return len(data)

    def _complete(self, step: Callable[..., T], *arguments: object) -> T:
        while True:
            try:
                result = step(*arguments)
            except ssl.SSLWantReadError:
                self._send()
                if data := self._raw.recv(1 << 16):
                    self._incoming.write(data)
                else:
                    self._incoming.write_eof()
            else:
                self._send()
                return result

    def _send(self) -> None:
        if self._outgoing.pending:
            self._raw.sendall(self._outgoing.read())
