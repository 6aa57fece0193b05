"""A request for a lock under /api/v1/requests: its wait, its renewals and its end."""

from __future__ import annotations

import contextlib
import json
import math
import secrets
import threading
import time
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from . import _background
from ._answer import Answer
from ._background import Pending, log
from ._errors import ClavigerError, LockBusyError, RejectedError, UnavailableError
from ._loss import Validity
from ._transport import ANSWER_TIMEOUT, Call, Transport

# The first call is short, so that the client soon knows whether a server is there.
_FIRST_POLL = 1.0
# A waiter has 10 s to collect its grant (H3). That must be enough to leave a frozen server.
_POLL = 5.0
_MAX_RENEWAL_INTERVAL = 20.0
# A lock that is released within this time needs no second connection.
_FIRST_WATCH_DELAY = 0.05
_PAUSE = 0.25
_MAX_END_SECONDS = 120.0
_PERHAPS = "The lock was perhaps granted. If so, it is given back or ends with its ttl"


@dataclass(frozen=True)
class Terms:
    """The fields of a request. They are the same in each of its calls (H2)."""

    name: str
    ttl: float
    more: Mapping[str, object]


@dataclass(frozen=True)
class Grant:
    token: int
    validity: Validity


class Request:
    """One request, with a secret id of its own. Thread-safe."""

    def __init__(self, transport: Transport, terms: Terms, on_end: Callable[[Request], object]) -> None:
        self.name = terms.name
        self._transport = transport
        self._terms = terms
        self._on_end = on_end
        self._id = secrets.token_urlsafe(24)
        self._mutex = threading.RLock()
        self._is_unknown = True  # No server can know the request yet.
        self._is_unused = True
        self._grant: Grant | None = None
        self._ending: Pending[None] | None = None

    def acquire(self, timeout: float) -> Grant:
        """Blocks until the lock is held, and starts its renewals. After a failure, the request ends itself."""
        try:
            answer = self._wait(timeout)
            grant = self._grant_of(answer)
            with self._mutex:
                if self._ending is None:
                    self._grant = grant
                    _background.start("validity", grant.validity.watch)
                    _background.start("renewals", lambda: self._keep(grant))
                    return grant
            # The grant and the withdrawal have crossed (S9).
            self._delete(_MAX_END_SECONDS)
            raise self._withdrawn()
        except BaseException as failure:
            if isinstance(failure, ClavigerError) and not failure.maybe_applied and self._is_unknown:
                self._on_end(self)
            else:
                self.end().wait(0 if isinstance(failure, UnavailableError) else ANSWER_TIMEOUT)
            raise

    def end(self, within: float = _MAX_END_SECONDS, *, unused: bool = False) -> Pending[None]:
        """Starts to release or withdraw the request. Further calls return the same result.

        A grant that is `unused` has never reached its caller, so its minimum time does not count (S15).
        """
        with self._mutex:
            if self._ending is not None:
                return self._ending
            ending = self._ending = Pending()
            was_held = self._grant is not None and self._grant.validity.release()
            self._is_unused = unused or self._grant is None

        def finish() -> None:
            ending.run(lambda: self._finish(was_held, within))

        try:
            _background.start("release", finish)
        except RuntimeError:
            finish()  # Python 3.12 starts no thread while the interpreter exits.
        return ending

    def abort(self, cause: str, within: float) -> Pending[None]:
        """Ends the request without its holder, who is told of a loss."""
        with self._mutex:
            if self._grant is not None:
                self._grant.validity.lose(cause)
            return self.end(within)

    def _call(self, method: str, suffix: str = "", body: bytes | None = None, wait: float = 0) -> Call:
        headers = {"Content-Type": "application/json"} if body else {}
        return Call(method, f"requests/{self._id}{suffix}", body, headers, wait, self._id, _PERHAPS)

    def _wait(self, timeout: float) -> Answer:
        """Repeats PUT until its first 200."""
        failed = f"cannot acquire the lock {self.name!r}"
        deadline, poll = time.monotonic() + timeout, _FIRST_POLL

        def put() -> Call:
            wait = 0 if timeout == 0 else round(max(0.001, min(poll, deadline - time.monotonic())), 3)
            fields = {"name": self.name, "ttl_seconds": self._terms.ttl, "wait_seconds": wait, **self._terms.more}
            return self._call("PUT", body=json.dumps(fields, ensure_ascii=False).encode(), wait=wait)

        while self._ending is None:
            within = self._transport.patience()
            if timeout > 0:
                within = min(within, deadline - time.monotonic())
            answer = self._transport.send(failed, put, within, needed=lambda: self._ending is None)
            state = answer.text("state")
            is_queued = answer.status == 429 and state in ("queued", "ready")
            if answer.repeated or is_queued or answer.status in (200, 500):
                self._is_unknown = False
            if answer.status == 200 and state == "held":
                return answer
            if answer.status == 423 or (is_queued and state == "queued" and time.monotonic() >= deadline):
                waited = f" after {timeout:g} s" if timeout else ""
                raise LockBusyError(f"the lock {self.name!r} is taken{waited}{_holders(answer)}")
            if not is_queued and self._ending is None:
                raise answer.refusal(failed)
            poll = _POLL
        raise self._withdrawn()

    def _withdrawn(self) -> RejectedError:
        return RejectedError(f"cannot acquire the lock {self.name!r}: the client was closed. The request is withdrawn")

    def _grant_of(self, answer: Answer) -> Grant:
        token, seconds = answer.fields.get("token"), self._valid_seconds(answer)
        if not isinstance(token, int) or seconds is None:
            raise answer.refusal(f"cannot acquire the lock {self.name!r}")
        grant = Grant(token, Validity(self.name, answer.sent, seconds))
        if grant.validity.remaining() == 0:
            raise UnavailableError(
                f"cannot acquire the lock {self.name!r}: the grant arrived after its ttl of {self._terms.ttl:g} s,"
                " and is given back. Use a longer ttl"
            )
        return grant

    def _valid_seconds(self, answer: Answer) -> float | None:
        seconds = answer.fields.get("valid_seconds")
        if answer.status == 200 and isinstance(seconds, (int, float)) and math.isfinite(seconds):
            return min(seconds, self._terms.ttl)
        return None

    def _keep(self, grant: Grant) -> None:
        """Renews the grant, and watches for its revocation in between. It never acquires (H4)."""
        validity, ttl = grant.validity, self._terms.ttl
        interval = min(ttl / 3, _MAX_RENEWAL_INTERVAL)
        validity.pause(_FIRST_WATCH_DELAY)
        try:
            while (left := validity.remaining()) > 0:
                until_renewal = left - (0.98 * ttl - interval)
                with contextlib.suppress(UnavailableError):
                    if until_renewal > 0.01:
                        self._watch(grant, until_renewal)
                    self._renew(grant)
        except BaseException:
            validity.lose("its renewals have failed with an internal error")
            log.exception("cannot renew the lock %r", self.name)

    def _watch(self, grant: Grant, seconds: float) -> None:
        due = time.monotonic() + seconds

        def get() -> Call:
            wait = round(max(0, due - time.monotonic()), 3)
            return self._call("GET", f"?wait={wait}", wait=wait)

        while grant.validity.remaining() > 0 and due - time.monotonic() > 0.01:
            try:
                self._ask(grant, get, due - time.monotonic())
            except UnavailableError:
                return
            # A server that ends the wait early must not be asked in a busy loop.
            grant.validity.pause(min(_PAUSE, due - time.monotonic()))

    def _renew(self, grant: Grant) -> None:
        if (left := grant.validity.remaining()) > 0:
            answer = self._ask(grant, lambda: self._call("POST", "/renew"), left)
            seconds = self._valid_seconds(answer)
            if seconds is not None and answer.fields.get("token") == grant.token:
                grant.validity.extend(answer.sent, seconds)
            grant.validity.pause(_FIRST_WATCH_DELAY if seconds is not None else _PAUSE)

    def _ask(self, grant: Grant, call: Callable[[], Call], within: float) -> Answer:
        """Makes a call about a grant, and notes a loss that the answer shows."""
        answer = self._transport.send(
            f"cannot renew the lock {self.name!r}",
            call,
            within,
            answer_timeout=min(ANSWER_TIMEOUT, self._terms.ttl / 6),
            needed=lambda: grant.validity.remaining() > 0,
        )
        if answer.status == 410:
            grant.validity.lose(_cause_of_loss(answer))
        elif answer.status == 200 and answer.fields.get("token", grant.token) != grant.token:
            grant.validity.lose("the server has ended it, and has granted it anew")
        return answer

    def _finish(self, was_held: bool, within: float) -> None:
        try:
            answer = self._delete(within)
        finally:
            self._on_end(self)
        if self._grant is None or not was_held:
            return
        if answer is None or answer.status not in (204, 410):
            log.warning("the release of the lock %r was not confirmed. It ends with its ttl", self.name)
        elif answer.status == 410 and not answer.repeated:
            self._grant.validity.lose_after_release(f"it had ended before its release: {_cause_of_loss(answer)}")

    def _delete(self, within: float) -> Answer | None:
        call = self._call("DELETE", "?unused=true" if self._is_unused else "")
        # The lease stands still while the server is down, so the release is repeated beyond the ttl.
        try:
            return self._transport.send("cannot release", lambda: call, min(within, self._transport.patience()))
        except UnavailableError:
            return None


def _cause_of_loss(answer: Answer) -> str:
    # The server's message asks for a DELETE, which this client sends by itself.
    return "an administrator has revoked it" if answer.text("code") == "revoked" else answer.reason


def _holders(answer: Answer) -> str:
    holders = answer.fields.get("holders")
    labels = [each.get("label") for each in holders if isinstance(each, dict)] if isinstance(holders, list) else []
    return ". Held by " + ", ".join(repr(label) for label in labels[:3]) if labels else ""
