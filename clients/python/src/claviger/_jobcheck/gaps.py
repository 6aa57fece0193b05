"""Finds the missed runs of a job, as `io.claviger.once.GapHistory` does (O47)."""

from __future__ import annotations

import collections
import contextlib
import datetime
from collections.abc import Callable

from .. import _occurrences
from .._occurrences import Occurrence
from . import estimates, stored

_MAX_GAPS = 32
_MAX_KEYS = 1000


class _Gap:
    """The keys that have not succeeded. Without a schedule that can be read, only the first of them is known."""

    def __init__(self, success: Occurrence, until: float, max_keys: int) -> None:
        self._success, self.until = success, until
        self._rest = success.next  # The keys from this time on are unknown.
        self.open: dict[str, float] = {}
        self._has_schedule = False
        with contextlib.suppress(*estimates.UNREADABLE):
            if (step := _steps(success)) is not None:
                for _ in range(max_keys):
                    if self._rest < until:
                        key, following = step(self._rest)
                        self.open.setdefault(key, self._rest)
                        self._rest = following
                self._has_schedule = True
        if not self._has_schedule:
            self.open.clear()
            self._continue_at(success.next)

    def _continue_at(self, time: float) -> None:
        self._rest = time
        if 0 <= time < self.until:
            self.open[_occurrences.key_of(time)] = time

    def strike_out(self, run: stored.Run) -> None:
        """A caller that names the key records no next time, so the gap before the success stands for it."""
        del self.open[run.key]
        if not self._has_schedule:
            self._continue_at(run.occurrence.next if run.occurrence else self._rest + self._success.next - self._success.start)

    @property
    def count(self) -> int:
        return max(len(self.open), self._rest < self.until)

    @property
    def unknown_from(self) -> float | None:
        """The time from which there may be further runs."""
        return self._rest if self._rest < self.until else None

    def __str__(self) -> str:
        keys = list(self.open)
        if self._rest < self.until:
            runs = f"at least {len(keys)} runs" if len(keys) > 1 else "runs"
            return f"{runs} were missed or failed from {_occurrences.key_of(self._success.next)} until {_occurrences.key_of(self.until)}"
        if len(keys) == 1:
            return f"1 run was missed or failed: {keys[0]}"
        return f"{len(keys)} runs were missed or failed: {keys[0]} to {keys[-1]}"


def _steps(success: Occurrence) -> Callable[[float], tuple[str, float]] | None:
    """Returns a function that gives the key of a time, and the time that follows."""
    if success.is_scheduled:
        crontab = estimates.crontab_of(success)
        return None if crontab is None else lambda time: (_occurrences.key_of(time), crontab.after(time))
    zone = estimates.zone_of_period(success)
    # In a zone that is known only by an offset, daylight saving can move a midnight.
    shift = 0 if success.schedule == "hour" else _occurrences.MAX_SHIFT

    def step(time: float) -> tuple[str, float]:
        period = _occurrences.of_period(success.schedule, datetime.datetime.fromtimestamp(time + shift, datetime.UTC), zone)
        return period.key, period.next + shift

    return step


class GapHistory:
    """Takes the records in the order of their keys, in which the gaps come before the runs."""

    def __init__(self) -> None:
        self._records: collections.deque[tuple[Occurrence, float]] = collections.deque(maxlen=_MAX_GAPS)
        self._derived: list[_Gap] | None = None

    def add_gap(self, value: bytes) -> None:
        if (gap := stored.gap_of(value)) is not None:
            self._records.append(gap)

    def add_run(self, key: str, value: bytes) -> None:
        for gap in self._gaps():
            if key in gap.open and (run := stored.run_of(key, value)) is not None and run.state == "succeeded":
                gap.strike_out(run)

    @property
    def count(self) -> int:
        return sum(gap.count for gap in self._gaps())

    def text(self) -> str:
        """Describes the newest missed runs, and counts the earlier ones. Empty without any."""
        newest = next((gap for gap in self._gaps() if gap.count), None)
        if newest is None:
            return ""
        earlier = self.count - newest.count
        return f"{newest}, and {earlier} earlier" if earlier else str(newest)

    def with_unrecorded(self, gap: tuple[Occurrence, float] | None) -> list[_Gap]:
        """Returns the gaps, the oldest first, and then one that has no record yet."""
        return [*reversed(self._gaps()), *([] if gap is None else [_Gap(*gap, _MAX_KEYS)])]

    def _gaps(self) -> list[_Gap]:
        """Returns the newest first."""
        if self._derived is None:
            self._derived, keys_left = [], _MAX_KEYS
            while self._records and keys_left > 0:
                self._derived.append(_Gap(*self._records.pop(), keys_left))
                keys_left -= len(self._derived[-1].open)
        return self._derived
