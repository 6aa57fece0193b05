"""The summary of a periodic job: its newest run and its last success, as `io.claviger.once.JobStatusEvaluator` reads them."""

from __future__ import annotations

import contextlib
import dataclasses
import urllib.parse
from collections.abc import Iterator

from . import _notes, _runs
from ._errors import ClavigerError, LockLostError, RejectedError, UnavailableError
from ._occurrences import Occurrence
from ._process import ProcessContext
from ._runs import RunRecord
from ._store import Guard, RecordStore

_FORMAT = "1"
RETRY_TIMEOUT = 10.0
_MAX_CLOCK_DIFFERENCE = 3600
# A longer entry could keep the summary from being written again.
_MAX_ENTRY_LENGTH = 32 * 1024


class SummaryEntry:
    """A run in a summary. Raises KeyError or ValueError if its text is damaged."""

    def __init__(self, key: str, text: str) -> None:
        if len(text) > _MAX_ENTRY_LENGTH or len(key) > _runs.MAX_LONG_TEXT_LENGTH:
            raise ValueError("the copy is too long")
        fields = _runs.decoded(text)
        self.key, self.text, self.host = key, text, fields["host"][: _runs.MAX_TEXT_LENGTH]
        self.has_succeeded = fields["state"] == "succeeded"
        self.occurrence = _runs.occurrence_of(key, fields)
        self.started = _runs.number(fields["started_ms"]) / 1e3
        # A late rerun does not become the newest run.
        self.sort_time = min(max(self.started, self.occurrence.start), self.occurrence.next - 0.001)


class JobSummary:
    """Keeps the summary up to date during one call, under the job's lock. Only a lost lock stops the job (O12)."""

    def __init__(self, context: ProcessContext, guard: Guard, now: float) -> None:
        """Reads the summary."""
        self._context, self._guard, self._now = context, guard, now
        self._name = guard[0]
        self._key = _runs.summary_key(self._name)
        self._stored: list[SummaryEntry] | None = None
        self._before: list[SummaryEntry] | None = None
        self._exists = False
        with self._store(None) as store:
            record = store.get(self._key)
            self._stored, self._exists = [] if record is None else list(_entries(record.value)), record is not None

    def runs(self) -> list[SummaryEntry]:
        """Returns the last success, and then the newest run. One from a clock that is far ahead is left out."""
        runs = [each for each in self._stored or () if each.started < self._now + _MAX_CLOCK_DIFFERENCE]
        return sorted(runs, key=lambda each: not each.has_succeeded)

    def begin(self, run: RunRecord) -> None:
        """Warns if the last run had another schedule (O9), records a gap since the last success (O47), and adds the run."""
        own, before = run.occurrence, self._stored
        if own is None or before is None:
            return
        last = self._newest(before)
        if last is not None and own.competes_with(last.occurrence):
            self._context.workers.warn(
                "the job %r has %s here, but its last run on %r had %r. Give all hosts the same schedule, or the job may run twice",
                self._name,
                own,
                last.host,
                str(last.occurrence),
            )
        if run.watched:
            self._before = before
            self._record_gap(run, own, before)
        elif self._exists:
            with self._store(run) as store:
                store.delete(self._key, None, self._guard)
                store.delete(_runs.start_key(self._name), None, self._guard)
                _notes.delete_start(self._context, self._name)
        if not (run.state == "succeeded" and last and last.has_succeeded and last.occurrence.due == own.due):
            self.update(run)

    def _record_gap(self, run: RunRecord, own: Occurrence, before: list[SummaryEntry]) -> None:
        success = self._newest([each for each in before if each.has_succeeded])
        last = None if success is None else success.occurrence
        if last is None or self._now < last.due or own.competes_with(last):
            return
        if (until := own.start_as_seen_by(last)) > last.next:
            with self._store(run) as store:
                store.put(_runs.gap_key(self._name, last), _runs.gap_record(last, until), own.retention, None, self._guard)

    def update(self, run: RunRecord | None) -> None:
        """Adds a state of the run. None rolls back an attempt that has not started."""
        entries = self._before
        if entries is None:
            return
        if run is not None and run.occurrence is not None:
            own = SummaryEntry(run.occurrence.key, dataclasses.replace(run, result=None).encoded())
            newest = self._newest([own, *(each for each in entries if each.key != own.key)])
            entries = [own, *entries]
        else:
            newest = self._newest(entries)
        with self._store(run) as store:
            if newest is None:
                store.delete(self._key, None, self._guard)
                return
            fields = {"format": _FORMAT, "run_key": newest.key, "run": newest.text}
            success = self._newest([each for each in entries if each.has_succeeded])
            if success is not None and success is not newest:
                fields.update(success_key=success.key, success=success.text)
            ttl = _runs.retention_for_check(newest.occurrence, self._now)
            _runs.write_with_optional_reason(
                newest.text.encode(), lambda copy: store.put(self._key, _with_run(fields, copy), ttl, None, self._guard)
            )

    def _newest(self, entries: list[SummaryEntry]) -> SummaryEntry | None:
        """A run from the future would hide all others, so it counts as the oldest."""
        future = self._now + _MAX_CLOCK_DIFFERENCE
        return max(entries, key=lambda each: (each.sort_time < future, each.sort_time, each.key), default=None)

    @contextlib.contextmanager
    def _store(self, run: RunRecord | None) -> Iterator[RecordStore]:
        try:
            yield RecordStore(self._context.transport, RETRY_TIMEOUT)
        except ClavigerError as failure:
            # The server knows of a loss before the lease does. The task must not start then.
            if isinstance(failure, LockLostError) and run is not None and run.state == "running":
                raise
            self._context.workers.warn(
                "the summary of the job %r was not written, so its check relies on the records of its runs: %s",
                self._name,
                failure,
            )


def remove_reason(context: ProcessContext, guard: Guard, key: str, now: float) -> None:
    """Removes the reason of a periodic run that a caller repeats by its key (O36). Only a lost lock stops the job."""
    store = RecordStore(context.transport, RETRY_TIMEOUT)
    with contextlib.suppress(RejectedError, UnavailableError):
        record = store.get(_runs.summary_key(guard[0]))
        if record is None:
            return
        for entry in _entries(record.value):
            if entry.key == key and not entry.has_succeeded:
                fields = dict(urllib.parse.parse_qsl(record.value.decode(errors="replace")))
                value = _with_run(fields, _runs.without_reason(entry.text.encode()))
                store.put(record.key, value, _runs.retention_for_check(entry.occurrence, now), None, guard)


def _with_run(fields: dict[str, str], run: bytes) -> bytes:
    return urllib.parse.urlencode({**fields, "run": run}).encode()


def _entries(value: bytes) -> Iterator[SummaryEntry]:
    fields = _runs.decoded(value)
    for field in ("run", "success") if fields.get("format") == _FORMAT else ():
        with contextlib.suppress(KeyError, ValueError):
            yield SummaryEntry(fields[f"{field}_key"], fields[field])
