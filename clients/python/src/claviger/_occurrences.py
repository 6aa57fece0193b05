"""The periods and scheduled times of jobs, as `io.claviger.once.Occurrence` defines them (O5, O7)."""

from __future__ import annotations

import dataclasses
import datetime
import math
import os
import re
import zoneinfo
from dataclasses import dataclass
from typing import cast

from . import _arguments

DAY = 86400
MAX_SECONDS = 36_500 * DAY
RETENTIONS = {"hour": 35 * DAY, "day": 35 * DAY, "week": 35 * DAY, "month": 62 * DAY}
"""The seconds for which the record of a period is kept: two periods, and 35 days at least."""

MAX_EARLY = 5
"""A start this many seconds before a scheduled time belongs to it."""

_MAX_DELAY = 300
MAX_SHIFT = 7200
_MAX_TOLERANCE = 366 * DAY
_UTC = datetime.UTC
_SECOND = datetime.timedelta(seconds=1)


@dataclass(frozen=True)
class Occurrence:
    """One period or scheduled time. Times are seconds since 1970. An unknown schedule or zone is empty."""

    key: str
    schedule: str
    zone: str
    start: float
    next: float
    due: float
    retention: float = 0
    offset: int | None = None
    """The zone's seconds east of UTC, at the time of a cron schedule."""

    @property
    def has_cron_schedule(self) -> bool:
        return bool(self.schedule) and self.is_scheduled

    @property
    def is_scheduled(self) -> bool:
        return self.schedule not in RETENTIONS

    def wait_limit(self, now: float) -> float:
        """Returns the time until the next scheduled time, or one gap if that has passed already (O8)."""
        return self.next - (now if now < self.next else self.start) if self.is_scheduled else math.inf

    def tolerating(self, tolerance: float | None) -> Occurrence:
        """Returns this occurrence of a job that is overdue only this long after its next run was expected."""
        expected = self.next if self.is_scheduled else self.due
        return self if tolerance is None else dataclasses.replace(self, due=expected + tolerance)

    def contradicts(self, other: Occurrence) -> bool:
        """Returns whether two hosts are known to disagree about the keys of a job."""
        if not self.schedule or not other.schedule:
            overlaps = other.start < self.start < other.next or self.start < other.start < self.next
            return self.is_scheduled != other.is_scheduled or overlaps
        if self.schedule != other.schedule:
            return True
        return bool(self.zone and other.zone) and _offsets(self.zone, self.start) != _offsets(other.zone, self.start)

    def competes_with(self, other: Occurrence) -> bool:
        """Returns whether two hosts disagree in more than their zones, or a period beside a cron schedule (O9)."""
        if not self.schedule or not other.schedule:
            return self.contradicts(other)
        return self.is_scheduled == other.is_scheduled and self.schedule != other.schedule

    def is_covered_by(self, other: Occurrence, began: float, now: float) -> bool:
        """Returns whether the run of a host with other settings, which began at a time, is also this one (O9)."""
        if not self.schedule or not other.schedule or self.competes_with(other):
            return False
        if not other.is_scheduled:
            return self.is_scheduled and self.start - MAX_EARLY <= began < self.next
        if not self.is_scheduled:
            return self.start <= other.start < self.next and now < other.due  # Otherwise the schedule was replaced.
        own, its = self._known_offset(), other._known_offset()
        if own is None or its is None or own == its:
            return False
        # The same line further east has had its turn already. Daylight saving can move one of the times.
        return self.start < other.next and self.start + own < other.start + its + min(MAX_SHIFT, (other.next - other.start) / 2)

    def start_as_seen_by(self, other: Occurrence) -> float:
        """Returns when this run has begun by the settings of another host, whose earlier times belong to other runs (O47)."""
        if other.is_scheduled and not self.is_scheduled:
            return self.start
        if self.is_scheduled and not other.is_scheduled:
            try:
                return of_period(other.schedule, datetime.datetime.fromtimestamp(self.start, _UTC), other._zone_of_period()).start
            except (ValueError, OverflowError):
                return self.start  # Any client can write the record (O18).
        # A host further east had its turn earlier. With short gaps, only its latest time is this run.
        own, its = self._offset_at(self.start), other._offset_at(self.start)
        return self.start if own is None or its is None else self.start - max(0, its - own) % (self.next - self.start)

    def _zone_of_period(self) -> datetime.tzinfo:
        """Returns the zone, or else the offset that the key and the start show."""
        if self.schedule == "hour":
            return _UTC
        first = self.key + {"week": "-1", "month": "-01"}.get(self.schedule, "")
        return _zone(self.zone) or datetime.timezone((_midnight(datetime.date.fromisoformat(first), _UTC) - self.start) * _SECOND)

    def _offset_at(self, time: float) -> float | None:
        offsets = _offsets(self.zone, time)
        return self.offset if isinstance(offsets, str) else offsets[0]

    def _known_offset(self) -> float | None:
        return self._offset_at(self.start) if self.offset is None else self.offset

    def __str__(self) -> str:
        schedule = repr(self.schedule) if self.schedule else f"the scheduled time {self.key}"
        return f"{schedule} in {self.zone}" if self.zone else schedule


@dataclass(frozen=True)
class Period:
    """The periods of a job. Its key follows the calendar."""

    unit: str
    zone: datetime.tzinfo | None
    tolerance: float | None

    def current(self, clock_offset: float) -> Occurrence:
        now = datetime.datetime.now(_UTC) + datetime.timedelta(seconds=clock_offset)
        return of_period(self.unit, now, self.zone).tolerating(self.tolerance)


def tolerance(value: object) -> float | None:
    return None if value is None else _arguments.seconds("tolerance", value, 0.001, _MAX_TOLERANCE)


def at(scheduled: object, following: object) -> Occurrence:
    start, end = _seconds("scheduled", scheduled), _seconds("next", following)
    gap = end - start
    if gap <= 0:
        raise ValueError(f"next must be at least a second after scheduled, which is {scheduled}, but it is {following}")
    if getattr(scheduled, "microsecond", 0) and abs(cast("datetime.datetime", scheduled) - datetime.datetime.now(_UTC)) < _SECOND:
        raise ValueError(
            "scheduled is the current time, with a fraction of a second, so each host would run the job."
            " Pass the planned time, for APScheduler and Celery with *claviger.planned_times(schedule)"
        )
    # One gap shows little about nights and weekends, so far more than 30 gaps are kept.
    retention = min(MAX_SECONDS, max(DAY, 45 * gap, min(1440 * gap, 35 * DAY)))
    return Occurrence(key_of(start), "", "", start, end, end + min(_MAX_DELAY, gap / 2), retention)


def key_of(scheduled: float) -> str:
    return datetime.datetime.fromtimestamp(scheduled, _UTC).isoformat()[: 19 if scheduled % 60 else 16] + "Z"


def of_crontab(schedule: str, zone: datetime.tzinfo, times: Occurrence) -> Occurrence:
    """Returns a scheduled time with its normalized schedule, which lets hosts in other zones share its run."""
    return dataclasses.replace(times, schedule=schedule, zone=_name(zone), offset=_offset(zone, times.start))


def of_period(period: str, now: datetime.datetime, zone: datetime.tzinfo | None) -> Occurrence:
    """Returns the period that contains a time. Hours are in UTC, the others in `zone` or that of the process."""
    if period == "hour":
        key, hour = now.astimezone(_UTC).isoformat()[:13] + "Z", now.timestamp() // 3600 * 3600
        return Occurrence(key, period, "", hour, hour + 3600, hour + 7200, RETENTIONS[period])
    today = now.astimezone(zone).date()
    if period == "day":
        key, days = today.isoformat(), [today + datetime.timedelta(days=later) for later in range(3)]
    elif period == "week":
        year, week, weekday = today.isocalendar()
        key = f"{year:04d}-W{week:02d}"
        days = [today + datetime.timedelta(weeks=later, days=1 - weekday) for later in range(3)]
    else:
        key = today.isoformat()[:7]
        days = [(today.replace(day=1) + datetime.timedelta(days=31 * later)).replace(day=1) for later in range(3)]
    start, end, due = (_midnight(day, zone) for day in days)
    return Occurrence(key, period, _name(zone), start, end, due, RETENTIONS[period])


def _seconds(field: str, time: object) -> int:
    if not isinstance(time, datetime.datetime):
        raise TypeError(f"{field} must be a datetime with a time zone, not {type(time).__name__}")
    if time.utcoffset() is None:
        raise ValueError(f"{field} has no time zone, so hosts could read {time} differently. Give it a tzinfo")
    if time.year > 9998 or time.timestamp() < 0:
        raise ValueError(f"{field} must be in the years 1970 to 9998, but it is {time}")
    return math.floor(time.timestamp())


def _midnight(day: datetime.date, zone: datetime.tzinfo | None) -> float:
    local = datetime.datetime(day.year, day.month, day.day)
    localize = getattr(zone, "localize", None)  # A zone of pytz has a wrong offset without it.
    return float((localize(local) if localize else local.replace(tzinfo=zone)).timestamp())


def _name(zone: datetime.tzinfo | None) -> str:
    if zone is not None:
        return "UTC" if zone is _UTC else str(getattr(zone, "key", None) or getattr(zone, "zone", None) or "")
    name = os.environ.get("TZ", "/etc/localtime").removeprefix(":") or "UTC"
    if name.startswith("/"):
        name = re.sub(r".*/zoneinfo[^/]*/", "", os.path.realpath(name))
    return "" if os.path.isabs(name) else name


def _offsets(name: str, time: float) -> list[float] | str:
    """Two names may mean one zone, so their offsets in summer and winter decide. An unknown name stands for itself."""
    zone = _zone(name)
    try:
        return name if zone is None else [_offset(zone, time + days * DAY) for days in (0, 182)]
    except (ValueError, OSError, OverflowError):
        return name


def _zone(name: str) -> datetime.tzinfo | None:
    try:
        return _UTC if name in ("Z", "UTC", "Etc/UTC", "GMT") else zoneinfo.ZoneInfo(name)
    except (KeyError, ValueError, OSError):
        return None


def _offset(zone: datetime.tzinfo, time: float) -> int:
    return int((datetime.datetime.fromtimestamp(time, zone).utcoffset() or datetime.timedelta()).total_seconds())
