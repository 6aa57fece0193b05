"""The cron that has started this process, and its time zone (O51). It needs Linux's proc(5).

`io.claviger.cli.crontab.Cron` has the same order of the zones.
"""

import os
import re
from dataclasses import dataclass
from pathlib import Path

from ._descendants import status


@dataclass(frozen=True)
class Daemon:
    pid: int
    name: str
    line: int
    """The process that it has started for the line."""


def above() -> Daemon | None:
    """Returns the daemon whose line has started this process, perhaps through scripts."""
    child, pid = os.getpid(), os.getppid()
    while fields := status(Path("/proc", str(pid))):
        name = _read(pid, "comm").strip()
        if name in ("cron", "crond") or name.startswith("supercronic"):
            return Daemon(pid, name, child)
        child, pid = pid, int(fields[1])
    return None


def zone_variable() -> tuple[str, str] | None:
    """Returns the name and the value of the variable that sets the zone of the schedules. None means the host's zone."""
    daemon = above()
    for name in ("CRON_TZ",) * _obeys_cron_tz(daemon) + ("CLAVIGER_CRON_TZ",):
        if value := os.environ.get(name):
            return name, value
    variables = _read(daemon.pid, "environ").split("\0") if daemon else []
    zone = next((each.removeprefix("TZ=") for each in variables if each.startswith("TZ=")), None)
    if zone is None:
        return None
    # The C library takes a zone that the host lacks for UTC.
    is_missing = re.fullmatch(r"\w+/[^,]+", zone) and not Path("/usr/share/zoneinfo", zone).is_file()
    return "The TZ of cron", "UTC" if is_missing or not zone else zone


def _obeys_cron_tz(daemon: Daemon | None) -> bool:
    """Only Debian's cron passes that variable from the crontab to the line without obeying it."""
    if kind := os.environ.get("CLAVIGER_CRON"):
        return kind.strip().lower() in ("cronie", "supercronic")
    is_cron = daemon.name == "cron" if daemon else os.path.exists("/usr/sbin/cron")
    return not (is_cron and os.path.exists("/etc/debian_version"))


def _read(pid: int, name: str) -> str:
    try:
        return os.fsdecode(Path("/proc", str(pid), name).read_bytes())
    except OSError:
        return ""
