"""Answers the calls under /api/v1/requests, and the queries for holders."""

from __future__ import annotations

import json
from typing import Any

from .. import _native
from .._background import WorkerPool
from .._clock import steady
from .._response import Call
from .._results import LOST, OTHER_CAPACITY, QUEUED, READ_WRITE_CAPACITY, Result, error
from .claims import DatabaseClaim, State
from .commands import Command, nanos
from .dispatcher import CallError, Dispatcher
from .failures import PausedError
from .recent import RecentCalls
from .session import REVOKED, Session

# The share of its ttl for which a holder relies on a renewal, as with a server. The rest covers the drift of clocks.
_VALID_SHARE = 0.98
_PAUSE_POLL = 0.5
_MAX_NAMES = 10_001


class LockCalls:
    """Thread-safe. Its methods block, and raise CallError."""

    def __init__(self, dispatcher: Dispatcher, workers: WorkerPool) -> None:
        self._dispatcher, self._workers = dispatcher, workers
        self._mutex = dispatcher.mutex
        self._endings: RecentCalls[Command | None] = RecentCalls()
        self._warned_of_pause_at = -float("inf")

    def acquire(self, call: Call, timeout: float) -> Result:
        fields, until = json.loads(call.body or b""), steady() + call.wait
        while True:
            with self._mutex:
                if call.secret in self._endings:
                    return LOST
                session, claim = self._find_or_add(call, fields)
            try:
                if claim.state is State.NEW:
                    self._dispatcher.apply(session, claim.acquisition, timeout, call.wait)
                else:
                    self._confirm(session, timeout, needs_heartbeat=claim.state is State.HELD)
            except CallError as failure:
                if claim.state is State.NEW and not failure.sent:
                    self._discard(session, claim)
                if not call.wait or not isinstance(failure.cause, PausedError):
                    raise
                return self._wait_in_pause(failure.cause, until)
            self._wait_while(claim, State.QUEUED, until)
            with self._mutex:
                if claim.state is State.HELD:
                    session.deliver(claim)
                    return _held(session, claim)
                if claim.state is State.REFUSED:
                    break
                if claim.state is State.QUEUED and steady() >= until and not self._dispatcher.is_failing:
                    return QUEUED
        self._discard(session, claim)
        return self._busy(fields["name"], timeout) if claim.cause == "not_granted" else OTHER_CAPACITY

    def renew(self, call: Call, timeout: float) -> Result:
        with self._mutex:
            found = self._find(call.secret)
        if found is None:
            return LOST
        session, claim = found
        if claim.state is State.HELD:
            self._confirm(session, timeout, needs_heartbeat=True)
        with self._mutex:
            return _held(session, claim) if claim.state is State.HELD else _lost(claim.cause)

    def watch(self, call: Call, timeout: float) -> Result:
        """Waits for the loss of a grant, and does not renew it."""
        until = steady() + call.wait
        with self._mutex:
            found = self._find(call.secret)
        if found is None:
            return LOST
        session, claim = found
        while claim.state is State.HELD and steady() < until:
            self._confirm(session, timeout, needs_heartbeat=False)
            self._wait_while(claim, State.HELD, until)
        with self._mutex:
            return Result(200, {"state": "held", "token": claim.token}) if claim.state is State.HELD else _lost(claim.cause)

    def release(self, call: Call, timeout: float, *, unused: bool) -> Result:
        with self._mutex:
            found, cause = self._find(call.secret), ""
            if found is None:
                release = self._endings.setdefault(call.secret, None)
                session = next((each for each in self._dispatcher.sessions.values() if release in each.outbox), None)
            else:
                session, claim = found
                cause = claim.cause
                release = self._endings.setdefault(call.secret, session.remove(claim, unused=unused))
        reply = release and (release.reply if session is None else self._dispatcher.apply(session, release, timeout))
        if found is not None and found[1].is_delivered:
            with self._mutex:
                self._endings.forget(call.secret)  # No late call can ask for this lock again.
        if reply is not None and reply.answer == "released" and not cause:
            return Result(204)
        return _lost(cause or (reply and reply.cause) or REVOKED)

    def holders(self, name: str, timeout: float) -> list[dict[str, Any]]:
        rows = self._dispatcher.query("SELECT token, permits, label FROM {schema}.holders($1)", [name.encode()], timeout)
        return [
            {"token": token, "permits": permits, "client": {"label": (label or b"").decode(errors="replace")}}
            for token, permits, label in rows
        ]

    def names(self, prefix: str, timeout: float) -> list[str]:
        sql = "SELECT name FROM {schema}.list_claims($1, $2, $3, 0) WHERE name IS NOT NULL"
        rows = self._dispatcher.query(sql, [prefix.encode(), prefix.encode() + b"\xff", _MAX_NAMES], timeout)
        return [name.decode(errors="replace") for (name,) in rows]

    def _find(self, request_id: str) -> tuple[Session, DatabaseClaim] | None:
        sessions = self._dispatcher.sessions.values()
        return next(((each, each.claims[request_id]) for each in sessions if request_id in each.claims), None)

    def _find_or_add(self, call: Call, fields: dict[str, Any]) -> tuple[Session, DatabaseClaim]:
        session = self._dispatcher.session(fields["ttl_seconds"])
        claim = session.claims.get(call.secret)
        if claim is not None and claim.state is State.LOST:  # It has not been used, so the request queues again.
            session.remove(claim, unused=True)
            claim = None
        if claim is None:
            claim = DatabaseClaim(self._workers, call.secret, min(fields["ttl_seconds"], session.ttl), _terms(fields, call.wait > 0))
            session.add(claim)
        claim.wanted_at = steady()
        return session, claim

    def _discard(self, session: Session, claim: DatabaseClaim) -> None:
        """Forgets a claim that has no row, and whose request will send no DELETE."""
        with self._mutex:
            if session.claims.get(claim.request_id) is claim:
                session.remove(claim, unused=True)

    def _confirm(self, session: Session, timeout: float, *, needs_heartbeat: bool) -> None:
        """Makes sure that the dispatcher's knowledge is current. After a failure, that needs the database."""
        if self._dispatcher.is_failing or (needs_heartbeat and not session.is_fresh):
            self._dispatcher.apply(session, Command(), timeout)

    def _wait_while(self, claim: DatabaseClaim, state: State, until: float) -> None:
        """Also returns when the connection fails."""
        with self._mutex:
            if claim.state is not state or self._dispatcher.is_failing:
                return
            changed = claim.next_change()
        changed.wait(until - steady())

    def _wait_in_pause(self, pause: PausedError, until: float) -> Result:
        """A waiter outlasts the pause, even if that is longer than an outage may be (P7)."""
        if steady() - self._warned_of_pause_at > 60:
            self._warned_of_pause_at = steady()
            self._workers.warn("a lock is delayed: %s", pause)
        _native.sleep(min(_PAUSE_POLL, until - steady()))
        return error(429, "queued", "the request waits for the end of the pause", state="queued", paused=str(pause))

    def _busy(self, name: str, timeout: float) -> Result:
        try:
            holders = [each["client"] for each in self.holders(name, timeout)]
        except CallError:
            holders = []  # They only serve the message.
        return error(423, "busy", "the lock is taken", holders=holders)


def _terms(fields: dict[str, Any], waits: bool) -> dict[str, object]:
    mode = fields.get("mode")
    capacity = READ_WRITE_CAPACITY if mode else fields.get("capacity", 1)
    return {
        "name": fields["name"].encode(),
        "capacity": capacity,
        "permits": capacity if mode == "write" else fields.get("permits", 1),
        "wait": waits,
        "minimum": nanos(fields.get("at_least_seconds", 0)),
        "actor": fields["actor"].encode() if "actor" in fields else None,
    }


def _held(session: Session, claim: DatabaseClaim) -> Result:
    claim.wanted_at = steady()
    body = {"state": "held", "token": claim.token, "valid_seconds": _VALID_SHARE * claim.ttl, "granted_ttl": claim.ttl}
    return Result(200, body, valid_from=session.heartbeat)


def _lost(cause: str) -> Result:
    return error(410, "revoked" if cause == REVOKED else "lost", cause)
