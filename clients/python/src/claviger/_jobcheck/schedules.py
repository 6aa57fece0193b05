"""Follows the schedules of all runs of a job, as `io.claviger.once.ScheduleHistory` does (O9)."""

from __future__ import annotations

import collections
import math
from typing import NamedTuple

from .. import _runs
from .._occurrences import Occurrence

# A change and its reversal are two switches.
_MIN_SWITCHES = 3
_MAX_SCHEDULES = 8


class _Run(NamedTuple):
    times: Occurrence
    host: str


class ScheduleHistory:
    """Takes the runs in the order of their keys, and keeps only a few."""

    def __init__(self) -> None:
        self.longest_gap = 0.0
        """The longest time between two runs of the latest schedule, as its hosts have planned it."""
        self._latest: _Run | None = None
        self._replaced: collections.deque[_Run] = collections.deque(maxlen=_MAX_SCHEDULES)
        self._latest_since = self._replaced_since = -math.inf
        self._switches = 0

    def add(self, key: str, value: bytes) -> None:
        fields = _runs.decoded(value)
        try:
            own = _runs.occurrence_of(key, fields)
        except (KeyError, ValueError):
            return
        latest, replaced = self._latest, self._replaced
        self.longest_gap = max(own.next - own.start, self.longest_gap if latest and latest.times.schedule == own.schedule else 0)
        if latest is None:
            self._latest_since = own.start
        elif own.competes_with(latest.times):
            returns_in_time = any(not own.competes_with(each.times) and own.start < each.times.due for each in replaced)
            self._switches = self._switches + 1 if returns_in_time else 1
            self._replaced_since, self._latest_since = self._latest_since, own.start
            replaced.append(latest)
        elif replaced and self._replaced_since < own.start < replaced[-1].times.start:
            # The keys of weeks come after all others, so their runs do not lie between those that they interrupt.
            self._switches += 1
        self._latest = _Run(own, fields.get("host", "")[: _runs.MAX_TEXT_LENGTH])

    def alternation(self, now: float) -> str | None:
        """Returns a sentence if two schedules alternate, and both are still expected to start the job again."""
        if self._latest is None or self._switches < _MIN_SWITCHES:
            return None
        one, other = self._replaced[-1], self._latest
        if now >= min(one.times.due, other.times.due):
            return None
        return (
            f"the job runs by two schedules in turn: {one.times} on {one.host}, and {other.times} on {other.host}."
            " Give all its starts the same one"
        )
