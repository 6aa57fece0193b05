"""The answer of a server to one call."""

from __future__ import annotations

import json
from dataclasses import dataclass, field
from functools import cached_property

from ._clock import Instant
from ._errors import AccessDeniedError, RejectedError
from ._url import Server

NOTHING = "Nothing was changed"
PERHAPS = "The change perhaps happened"


@dataclass(frozen=True)
class Answer:
    server: Server
    status: int
    body: bytes = field(repr=False)
    etag: str
    sent: Instant
    """The time just before this copy of the call was sent. Validity counts from it."""
    repeated: bool
    """Whether an earlier copy of the call may have reached a server."""

    @cached_property
    def fields(self) -> dict[str, object]:
        """The JSON object in the body. It is empty for any other body."""
        try:
            document = json.loads(self.body)
        except (ValueError, RecursionError):
            return {}
        return document if isinstance(document, dict) else {}

    def text(self, name: str) -> str:
        value = self.fields.get(name)
        return value if isinstance(value, str) else ""

    @property
    def code(self) -> str:
        """The code of Claviger's error. The errors of proxies and other programs have none."""
        return self.text("code")

    @property
    def reason(self) -> str:
        if self.code:
            return self.text("message").rstrip(".") or self.code
        return f"HTTP status {self.status}"

    def refusal(self, failed: str, *, changes: bool = False) -> RejectedError:
        """Returns the error for an answer that the caller does not expect. `failed` begins its message."""
        kind = AccessDeniedError if self.status in (401, 403) else RejectedError
        if self.status == 401:
            cause = f"{self.server} needs the right password. Pass password_file=, or set CLAVIGER_PASSWORD_FILE"
        elif self.code:
            cause = self.reason
        elif 300 <= self.status < 400:
            cause = f"{self.server} redirects the call, and the client follows no redirect. Use the final URL"
        else:
            cause = (
                f"{self.server} answers with HTTP status {self.status}, but not as Claviger's API."
                " Check that the URL names the HTTP port of a current 'claviger serve'"
            )
        maybe = changes and (self.repeated or self.status < 300 or self.status == 500)
        return kind(f"{failed}: {cause}. {PERHAPS if maybe else NOTHING}", code=self.code, maybe_applied=maybe)
