"""One call of a job, from its start until it has the lock: it makes the job known, and outlasts an outage."""

from __future__ import annotations

import math
import socket
import time
import urllib.parse

from . import _notes, _runs
from ._clock import steady
from ._errors import ClavigerError, UnavailableError
from ._log import log
from ._occurrences import Occurrence
from ._process import ProcessContext
from ._store import Record, RecordStore

MAX_OUTAGE = 3600.0
"""The maximum outage that a scheduled start, or the write of its success, waits for."""

_FORMAT = "1"


class JobInvocation:
    """Its runners share the key and the time limits. `occurrence` is None for a key that the caller has chosen."""

    def __init__(
        self, context: ProcessContext, name: str, current: str | Occurrence, *, watched: bool, has_no_timeout: bool
    ) -> None:
        self.key = current if isinstance(current, str) else current.key
        self.occurrence = None if isinstance(current, str) else current
        self.watched = watched
        self.is_unknown = watched and self.occurrence is not None
        """Whether the record of the start is still to be written."""
        self.replaced: dict[int, Record | None] = {}
        """By its token, the record that an earlier runner has perhaps replaced by an attempt that never began."""
        self.outlasts_outages = has_no_timeout and self.occurrence is not None
        self._context, self._name = context, name
        self._time = time.time() + context.clock_offset()
        self._began = self._clock()
        self._failed_at = self._outage_ends = -math.inf

    @property
    def wait_limit(self) -> float:
        """The time for which a runner may still wait for the lock (O8)."""
        limit = math.inf if self.occurrence is None else self.occurrence.wait_limit(self._time)
        return max(0.001, round(self._began + limit - self._clock(), 3))

    def record(self, store: RecordStore, *, has_given_up: bool = False) -> None:
        """Writes the record of the start if the job has no summary. A failure never keeps it from running (O12).

        With only the role `lock`, the run makes the job known, or a note if the caller has given up its wait (O19).
        """
        own = self.occurrence
        assert own is not None
        fields = {"format": _FORMAT, "key": own.key, **_runs.fields_of(own), "host": socket.gethostname()}
        value = urllib.parse.urlencode({**fields, "started_ms": int(1000 * self._time)}).encode()
        ttl = _runs.retention_for_check(own, self._time)
        try:
            if store.get(_runs.summary_key(self._name)) is None:
                store.put(_runs.start_key(self._name), value, ttl, 0, None)
            self.is_unknown = False
        except ClavigerError as failure:
            self.is_unknown = isinstance(failure, UnavailableError) or _notes.lacks_role(failure)
            if has_given_up and _notes.lacks_role(failure):
                _notes.write_start(self._context, self._name, value, ttl)

    def outlasts(self, failure: ClavigerError) -> bool:
        """Returns whether to retry after a failure that came before the task began."""
        if self.occurrence is None or not self.outlasts_outages or getattr(failure, "_is_permanent", False):
            return False
        now, own = self._clock(), self.occurrence
        is_new = self._context.transport.responded_at >= self._failed_at
        if is_new:
            self._outage_ends = now + MAX_OUTAGE
        self._failed_at = steady()
        until_next = own.wait_limit(self._time) if own.is_scheduled else own.next - self._time
        left = min(self._outage_ends, self._began + until_next) - now
        if left > 0 and is_new:
            log.warning(
                "%s. The job %r with the key %r goes on trying for %.0f s."
                " To end the wait sooner, as in a web request, pass timeout= to once_per or once_at",
                failure,
                self._name,
                self.key,
                left,
            )
        return left > 0

    def _clock(self) -> float:
        return steady() + self._context.clock_offset()
