"""Warns of input that is valid, but probably not what its author meant. The input keeps its meaning."""

from __future__ import annotations

import datetime
import os
import re
import sys
import time
import unicodedata
import warnings
import zoneinfo
from types import FrameType

_PERIOD = re.compile(r"(?:per[ -])?(?:(hour|week|month)(?:ly)?|(day)|daily)", re.IGNORECASE)
_VARIABLE = re.compile(r"\$[{(A-Za-z_]|\{\{|\{[A-Za-z_][\w.]*\}|%\(\w+\)s|%[A-Za-z_]{3,}%")
ADDRESS = re.compile(r" at 0x[0-9a-fA-F]+>")


def warn(message: str) -> None:
    """Warns at the first line outside of the package."""
    frame, level = sys._getframe(), 1
    while frame.f_back is not None and frame.f_globals.get("__package__") == __package__:
        frame, level = frame.f_back, level + 1
    warnings.warn(message, UserWarning, stacklevel=level)


def calling_frame() -> FrameType:
    """Returns the first frame outside of the package."""
    frame = sys._getframe()
    while frame.f_back is not None and frame.f_globals.get("__package__") == __package__:
        frame = frame.f_back
    return frame


def check_key(name: str, key: str) -> None:
    """A mistaken key would silently run a job again, or never again."""
    begin = f"the key {key!r} of the job {name!r}"
    if period := _PERIOD.fullmatch(key.strip()):
        unit = (period[1] or "day").lower()
        warn(f"{begin} runs it once, and never again. For each {unit}, use once_per({name!r}, {unit!r})")
    elif _VARIABLE.search(key) or key == "None":
        warn(f"{begin} looks like a variable that was not set or replaced, so the job may never run again")
    elif ADDRESS.search(key):
        warn(f"{begin} has the address of an object, so each process runs the job")
    elif key != key.strip() or any(unicodedata.category(each) in ("Cc", "Cf") for each in key):
        warn(f"{begin} has a space at an end or an invisible character, so the job also runs for the key without it")
    elif re.fullmatch(r"""b?(["']).*\1""", key):
        warn(f"{begin} has quotation marks, so the job also runs for the key without them")


def check_keep(name: str, keep: object) -> None:
    if isinstance(keep, (int, float)) and keep < 3600:
        warn(
            f"the job {name!r} can run again after {keep:g} seconds, which is the unit of keep."
            f" For days, pass keep=timedelta(days={keep:g})"
        )


def check_zone(name: str) -> None:
    """Django sets TZ for its process. Then other programs on the host can be in another day."""
    zone = os.environ.get("TZ")
    if zone is None:
        return
    try:
        with open("/etc/localtime", "rb") as file:
            host: datetime.tzinfo = zoneinfo.ZoneInfo.from_file(file)
    except (OSError, ValueError):
        host = datetime.timezone.utc
    now = time.time()
    if datetime.datetime.fromtimestamp(now, host).utcoffset() != datetime.timedelta(
        seconds=time.localtime(now).tm_gmtoff
    ):
        warn(
            f"the periods of the job {name!r} follow TZ={zone}, which is not the zone of the host. A caller in another"
            " zone, such as 'claviger run', can run the job a second time. Pass zone=ZoneInfo(...) to once_per"
        )
