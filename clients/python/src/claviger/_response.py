"""One call of the HTTP API, and the response of a server."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping
from typing import TYPE_CHECKING, NamedTuple

from ._clock import Instant
from ._errors import AccessDeniedError, RejectedError
from ._url import Server

if TYPE_CHECKING:
    from ._sockets import CallCanceller

NOTHING_CHANGED = "Nothing was changed"
MAYBE_APPLIED = "The change perhaps happened"

_PASSWORD_VARIABLES = ("CLAVIGER_PASSWORD", "CLAVIGER_PASSWORD_FILE")


class Call(NamedTuple):
    method: str
    path: str
    body: bytes | None = None
    headers: Mapping[str, str] = {}
    wait: float = 0
    """The time for which the server may keep the call waiting."""
    secret: str = ""
    """A part of the path that no message may show."""
    effect: str = MAYBE_APPLIED
    """The end of the error's message if the call may have taken effect."""
    canceller: CallCanceller | None = None
    """Lets a watch end its call. Such a call also deals with an overloaded server by itself."""

    def __repr__(self) -> str:
        return f"<Call {self.method}>"


class Response:
    __slots__ = ("_fields", "body", "credentials", "etag", "password_file", "retried", "sent", "server", "status")

    def __init__(self, server: Server, status: int, body: bytes, etag: str, sent: Instant, retried: bool) -> None:
        self.server, self.status, self.body, self.etag = server, status, body, etag
        self.sent = sent
        """The time just before this try of the call was sent. Validity counts from it."""
        self.retried = retried
        """Whether an earlier try of the call may have reached a server."""
        self.password_file: str | None = None
        """The source of the password that the server has refused."""
        self.credentials = ""
        """The encoded password of the call. The error of a proxy may quote it."""
        self._fields: dict[str, object] | None = None

    @property
    def fields(self) -> dict[str, object]:
        """The JSON object in the body. It is empty for any other body."""
        if self._fields is None:
            try:
                document = json.loads(self.body.decode())
            except (ValueError, RecursionError):
                document = None
            self._fields = document if isinstance(document, dict) else {}
        return self._fields

    def text(self, name: str) -> str:
        value = self.fields.get(name)
        return value if isinstance(value, str) else ""

    @property
    def code(self) -> str:
        """The code of Claviger's error. The errors of proxies and other programs have none."""
        return self.text("code")

    @property
    def refuses_connection(self) -> bool:
        """Whether the server had no slot for the connection, and has not run the call. Other limits share its code."""
        return self.status == 503 and self.code == "overloaded" and "too many connections" in self.reason

    @property
    def reason(self) -> str:
        if self.code:
            # The errors of this package end with their own statement about the effect.
            text = self.text("message").rstrip(".").removesuffix(f". {NOTHING_CHANGED}") or self.code
        else:
            text = self.text("error").rstrip(".") or f"HTTP status {self.status}"
        return text.replace(self.credentials, "PASSWORD") if self.credentials else text

    def rejection(self, failed: str, *, changes: bool = False) -> RejectedError:
        """Returns the error for a response that the caller does not expect. `failed` begins its message."""
        kind = AccessDeniedError if self.status in (401, 403) else RejectedError
        if self.status == 401 and self.password_file is not None:
            cause = f"{self.server} refuses the password in {self.password_file}. Write the current one there"
        elif self.status == 401:
            cause = f"{self.server} needs the right password. Pass password_file=, or set CLAVIGER_PASSWORD_FILE"
            if os.environ.get("CLAVIGER_LOCK") and not any(os.environ.get(name) for name in _PASSWORD_VARIABLES):
                cause += ". This program is within a job, for which claviger run has removed CLAVIGER_PASSWORD"
        elif self.code == "other_capacity":
            cause = f"{self.reason}. Only limit= may differ between callers, if all of them pass it"
        elif self.code or (self.status == 403 and self.text("error")):
            cause = self.reason
        elif 300 <= self.status < 400:
            cause = f"{self.server} redirects the call, and the client follows no redirect. Use the final URL"
        else:
            cause = (
                f"{self.server} answers with HTTP status {self.status}, but not as Claviger's API."
                " Check that the URL names the HTTP port of a current 'claviger serve'"
            )
        maybe = changes and (self.retried or self.status < 300 or self.status == 500)
        effect = f". {MAYBE_APPLIED}" if maybe else "" if NOTHING_CHANGED in cause else f". {NOTHING_CHANGED}"
        return kind(f"{failed}: {cause}{effect}", code=self.code, maybe_applied=maybe)
