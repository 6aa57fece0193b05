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
"""The maximum outage that a start, or the write of its success, waits for."""

_FORMAT = "1"


class JobInvocation:
    """Its runners share the key and the time limits. `occurrence` is None for a key that the caller has chosen."""

    def __init__(
        self,
        context: ProcessContext,
        name: str,
        current: str | Occurrence,
        *,
        watched: bool,
        outlasts_outages: bool,
        records_messages: bool,
    ) -> None:
        self.key = current if isinstance(current, str) else current.key
        self.occurrence = None if isinstance(current, str) else current
        self.watched = watched
        self.is_unknown = watched and self.occurrence is not None
        """Whether the record of the start is still to be written."""
        self.replaced: dict[int, Record | None] = {}
        """By its token, the record that an earlier runner has perhaps replaced by an attempt that never began."""
        self.outlasts_outages = outlasts_outages
        self.records_messages = records_messages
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
        if not self.outlasts_outages:
            self.suggest_outlasting(failure)
            return False
        if is_new:
            log.warning(
                "%s. The job %r with the key %r goes on trying for %.0f s."
                " To end the wait sooner, as in a web request, give the job timeout= without outlast_outages",
                failure,
                self._name,
                self.key,
                left,
            )
        return True

    def suggest_outlasting(self, failure: ClavigerError) -> None:
        """Names the option in an error that a periodic job would have outlasted without its timeouts (O21)."""
        if self.occurrence is not None:
            failure.args = (
                f"{failure}. The job gives up because it or its client has a timeout."
                " To keep trying for up to an hour, pass outlast_outages=True to the job",
            )

    def _until_next(self) -> float:
        own = self.occurrence
        if own is None:
            return math.inf
        return own.wait_limit(self._time) if own.is_scheduled else own.next - self._time

    def _clock(self) -> float:
        return steady() + self._context.clock_offset()
