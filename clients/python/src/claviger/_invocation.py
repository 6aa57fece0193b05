"""One call of a job, from its start until it has the lock: it makes the job known, and outlasts an outage."""

from __future__ import annotations

import math
import time

from . import _notes, _runs
from ._clock import steady
from ._errors import ClavigerError, UnavailableError
from ._log import log
from ._occurrences import Occurrence
from ._process import ProcessContext
from ._store import Record, RecordStore

MAX_OUTAGE = 3600.0
"""The maximum outage that a start, or the write of its success, waits for."""

RETRY_PAUSE = 0.5


class JobInvocation:
    """Its runners share the key and the time limits. `occurrence` is None for a key that the caller has chosen."""

    def __init__(
        self,
        context: ProcessContext,
        name: str,
        current: str | Occurrence,
        *,
        watched: bool,
        patience: float,
        records_messages: bool,
    ) -> None:
        self.key = current if isinstance(current, str) else current.key
        self.occurrence = None if isinstance(current, str) else current
        self.watched = watched
        self.is_unknown = watched and self.occurrence is not None
        """Whether the record of the start is still to be written."""
        self.replaced: dict[int, Record | None] = {}
        """By its token, the record that an earlier runner has perhaps replaced by an attempt that never began."""
        self.patience = patience
        """The time after which the caller waits for no outage any more. With 0, it never does (O21)."""
        self.records_messages = records_messages
        self._context, self._name = context, name
        self._time = time.time() + context.clock_offset()
        self._began = self._clock()
        self._failed_at = self._outage_ends = -math.inf

    @property
    def wait_limit(self) -> float:
        """The time for which a runner may still wait for the lock (O8)."""
        limit = math.inf if self.occurrence is None else self.occurrence.wait_limit(self._time)
        if self._failed_at > -math.inf:  # A retry must not start the caller's own timeout anew.
            limit = min(limit, self.patience)
        return max(0.001, round(self._began + limit - self._clock(), 3))

    def record(self, store: RecordStore, *, has_given_up: bool = False) -> None:
        """Writes the record of the start if the job has no summary. A failure never keeps it from running (O12).

        With only the role `lock`, the run makes the job known, or a note if the caller has given up its wait (O19).
        """
        own = self.occurrence
        assert own is not None
        value = _runs.start_record(own, self._time)
        ttl = _runs.retention_for_check(own, self._time)
        try:
            if store.get(_runs.summary_key(self._name)) is None:
                store.put(_runs.start_key(self._name), value, ttl, 0, None)
            self.is_unknown = False
        except ClavigerError as failure:
            self.is_unknown = isinstance(failure, UnavailableError) or _notes.lacks_role(failure)
            if has_given_up and _notes.lacks_role(failure):
                _notes.write_start(self._context, self._name, value, ttl)

    def record_failure(self, store: RecordStore, error: str, status: int, keep_ms: int | None) -> None:
        """Records that the job could not start, unless it has a key of the caller's choice with a run (O19)."""
        own, name, notes = self.occurrence, self._name, _notes.lock_name(self._name)
        value = _runs.start_record(own or self.key, self._time, error=error[: _runs.MAX_TEXT_LENGTH], status=str(status))
        if own is not None:
            keys = _runs.start_key(name), _runs.start_key(notes)
            _notes.replace(self._context, store, name, keys, value, _runs.retention_for_check(own, self._time))
        elif store.get(_runs.record_key(name, self.key)) is None:
            # If it outlasted the run that follows it, the failure would count again.
            ttl = min(_runs.RETENTION_FOR_CHECK, math.inf if keep_ms is None else keep_ms / 1e3)
            key = _runs.keyed_start_key(notes)
            _notes.replace(self._context, store, name, (key, key), value, ttl)

    def outlasts(self, failure: ClavigerError) -> bool:
        """Returns whether to retry after a failure that came before the task began."""
        if getattr(failure, "_is_permanent", False):
            return False
        now = self._clock()
        is_new = self._context.transport.responded_at >= self._failed_at
        if is_new:
            self._outage_ends = now + MAX_OUTAGE
        self._failed_at = steady()
        left = min(self._outage_ends, self._began + self._until_next()) - now
        if left <= 0:
            return False
        left = min(left, self._began + self.patience - now)
        if left <= RETRY_PAUSE:
            self.suggest_outlasting(failure)
            return False
        if is_new:
            log.warning(
                "%s. The job %r with the key %r goes on trying for %.0f s%s",
                failure,
                self._name,
                self.key,
                left,
                ". To end the wait sooner, as in a web request, give the job timeout= without outlast_outages"
                if self._is_of_period
                else "",
            )
        return True

    def suggest_outlasting(self, failure: ClavigerError) -> None:
        """Names the option in an error that a periodic job would have outlasted without its timeout (O21)."""
        if self._is_of_period:
            failure.args = (
                f"{failure}. The job gives up because of its timeout."
                " To keep trying for up to an hour, pass outlast_outages=True to the job",
            )

    @property
    def _is_of_period(self) -> bool:
        return self.occurrence is not None and not self.occurrence.is_scheduled

    def _until_next(self) -> float:
        own = self.occurrence
        if own is None:
            return math.inf
        return own.wait_limit(self._time) if own.is_scheduled else own.next - self._time

    def _clock(self) -> float:
        return steady() + self._context.clock_offset()
