"""Finds a job's newest run, last success and last start in its records.

The summary has copies of the newest run and the last success, and outlasts the runs. It can lag behind them, so the
record of a run overrules its copy. The record of a start supplies what the runs do not show: a job without runs, a
start that has failed, or a new schedule.
"""

from __future__ import annotations

import dataclasses

from .. import _pauses
from .._occurrences import Occurrence
from . import estimates, stored
from .gaps import GapHistory
from .schedules import ScheduleHistory
from .stored import Run, Start

# With this many runs in a row without a success, a running attempt no longer makes a job healthy.
_FAILING_RUNS = 3


class JobHistory:
    """Takes the records in the order of their keys."""

    def __init__(self, name: str, now: float) -> None:
        self.name, self.now = name, now
        self.newest: Run | None = None
        self.success: Run | None = None
        self.muted_until = 0.0
        self.pauses: list[_pauses.Pause] = []
        self.schedules = ScheduleHistory()
        self.gaps = GapHistory()
        self.failed_attempts = b""
        self._start: Start | None = None
        self._keyed_start: Start | None = None
        self._start_has_run = False
        self._during_pause: Run | None = None
        self._last_runs: list[Run] = []
        self._summarized_key = ""  # The runs before this success change nothing, so they are not read.
        self._estimate: tuple[Occurrence, Occurrence] | None = None  # With the recorded occurrence that it stems from.

    def add_summary(self, value: bytes) -> None:
        success, newest = stored.runs_of_summary(value)
        for run in filter(None, (success, newest)):
            self._add(run)
        last = success or (newest if newest is not None and newest.state == "succeeded" else None)
        self._summarized_key = last.key if last is not None and last.end < self.now else ""

    def add_start(self, value: bytes) -> None:
        start = stored.start_of(value, is_periodic=True)
        if start is not None and (self._start is None or self._is_after(start.run, self._start.run)):
            self._start = start
            self._start_has_run = any(run.key == start.run.key for run in self._last_runs)

    def add_keyed_start(self, value: bytes) -> None:
        self._keyed_start = stored.start_of(value, is_periodic=False)

    def add_mute(self, value: bytes) -> None:
        self.muted_until = stored.end_of_mute(value)

    def add_pauses(self, value: bytes) -> None:
        self.pauses = _pauses.decoded(value, self.now)

    def add_failed_attempts(self, value: bytes) -> None:
        self.failed_attempts = value

    def add_run(self, key: str, value: bytes, *, expires: bool) -> None:
        is_newest = self.newest is not None and self.newest.key == key
        is_of_start = self._start is not None and self._start.run.key == key
        is_recent = len(key) != len(self._summarized_key) or key > self._summarized_key
        self.gaps.add_run(key, value)
        if self.pauses and self._during_pause is None and self._ignores_pause(any_run := stored.run_of(key, value)):
            self._during_pause = any_run
        is_keyed = not expires or b"&keep_ms=" in value
        if not is_keyed:
            self.schedules.add(key, value)
        by_hand = self._occurrence_of(key) if is_keyed and is_recent and not is_newest else None
        if is_newest or is_of_start or by_hand is not None or is_keyed or is_recent:
            if (run := stored.run_of(key, value, expires=expires)) is not None:
                self._start_has_run |= is_of_start
                self._add_stored(run.within(run.occurrence or by_hand))

    def add_lost_lock(self, current: Run | None) -> None:
        """Notes that the newest attempt lacks its lock. `current` was read afterwards, and may have its end."""
        known = self.newest
        assert known is not None
        if current is None or (current.state, current.token) == (known.state, known.token):
            if known.keep is not None and known.occurrence is None and self.now > known.started + known.keep:
                self.newest = self.success  # Its record does not expire, so it would outlast all later runs (O29).
                return
            current = dataclasses.replace(known, state="abandoned" if known.state == "running" else known.state, deadline=None, retry=None)
        self._add_stored(current)

    @property
    def is_known(self) -> bool:
        return bool(self.newest or self._start or self._keyed_start or self.pauses)

    @property
    def is_keyed(self) -> bool:
        """Whether the job has only keys of its callers."""
        return self.is_known and self._start is None and (self.newest is None or self.newest.occurrence is None)

    @property
    def failed_start(self) -> Start | None:
        """The start of a host that could not run the job, until the next run is due or that host has made one."""
        start = self._start
        if start is None or start.error is None or start.run.occurrence is None or self.now >= start.run.occurrence.due:
            return None
        return None if any(run.host == start.run.host and run.started > start.run.started for run in self._last_runs) else start

    @property
    def is_watched(self) -> bool:
        """Whether the job is periodic, and a check without names covers it."""
        newest = self.newest
        return (newest is not None and newest.watched and newest.occurrence is not None) or self.later_start is not None

    @property
    def keeps_failing(self) -> bool:
        return len(self._last_runs) == _FAILING_RUNS and all(run.state != "succeeded" for run in self._last_runs)

    @property
    def later_start(self) -> Start | None:
        """The last start, unless a periodic run has begun after it."""
        start, newest = self._start, self.newest
        if start is None or newest is None or newest.occurrence is None:
            return start
        return start if self._is_after(start.run, newest) else None

    @property
    def open_start(self) -> Start | None:
        """The last start if it still lacks its run. A job that is not periodic only has one that has failed."""
        keyed, newest = self._keyed_start, self.newest
        if keyed is not None and self._start is None:
            is_superseded = newest is not None and (
                newest.occurrence is not None or newest.key == keyed.run.key or not self._is_after(keyed.run, newest)
            )
            return None if is_superseded else keyed
        start = self.later_start
        if start is None or start.is_declared or self._start_has_run:
            return None
        own = start.run.occurrence
        is_shared = own and newest and newest.occurrence and own.is_covered_by(newest.occurrence, newest.started, start.run.started)
        return None if is_shared else start

    def sets_schedule(self, start: Start) -> bool:
        """The newest schedule replaces earlier ones. With the same schedule, only a run ends the state overdue."""
        own, earlier = start.run.occurrence, None if self.newest is None else self.newest.occurrence
        return own is not None and (earlier is None or own.contradicts(earlier))

    @property
    def expectation(self) -> Occurrence | None:
        """The occurrence that determines when the next run is due."""
        open_start = self.open_start
        if open_start is not None and open_start.error is not None:
            return open_start.run.occurrence
        return self._latest_schedule

    @property
    def unrecorded_gap(self) -> tuple[Occurrence, float] | None:
        """The gap that the next run will record: the occurrence before it, and its end so far."""
        own = self._latest_schedule
        return (own, own.next + self.now - own.due + 0.001) if own and self.is_watched and self.now >= own.due else None

    @property
    def host_that_ignores_pause(self) -> str | None:
        run = self.newest if self._ignores_pause(self.newest) else self._during_pause
        return None if run is None else run.host

    def _ignores_pause(self, run: Run | None) -> bool:
        return run is not None and not run.is_extra and any(each.covers(run.host) and run.started > each.since for each in self.pauses)

    @property
    def _latest_schedule(self) -> Occurrence | None:
        if (later := self.later_start) is not None and self.sets_schedule(later):
            return later.run.occurrence
        own = None if self.newest is None else self.newest.occurrence
        return estimates.corrected(*self._estimate) if self._estimate and self._estimate[0] == own else own

    def _is_after(self, one: Run, other: Run) -> bool:
        return one.order(self.now) > other.order(self.now)

    def _occurrence_of(self, key: str) -> Occurrence | None:
        """A caller can make the run of a scheduled time or a period by naming its key."""
        of_start = None if self._start is None else self._start.run.occurrence
        if of_start is not None and of_start.key == key:
            return of_start
        known = (None if self.newest is None else self.newest.occurrence) or of_start
        if known is None:
            return None
        recent = [known, *(run.occurrence for run in self._last_runs if run.occurrence)]
        gap = max(each.next - each.start for each in recent if each.schedule == known.schedule)
        estimate = estimates.with_key(known, key, max(gap, self.schedules.longest_gap))
        if estimate is None or estimate.start > self.now:
            return None
        self._estimate = estimate, self._estimate[1] if self._estimate and self._estimate[0] == known else known
        return estimate

    def _add_stored(self, run: Run) -> None:
        """The copy in the summary keeps its occurrence, which a repetition by hand does not record."""
        is_copied = self.newest is not None and self.newest.key == run.key
        self._add(run.within(self.newest.occurrence or run.occurrence) if self.newest and is_copied else run)

    def _add(self, run: Run) -> None:
        if run.occurrence is not None:
            runs = [*(each for each in self._last_runs if each.key != run.key), run]
            self._last_runs = sorted(runs, key=lambda each: each.order(self.now))[-_FAILING_RUNS:]

        def rank(each: Run) -> tuple[bool, tuple[bool, float, str]]:
            """A run with a key of its caller says nothing about the schedule."""
            return each.occurrence is not None, each.order(self.now)

        if self.newest is None or self.newest.key == run.key or rank(run) >= rank(self.newest):
            self.newest = run
        if run.state == "succeeded":
            if self.success is None or self.success.key == run.key or not self._is_after(self.success, run):
                self.success = run
