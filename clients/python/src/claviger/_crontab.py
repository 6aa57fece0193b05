"""The times of crontab lines, with the rules of cron(8) for daylight saving (O7). cronsim reads the fields."""

from __future__ import annotations

import datetime
import importlib
import math
import re
import zoneinfo

from ._errors import quoted
from ._occurrences import DAY

_NICKNAMES = {
    "@hourly": "0 * * * *",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@weekly": "0 0 * * 0",
    "@monthly": "0 0 1 * *",
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
}
_MAX_LENGTH = 1000
_SEARCHED_YEARS = 41  # Each date falls on each weekday within this time.


class Crontab:
    """One schedule, or several with semicolons between them. Raises ValueError, or ImportError without cronsim.

    widest: read it as Kubernetes and croniter do, for which a day with a step is no star.
    """

    def __init__(self, text: str, zone: datetime.tzinfo, *, widest: bool = False) -> None:
        if len(text) > _MAX_LENGTH:
            raise ValueError(f"the schedule has more than {_MAX_LENGTH} characters. Use ranges and steps")
        if hasattr(zone, "localize"):  # A zone of pytz ignores `fold`.
            zone = zoneinfo.ZoneInfo(str(zone))
        self._lines = [_Line(line, zone, widest) for line in text.split(";")]

    def after(self, time: float) -> float:
        """Returns the first scheduled time after another one. Both are seconds since 1970."""
        return min(line.after(time) for line in self._lines)


class _Line:
    def __init__(self, text: str, zone: datetime.tzinfo, widest: bool) -> None:
        try:
            self._cronsim = importlib.import_module("cronsim")
        except ImportError:
            raise ImportError("a crontab line needs the package cronsim. Install it with: pip install cronsim") from None
        fields = normalized(text).split()
        self._text, self._zone = text.strip(), zone
        if len(fields) != 5:
            raise ValueError(
                f"invalid schedule {quoted(self._text)}. Expected a nickname such as @daily, or five fields as in"
                " '30 20 * * 1-5': minute, hour, day of the month, month and day of the week"
            )
        if widest and not {fields[2], fields[4]} & {"*", "*/1"}:
            fields[2], fields[4] = re.sub(r"^\*", "1-31", fields[2]), re.sub(r"^\*", "0-6", fields[4])
        self._expression = " ".join([*fields[:4], _weekdays(fields[4])])
        self._is_fixed = not any(re.match(r"\*|[0-9]+/", field) for field in fields[:2])
        try:
            self._cronsim.CronSim(self._expression, datetime.datetime(1970, 1, 1))
        except self._cronsim.CronSimError as failure:
            raise ValueError(f"invalid schedule {quoted(self._text)}: {str(failure).lower()}") from None

    def after(self, time: float) -> float:
        # Near a change of the clocks, a later instant can have an earlier local time.
        shift = abs(self._offset(time + DAY) - self._offset(time - DAY))
        first = datetime.datetime.fromtimestamp(time, self._zone).replace(tzinfo=None) - datetime.timedelta(seconds=shift)
        found = math.inf
        for local in self._cronsim.CronSim(self._expression, first):
            earlier, later = (local.replace(tzinfo=self._zone, fold=fold).timestamp() for fold in (0, 1))
            if min(earlier, later) > found or local.year > first.year + _SEARCHED_YEARS:
                break
            found = min([found, *(each for each in self._instants(earlier, later) if each > time)])
        if found == math.inf:
            raise ValueError(f"the schedule {quoted(self._text)} never fires")
        return found

    def _instants(self, first: float, second: float) -> list[float]:
        """Takes both readings of a local time. They are in order if it is repeated, and swapped if it is skipped."""
        if first <= second:
            return [first] if self._is_fixed else [first, second]
        return [self._change_between(second, first)] if self._is_fixed else []

    def _change_between(self, before: float, after: float) -> float:
        while after - before > 1:
            middle = (before + after) // 2
            before, after = (middle, after) if self._offset(middle) == self._offset(before) else (before, middle)
        return after

    def _offset(self, time: float) -> float:
        return (datetime.datetime.fromtimestamp(time, self._zone).utcoffset() or datetime.timedelta()).total_seconds()


def normalized(schedules: str) -> str:
    """Returns the text that `claviger run` records for the same schedules."""
    lines = (" ".join(line.replace("?", "*").lower().split()) for line in schedules.split(";"))
    return "; ".join(sorted(_NICKNAMES.get(line, line) for line in lines))


def _weekdays(field: str) -> str:
    """As on the command line, Sunday can end a range, and a step without a range ends on Saturday."""
    field = re.sub(r"(?<=[1-6a-z])-(sun|0)\b", "-7", field.replace("sun-sun", "0"))
    return re.sub(r"(^|,)([0-6]|[a-z]{3})/", r"\1\2-6/", field)
