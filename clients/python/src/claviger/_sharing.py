"""Lets hosts with different settings share a run (O9). `io.claviger.once.RunChooser` explains the rule."""

from __future__ import annotations

import contextlib
import dataclasses
from collections.abc import Callable
from typing import NamedTuple

from . import _runs
from ._errors import RejectedError, UnavailableError
from ._occurrences import Occurrence
from ._store import Guard, Record, RecordStore
from ._summary import SummaryEntry


class Choice(NamedTuple):
    occurrence: Occurrence
    record: Record | None

    @property
    def has_succeeded(self) -> bool:
        return self.record is not None and _runs.RunRecord.of(self.record).state == "succeeded"


class _Start(NamedTuple):
    occurrence: Occurrence
    time: float
    is_shared: bool
    has_failed: bool


class RunChooser:
    """Chooses the run of a start, under the job's lock. `read` returns the record of the run with a key."""

    def __init__(self, store: RecordStore, guard: Guard, own: Occurrence, now: float, read: Callable[[str], Record | None]) -> None:
        self._store, self._guard, self._own, self._now, self._read = store, guard, own, now, read

    def choose(self, record: Record | None, runs: list[SummaryEntry], *, watched: bool) -> Choice:
        """`record` is that of the own key. `runs` are the last success and the newest run."""
        own = self._own
        mine = Choice(own, record)
        if mine.has_succeeded:
            return mine
        differs = any(own.contradicts(run.occurrence) and not own.competes_with(run.occurrence) for run in runs)
        announces = watched and own.has_cron_schedule and differs
        start = self._last_start() if announces else None
        other = next((run for run in runs if own.is_covered_by(run.occurrence, run.started, self._now) or self._comes_before(run, start)), None)
        found = mine
        if other is not None:
            # The summary has no results, and it still names a run that was forgotten.
            its = Choice(dataclasses.replace(other.occurrence, retention=own.retention), self._read(other.key))
            found = its if its.has_succeeded or (its.record is not None and mine.record is None) else mine
        if announces and not (start is not None and start.has_failed and self._now < start.occurrence.due):
            self._announce(is_shared=found is not mine)
        return found

    def _comes_before(self, run: SummaryEntry, start: _Start | None) -> bool:
        """Returns whether the run of the current period has begun since this very time was announced."""
        own = self._own
        if start is None or run.occurrence.is_scheduled or run.occurrence.next <= own.start or start.occurrence.schedule != own.schedule:
            return False
        if start.occurrence.key == own.key:  # Another host with this schedule has come first.
            return start.is_shared
        return start.occurrence.next == own.start and start.time < run.started

    def _last_start(self) -> _Start | None:
        with contextlib.suppress(RejectedError, UnavailableError, KeyError, ValueError):
            record = self._store.get(_runs.start_key(self._guard[0]))
            fields = {} if record is None else _runs.decoded(record.value)
            if fields["format"] == "1":
                time = _runs.number(fields["started_ms"]) / 1e3
                return _Start(_runs.occurrence_of(fields["key"], fields), time, fields.get("shared") == "true", "error" in fields)
        return None

    def _announce(self, *, is_shared: bool) -> None:
        value = _runs.start_record(self._own, self._now, declared="true", **({"shared": "true"} if is_shared else {}))
        with contextlib.suppress(RejectedError, UnavailableError):
            ttl = _runs.retention_for_check(self._own, self._now)
            self._store.put(_runs.start_key(self._guard[0]), value, ttl, None, self._guard)
