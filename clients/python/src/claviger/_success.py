"""Retries the write of a success, without which the job would run again (O28)."""

from __future__ import annotations

import dataclasses
import math
import sys
import threading
from collections.abc import Callable

from . import _invocation
from ._claim import Claim
from ._clock import steady
from ._errors import ClavigerError, LockLostError, RejectedError, UnavailableError
from ._future import Future
from ._invocation import JobInvocation
from ._lease import check
from ._process import closed
from ._runs import RunRecord
from ._transport import RESPONSE_TIMEOUT

_RECORDING_TIME = 60.0
_PAUSE = 1.0
_STORE_FULL = ("memory_full", "limit_reached")


class SuccessWriter:
    """The server decides whether the lock is still held: a lease outlasts a restart, even if its holder cannot know.

    Only a caller that leaves gives up with its lease. `ended_at` is the end of the task.
    """

    def __init__(self, claim: Claim, invocation: JobInvocation, ended_at: float) -> None:
        self._claim, self._invocation, self._ended_at = claim, invocation, ended_at
        self._has_warned = self._may_be_written = False

    def write(self, run: RunRecord, put: Callable[[RunRecord, float], None]) -> RunRecord:
        """Calls `put` with the timeout of each try. Returns the stored run, which lacks a result that had no room."""
        try:
            return self._write_with_retries(run, put)
        except ClavigerError as failure:
            failure.maybe_applied |= self._may_be_written  # The last try does not know the earlier ones (K4).
            raise

    def _write_with_retries(self, run: RunRecord, put: Callable[[RunRecord, float], None]) -> RunRecord:
        claim, timeout = self._claim, math.inf
        while True:
            if claim.context.is_closed and claim.validity.remaining() == 0:
                raise closed()
            if self._has_given_up():
                check(claim)
            try:
                put(run, timeout)
                return run
            except LockLostError:
                raise
            except ClavigerError as failure:
                self._may_be_written |= failure.maybe_applied
                is_late = steady() - self._ended_at >= _RECORDING_TIME
                if is_late and run.result is not None and _code(failure) in _STORE_FULL:
                    run = dataclasses.replace(run, result=None)
                elif (is_late and not self._outlasts(failure)) or self._has_given_up_after(_PAUSE):
                    raise
            # A long try would delay a shutdown that begins during it.
            timeout = RESPONSE_TIMEOUT if is_late or claim.validity.held() == 0 else math.inf

    def _outlasts(self, failure: ClavigerError) -> bool:
        left = self._ended_at + _invocation.MAX_OUTAGE - steady()
        is_outage = isinstance(failure, UnavailableError) and not failure._is_permanent
        is_transient = is_outage or _code(failure) in ("disk_full", *_STORE_FULL)
        if left <= 0 or not is_transient or self._is_leaving():
            return False
        left = min(left, self._ended_at + self._invocation.patience - steady())
        if left <= 0:
            self._invocation.suggest_outlasting(failure)
            return False
        if not self._has_warned:
            self._has_warned = True
            self._claim.workers.warn(
                "%s. The job %r with the key %r has succeeded, and tries to record that for %.0f s more",
                failure,
                self._claim.name,
                self._invocation.key,
                left,
            )
        return True

    def _is_leaving(self) -> bool:
        """Returns whether the caller was interrupted, its client closes, or the program ends and waits for its thread."""
        context = self._claim.context
        is_closing = context.shutdown is not None or context.is_closed
        return self._claim.is_ending or is_closing or _is_program_ending()

    def _has_given_up(self) -> bool:
        return self._is_leaving() and self._claim.validity.held() == 0

    def _has_given_up_after(self, seconds: float) -> bool:
        """A loss ends the pause."""
        signal = self._claim.validity.signal
        if not self._has_given_up():
            (Future(self._claim.workers) if signal.is_done else signal).wait(seconds)
        return self._has_given_up()


def _is_program_ending() -> bool:
    """After Ctrl-C, `asyncio.run` and the block of an executor wait for their threads before the interpreter shuts down."""
    exception = sys._current_exceptions().get(threading.main_thread().ident or 0)
    return isinstance(exception, (KeyboardInterrupt, SystemExit)) or getattr(threading, "_SHUTTING_DOWN", False)


def _code(failure: ClavigerError) -> str:
    return failure.code if isinstance(failure, RejectedError) else ""
