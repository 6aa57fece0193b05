"""Sends calls to the servers, and repeats them until one answers. Every call of the API may be repeated."""

from __future__ import annotations

import base64
import http.client
import math
import random
import socket
import ssl
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from ._answer import NOTHING, PERHAPS, Answer
from ._clock import Instant
from ._connections import Connections
from ._errors import UnavailableError
from ._settings import Settings
from ._url import Server

ANSWER_TIMEOUT = 4.0
"""The time after which a call moves on to the next server. Except in a burst, a server answers within 3 s."""

_GRACE = 3.0
_MAX_PAUSE = 0.25
_MAX_BODY_BYTES = 4 << 20
_TRY_AGAIN = (408, 502, 503, 504)


@dataclass(frozen=True, repr=False)
class Call:
    method: str
    path: str
    body: bytes | None = None
    headers: Mapping[str, str] = field(default_factory=dict)
    wait: float = 0
    """The time for which the server may keep the call waiting."""
    secret: str = ""
    """A part of the path that no message may show."""
    perhaps: str = PERHAPS
    """The end of the error's message if the call may have taken effect."""


class _NoAnswer(Exception):
    def __init__(self, reason: str, *, sent: bool, timed_out: bool = False, lasting: bool = False) -> None:
        super().__init__(reason)
        self.sent, self.timed_out, self.lasting = sent, timed_out, lasting


class Transport:
    """Stays with the server that has answered last. Thread-safe."""

    def __init__(self, settings: Settings) -> None:
        self.connections = Connections(settings.tls)
        self._settings = settings
        self._current = 0
        self._has_answered = False
        self._headers = {"User-Agent": "claviger-python"}
        if settings.password is not None:
            self._headers["Authorization"] = "Basic " + base64.b64encode(f":{settings.password}".encode()).decode()

    def patience(self) -> float:
        """Returns how long a call is repeated. A server that has answered before is probably only restarting."""
        return self._settings.reconnect_timeout if self._has_answered else self._settings.connect_timeout

    def send(
        self,
        failed: str,
        make_call: Callable[[], Call],
        within: float = math.inf,
        *,
        answer_timeout: float = ANSWER_TIMEOUT,
        needed: Callable[[], bool] = lambda: True,
    ) -> Answer:
        """Returns the first answer, or raises UnavailableError with a message that begins with `failed`.

        The call is repeated for `within` seconds, by default for `patience()`, and only while it is `needed`. Each
        server gets its turn, if that takes at most 3 s longer.
        """
        servers = self._settings.servers
        deadline = time.monotonic() + (self.patience() if within == math.inf else within)
        reasons: dict[Server, str] = {}
        lasting: set[Server] = set()
        repeated, pause = False, 0.02
        while True:
            timed_out, first = False, self._current
            for turn in range(len(servers)):
                call, index = make_call(), (first + turn) % len(servers)
                share = (deadline + _GRACE - time.monotonic() - min(call.wait, _GRACE)) / (len(servers) - turn)
                try:
                    answer = self._exchange(servers[index], call, max(0.1, min(answer_timeout, share)), repeated)
                except _NoAnswer as failure:
                    reasons[servers[index]] = str(failure)
                    repeated |= failure.sent
                    timed_out |= failure.timed_out
                    if failure.lasting:
                        lasting.add(servers[index])
                    if self._current == index:
                        self._current = (index + 1) % len(servers)
                else:
                    self._current, self._has_answered = index, True
                    return answer
                if not needed():
                    break
            if timed_out:
                answer_timeout *= 2  # The servers may only be slow (L10).
            time.sleep(max(0, min(pause * random.uniform(0.5, 1), deadline - time.monotonic())))
            pause = min(2 * pause, _MAX_PAUSE)
            if time.monotonic() >= deadline or lasting == set(servers) or not needed():
                maybe = repeated and call.method != "GET"
                effect = call.perhaps if maybe else NOTHING
                causes = "; ".join(f"{server}: {reason}" for server, reason in reasons.items())
                raise UnavailableError(f"{failed}: no server is available ({causes}). {effect}", maybe_applied=maybe)

    def _exchange(self, server: Server, call: Call, timeout: float, repeated: bool) -> Answer:
        connection = None
        try:
            connection = self.connections.take(server, timeout)
            connection.sock.settimeout(timeout + call.wait)
            sent = Instant.now()
            connection.request(
                call.method, f"{server.path}/api/v1/{call.path}", call.body, {**self._headers, **call.headers}
            )
            with connection.getresponse() as response:
                body = response.read(_MAX_BODY_BYTES)
                if response.length or response.read(1):
                    raise http.client.IncompleteRead(b"")
        except BaseException as failure:
            if connection is not None:
                self.connections.discard(connection)
            if not isinstance(failure, (OSError, http.client.HTTPException)):
                raise
            self.connections.discard_idle(server)
            raise self._no_answer(failure, sent=connection is not None) from None
        self.connections.give_back(server, connection)
        if call.secret:
            body = body.replace(call.secret.encode(), b"ID")
        answer = Answer(server, response.status, body, response.getheader("ETag", ""), sent, repeated)
        if answer.status in _TRY_AGAIN:
            raise _NoAnswer(answer.reason, sent=True)
        return answer

    def _no_answer(self, failure: Exception, *, sent: bool) -> _NoAnswer:
        """Describes a failure without the texts of `http.client`, which can quote the call."""
        if isinstance(failure, ssl.SSLCertVerificationError):
            reason = (
                f"its certificate is not trusted, {failure.verify_message.rstrip('.')}. Check the host name and tls_ca"
            )
            return _NoAnswer(reason, sent=sent, lasting=True)
        if isinstance(failure, ConnectionRefusedError):
            return _NoAnswer("connection refused. Is 'claviger serve' running, with this HTTP port?", sent=sent)
        if isinstance(failure, (TimeoutError, socket.timeout)):
            return _NoAnswer("no answer in time", sent=sent, timed_out=True)
        if isinstance(failure, ssl.SSLError):
            reason = f"TLS failed, {failure.reason or 'connection closed'}"
        elif isinstance(failure, OSError):
            reason = failure.strerror or "connection closed"
        else:
            reason = "its answer is incomplete, or is not HTTP"
        if not self._has_answered and (sent or isinstance(failure, ssl.SSLError)):
            reason += ". Check that this is the HTTP port, and whether it needs TLS or a client certificate"
        return _NoAnswer(reason, sent=sent)
