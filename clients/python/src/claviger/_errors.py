"""The failures of calls. No message contains a password or the id of a request."""

from __future__ import annotations

import re

_SECRET = re.compile(r"-----BEGIN|claviger-handle\.[\w-]{20}")
# The runners of GitHub and Azure obey these commands anywhere in a line of their log.
_COMMAND = re.compile(r"(##\w*)\[")


def quoted(value: object) -> str:
    """Returns a refused argument, or the label of another client, for a message."""
    text = repr(value)
    return "(a key or a handle, which is not shown)" if _SECRET.search(text) else _COMMAND.sub(r"\1\\x5b", text)


class ClavigerError(Exception):
    """The base class of all failures. Wrong arguments raise TypeError or ValueError instead."""

    maybe_applied: bool
    """False if the change did not happen. True if it perhaps happened."""

    def __init__(self, message: str, *, maybe_applied: bool = False) -> None:
        super().__init__(message)
        self.maybe_applied = maybe_applied


class LockBusyError(ClavigerError):
    """The lock was not granted in time. The request has left the queue."""


class LockLostError(ClavigerError):
    """The lock is no longer held, so another client may have it. A write that it guarded did not happen."""


class UnavailableError(ClavigerError):
    """No server has responded in time. `maybe_applied` shows whether one may have received the call."""

    _is_permanent = False  # Whether waiting cannot help, as with a wrong certificate.


class ConflictError(ClavigerError):
    """A record did not meet the condition of a write. Nothing was changed."""


class AttemptsExhaustedError(ClavigerError):
    """A run-once job has used all its attempts without a success. The task did not run."""


class RejectedError(ClavigerError):
    """The call was refused, and retrying it does not help."""

    code: str
    """The stable code of the server, or an empty text."""

    def __init__(self, message: str, *, code: str = "", maybe_applied: bool = False) -> None:
        super().__init__(message, maybe_applied=maybe_applied)
        self.code = code


class JobPausedError(RejectedError):
    """An operator has paused a run-once job. It was not started, has not succeeded, and has used no attempt."""


class AccessDeniedError(RejectedError):
    """The password is missing or wrong, or the client has no permission for the name."""
