"""The record of a run-once job's run. Java and `claviger run --once` read and write the same keys and fields."""

from __future__ import annotations

import base64
import re
import socket
import urllib.parse
from collections.abc import Callable
from dataclasses import dataclass

from . import _arguments
from ._errors import RejectedError
from ._occurrences import DAY, MAX_SECONDS, Occurrence
from ._store import MAX_KEY_LENGTH, Record

PREFIX = ".claviger/once/"
_FORMAT = 1
_STATES = ("running", "succeeded", "failed", "abandoned")
RETENTION_FOR_CHECK = 400 * DAY
_MAX_DIGITS = 20
USED_UP = 2**31 - 1
"""The stored attempts of a run that `claviger once stop` has ended. Its field `stopped` has the real number (O54)."""

PADDING = b"&padding=" + 70 * b"_"
"""Ends the record of a running attempt, to reserve the room for its success without a result (O28)."""

MAX_TEXT_LENGTH = 255
MAX_LONG_TEXT_LENGTH = 1024


def record_key(name: str, key: str) -> str:
    key = _arguments.text("key", key, MAX_KEY_LENGTH)
    if key.isspace():
        raise ValueError("key must not be blank. Pass a text that identifies the run, such as v42")
    record = PREFIX + name + "/" + key.replace("%", "%25").replace("/", "%2F")
    _arguments.text("name and key together", record[len(PREFIX) + 1 :], MAX_KEY_LENGTH - len(PREFIX) - 1)
    return record


def summary_key(name: str) -> str:
    """Returns the key of a job's summary. No run has a blank key."""
    return f"{PREFIX}{name}/ "


def start_key(name: str) -> str:
    return summary_key(name) + " "


def keyed_start_key(name: str) -> str:
    return start_key(name) + "  "


GAP = 6 * " "
"""Begins the last part of the key of a gap, the time in which runs were missed (O47)."""


def gap_key(name: str, success: Occurrence) -> str:
    return f"{PREFIX}{name}/{GAP}{round(1000 * success.next)}"


def gap_record(success: Occurrence, until: float) -> bytes:
    return urllib.parse.urlencode({"format": _FORMAT, "key": success.key, **fields_of(success), "until_ms": round(1000 * until)}).encode()


def retention_for_check(newest: Occurrence, now: float) -> float:
    """Returns how long a summary or a start is kept (O13)."""
    return min(MAX_SECONDS, RETENTION_FOR_CHECK + max(0, newest.due - now))


def start_record(own: Occurrence | str, time: float, **more: str) -> bytes:
    """Returns the record of a start on this host (O19). A text is a key of the caller's choice."""
    run = {"key": own} if isinstance(own, str) else {"key": own.key, **fields_of(own)}
    fields = {"format": _FORMAT, **run, "host": socket.gethostname(), "started_ms": int(1000 * time)}
    return urllib.parse.urlencode({**fields, **more}).encode()


def decoded(value: bytes | str) -> dict[str, str]:
    """Reads the fields of a record that only serves the check. The first of a name counts."""
    text = value if isinstance(value, str) else value.decode(errors="replace")
    return dict(reversed(urllib.parse.parse_qsl(text, keep_blank_values=True)))


def number(text: str) -> int:
    if len(text) > _MAX_DIGITS:
        raise ValueError("the number is too long")
    return int(text)


def is_periodic(record: Record | None) -> bool:
    return record is not None and "schedule" in decoded(record.value)


def without_reason(run: bytes) -> bytes:
    return re.sub(rb"&reason=[^&]*", b"", run)


def write_with_optional_reason(run: bytes, write: Callable[[bytes], object]) -> bool:
    """Writes an encoded run. Returns False if the store has only accepted it without its reason (O36)."""
    try:
        write(run)
        return True
    except RejectedError:
        if without_reason(run) == run:
            raise
    write(without_reason(run))
    return False


def keep_of(record: Record) -> float | None:
    """Returns the seconds for which the record of an attempt is kept after its end, if its caller has limited that (O29)."""
    try:
        seconds = number(decoded(record.value)["keep_ms"]) / 1e3
    except (KeyError, ValueError):
        return None
    return min(seconds, MAX_SECONDS) if seconds > 0 else None


def fields_of(own: Occurrence) -> dict[str, object]:
    times = {"scheduled_ms": own.start, "next_ms": own.next, "due_ms": own.due}
    offset = {} if own.offset is None else {"offset_s": own.offset}
    return {"schedule": own.schedule, "zone": own.zone, **{name: round(1000 * time) for name, time in times.items()}, **offset}


def occurrence_of(key: str, fields: dict[str, str]) -> Occurrence:
    """Raises KeyError or ValueError if the fields are damaged."""
    start, end, due = (number(fields[f"{time}_ms"]) / 1e3 for time in ("scheduled", "next", "due"))
    schedule, zone = fields["schedule"][:MAX_LONG_TEXT_LENGTH], fields["zone"][:MAX_TEXT_LENGTH]
    offset = int(fields["offset_s"]) if re.fullmatch(r"-?[0-9]{1,5}", fields.get("offset_s", "")) else None
    return Occurrence(key[:MAX_LONG_TEXT_LENGTH], schedule, zone, start, end, due, offset=offset)


@dataclass(frozen=True)
class RunRecord:
    """The last attempt under a key."""

    state: str
    attempts: int
    host: str
    token: int
    started_ms: int
    duration_ms: int | None = None
    result: bytes | None = None
    max_attempts: int | None = None
    """Like the fields below, it only serves the check, so `of` does not read it."""
    occurrence: Occurrence | None = None
    deadline_ms: int | None = None
    watched: bool = True
    keep_ms: int | None = None
    reason: str | None = None

    @staticmethod
    def of(record: Record) -> RunRecord:
        try:
            pairs = urllib.parse.parse_qsl(record.text, keep_blank_values=True, strict_parsing=True)
            fields = dict(reversed(pairs))
            run = RunRecord(
                fields["state"].lower(),
                number(fields["attempts"]),
                fields["host"][:MAX_TEXT_LENGTH],
                number(fields["token"]),
                number(fields["started_ms"]),
                number(fields["duration_ms"]) if "duration_ms" in fields else None,
                base64.b64decode(fields["result"], b"-_", validate=True) if "result" in fields else None,
            )
            if number(fields["format"]) == _FORMAT and run.state in _STATES and run.attempts >= 1:
                return run
        except (KeyError, ValueError):
            pass
        raise RejectedError(
            f"the record {record.key!r} is damaged or comes from a newer version, so the job was not started."
            " Upgrade Claviger, or delete the record to let the job run"
        )

    def encoded(self) -> str:
        fields: dict[str, object] = {
            "format": _FORMAT,
            "state": self.state,
            "attempts": self.attempts,
            "host": self.host,
            "token": self.token,
            "started_ms": self.started_ms,
            "duration_ms": self.duration_ms,
            "result": None if self.result is None else base64.urlsafe_b64encode(self.result),
            "max_attempts": self.max_attempts,
            "deadline_ms": self.deadline_ms,
            "watched": None if self.watched else "false",
            "keep_ms": self.keep_ms,
        }
        if self.occurrence is not None:
            fields.update(fields_of(self.occurrence))
        fields["reason"] = self.reason
        return urllib.parse.urlencode({name: value for name, value in fields.items() if value is not None})
