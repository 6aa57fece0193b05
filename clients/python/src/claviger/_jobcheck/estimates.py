"""Finds the occurrence of a run whose record has none: its caller has named the key, or is a client of 0.1.0."""

from __future__ import annotations

import contextlib
import dataclasses
import datetime
import re
import zoneinfo

from .. import _occurrences
from .._crontab import Crontab
from .._occurrences import Occurrence

_UTC = datetime.UTC
_LAST_ZONE = datetime.timezone(datetime.timedelta(hours=-12))  # Each day ends last there.
# For each period: the form of its key, what completes that to a time, and the format of the result.
_KEYS = {
    "hour": (r"[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}Z", "", "%Y-%m-%dT%HZ"),
    "day": (r"[0-9]{4}-[0-9]{2}-[0-9]{2}", "", "%Y-%m-%d"),
    "week": (r"[0-9]{4}-W[0-9]{2}", "-1", "%G-W%V-%u"),
    "month": (r"[0-9]{4}-[0-9]{2}", "", "%Y-%m"),
}
UNREADABLE = (ValueError, OverflowError, OSError, KeyError)


def of_bare_key(key: str, started: float) -> Occurrence | None:
    """The key shows the period, but not the zone."""
    for period in _KEYS:
        with contextlib.suppress(*UNREADABLE):
            found = _period(period, key, _LAST_ZONE)
            return dataclasses.replace(found, zone="", start=min(found.start, started))
    return None


def with_key(known: Occurrence, key: str, gap: float) -> Occurrence | None:
    """Returns the occurrence of the same job that has another key. A scheduled time is followed by `gap`."""
    try:
        if not known.is_scheduled:
            zone = zone_of_period(known)
            tolerance = max(0, known.due - _period(known.schedule, known.key, zone).due)
            found = _period(known.schedule, key, zone)
            return dataclasses.replace(found, zone=known.zone, due=found.due + tolerance)
        if not re.fullmatch(r"[0-9-]{10}T[0-9]{2}:[0-9]{2}(:[0-9]{2})?Z", key):
            return None
        time = datetime.datetime.fromisoformat(key[:-1]).replace(tzinfo=_UTC).timestamp()
    except UNREADABLE:
        return None
    if time < 0 or known.start < time < known.next:
        return None
    return Occurrence(key, known.schedule, known.zone, time, time + gap, time + gap + tolerance_of(known))


def corrected(estimate: Occurrence, recorded: Occurrence) -> Occurrence:
    """Returns the estimate with the next time of its crontab line, if that can be read."""
    if (crontab := crontab_of(recorded)) is not None:
        with contextlib.suppress(*UNREADABLE):
            following = crontab.after(estimate.start)
            return dataclasses.replace(estimate, next=following, due=following + tolerance_of(estimate))
    return estimate


def time_after(recorded: Occurrence, time: float) -> float | None:
    """Returns the first time of a recorded schedule or period after another time, if that can be read."""
    if recorded.next > time:
        return recorded.next
    with contextlib.suppress(*UNREADABLE):
        if not recorded.is_scheduled:
            return _occurrences.of_period(recorded.schedule, datetime.datetime.fromtimestamp(time, _UTC), zone_of_period(recorded)).next
        if (crontab := crontab_of(recorded)) is not None:
            return crontab.after(time)
    return None


def crontab_of(recorded: Occurrence) -> Crontab | None:
    """Returns the times of a recorded schedule, if cronsim agrees with the host that has recorded it."""
    if recorded.has_cron_schedule:
        with contextlib.suppress(ImportError, *UNREADABLE):
            crontab = Crontab(recorded.schedule, _zone(recorded.zone))
            if crontab.after(recorded.start) == recorded.next:
                return crontab
    return None


def tolerance_of(scheduled: Occurrence) -> float:
    return max(0, scheduled.due - scheduled.next)


def _period(period: str, key: str, zone: datetime.tzinfo) -> Occurrence:
    return _occurrences.of_period(period, _local_start(period, key).replace(tzinfo=_UTC if period == "hour" else zone), zone)


def _local_start(period: str, key: str) -> datetime.datetime:
    pattern, rest, time_format = _KEYS[period]
    if not re.fullmatch(pattern, key):
        raise ValueError("the key has another form")
    return datetime.datetime.strptime(key + rest, time_format)


def _zone(name: str) -> datetime.tzinfo:
    return _UTC if name in ("Z", "UTC") else zoneinfo.ZoneInfo(name)


def zone_of_period(known: Occurrence) -> datetime.tzinfo:
    """For a zone that is unknown here, the start of the period shows the offset."""
    try:
        return _zone(known.zone)
    except UNREADABLE:
        offset = _local_start(known.schedule, known.key).replace(tzinfo=_UTC).timestamp() - known.start
        return datetime.timezone(datetime.timedelta(seconds=offset))
