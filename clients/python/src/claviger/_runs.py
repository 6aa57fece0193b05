"""The record of a run-once job's run. Java and `claviger run --once` read and write the same keys and fields."""

from __future__ import annotations

import base64
import datetime
import urllib.parse
from dataclasses import dataclass

from . import _arguments
from ._errors import RejectedError
from ._store import MAX_KEY_LENGTH, Record

_PREFIX = ".claviger/once/"
_FORMAT = 1
_STATES = ("running", "succeeded", "failed", "abandoned")
_DAY = 86400

RETENTIONS = {"hour": 35 * _DAY, "day": 35 * _DAY, "week": 35 * _DAY, "month": 62 * _DAY}
"""The seconds for which the record of a period is kept: two periods, and 35 days at least."""


def record_key(name: str, key: str) -> str:
    key = _arguments.text("key", key, MAX_KEY_LENGTH)
    if key.isspace():
        raise ValueError("key must not be blank. Pass a text that identifies the run, such as v42")
    record = _PREFIX + name + "/" + key.replace("%", "%25").replace("/", "%2F")
    _arguments.text("name and key together", record[len(_PREFIX) + 1 :], MAX_KEY_LENGTH - len(_PREFIX) - 1)
    return record


def period_key(period: str, time: datetime.datetime) -> str:
    """Returns the key of the period that contains a time (O5). Hours are in UTC, the others in the zone of `time`."""
    if period == "hour":
        return time.astimezone(datetime.timezone.utc).isoformat()[:13] + "Z"
    if period == "week":
        year, week, _ = time.isocalendar()
        return f"{year:04d}-W{week:02d}"
    return time.isoformat()[: 10 if period == "day" else 7]


@dataclass(frozen=True)
class Run:
    """The last attempt under a key."""

    state: str
    attempts: int
    host: str
    token: int
    started_ms: int
    duration_ms: int | None = None
    result: bytes | None = None

    @staticmethod
    def of(record: Record) -> Run:
        try:
            pairs = urllib.parse.parse_qsl(record.text, keep_blank_values=True, strict_parsing=True)
            fields = dict(reversed(pairs))
            run = Run(
                fields["state"].lower(),
                int(fields["attempts"]),
                fields["host"],
                int(fields["token"]),
                int(fields["started_ms"]),
                int(fields["duration_ms"]) if "duration_ms" in fields else None,
                base64.b64decode(fields["result"], b"-_", validate=True) if "result" in fields else None,
            )
            if int(fields["format"]) == _FORMAT and run.state in _STATES and run.attempts >= 1:
                return run
        except (KeyError, ValueError):
            pass
        raise RejectedError(
            f"the record {record.key!r} is damaged or comes from a newer version, so the job was not started."
            " Upgrade Claviger, or delete the record to let the job run"
        )

    def encoded(self) -> str:
        fields = {
            "format": _FORMAT,
            "state": self.state,
            "attempts": self.attempts,
            "host": self.host,
            "token": self.token,
            "started_ms": self.started_ms,
            "duration_ms": self.duration_ms,
            "result": None if self.result is None else base64.urlsafe_b64encode(self.result),
        }
        return urllib.parse.urlencode({name: value for name, value in fields.items() if value is not None})
