"""Reads the records of a job. Any client can write them, so a damaged one counts as absent (O18)."""

from __future__ import annotations

import dataclasses
import re
from dataclasses import dataclass

from .. import _runs
from .._occurrences import Occurrence
from . import estimates

_FORMAT = "1"
_STATES = ("running", "succeeded", "failed", "abandoned")
_MAX_CLOCK_DIFFERENCE = 3600
_RETRY_TOLERANCE = 60
_YEAR_9999 = 253_370_764_800


@dataclass(frozen=True)
class Run:
    """The last attempt under a key. With 0 attempts, it stands for a start."""

    key: str
    state: str
    attempts: int
    host: str
    started: float
    occurrence: Occurrence | None = None
    token: int = 0
    duration: float = 0
    status: str | None = None
    deadline: float | None = None
    watched: bool = True
    reason: str | None = None
    keep: float | None = None
    retry: float | None = None
    max_attempts: int = 0
    """0 if it is unknown."""
    is_stopped: bool = False
    is_extra: bool = False
    """Whether the attempt was one that no pause holds back."""

    @property
    def word(self) -> str:
        """The state as people see it."""
        return "stopped" if self.is_stopped else self.state

    def awaits_retry(self, now: float) -> bool:
        """Whether the attempt has failed, and its host is expected to make another one (O48)."""
        return self.state == "failed" and self.retry is not None and now < self.retry + _RETRY_TOLERANCE

    def is_in_delay(self, now: float) -> bool:
        """Whether the host surely has not begun its planned retry, so that it still holds the lock if it is alive."""
        return self.awaits_retry(now + 2 * _RETRY_TOLERANCE)

    @property
    def end(self) -> float:
        return self.started + self.duration

    def within(self, occurrence: Occurrence | None) -> Run:
        return dataclasses.replace(self, occurrence=occurrence)

    def order(self, now: float) -> tuple[bool, float, str]:
        """A late repetition does not become the newest run. One from the future would hide all others, so it is first."""
        own = self.occurrence
        time = self.started if own is None else min(max(self.started, own.start), own.next - 0.001)
        return time < now + _MAX_CLOCK_DIFFERENCE, time, self.key


@dataclass(frozen=True)
class Start:
    """A start that may not have become a run (O19)."""

    run: Run
    error: str | None
    is_declared: bool = False
    """Whether its host has only announced the schedule."""


def run_of(key: str, value: bytes | str, *, expires: bool = False) -> Run | None:
    fields = _runs.decoded(value)
    try:
        state, started, is_kept = fields["state"].lower(), _time(fields["started_ms"]), "keep_ms" in fields
        if "schedule" in fields:
            occurrence: Occurrence | None = _runs.occurrence_of(key, fields)
        else:
            occurrence = estimates.of_bare_key(key, started) if expires and not is_kept else None
        is_used_up = _runs.number(fields["attempts"]) == _runs.USED_UP
        run = Run(
            key,
            state,
            _runs.number(fields.get("stopped", "1") if is_used_up else fields["attempts"]),
            _text(fields["host"]),
            started,
            occurrence,
            token=_runs.number(fields["token"]),
            duration=max(0, _time(fields.get("duration_ms", "0"))),
            status=str(_runs.number(fields["status"])) if "status" in fields else None,
            deadline=_time(fields["deadline_ms"]) if "deadline_ms" in fields else None,
            watched=is_kept or fields.get("watched") != "false",
            reason=_text(fields.get("reason", "")).strip() or None if state != "succeeded" else None,
            keep=_time(fields["keep_ms"]) if re.fullmatch(r"[1-9][0-9]{0,17}", fields.get("keep_ms", "")) else None,
            retry=_time(fields["retry_ms"]) if "retry_ms" in fields else None,
            max_attempts=_runs.number(fields.get("max_attempts", "0")),
            is_stopped=is_used_up and state == "failed" and "stopped" in fields,
            is_extra="again" in fields,
        )
    except (KeyError, ValueError):
        return None
    is_valid = fields.get("format") == _FORMAT and state in _STATES and run.attempts >= 1 and 0 <= run.end < _YEAR_9999
    return run if is_valid else None


def runs_of_summary(value: bytes) -> tuple[Run | None, Run | None]:
    """Returns the last success, and the newest run."""
    fields = _runs.decoded(value)

    def copy(name: str) -> Run | None:
        is_present = fields.get("format") == _FORMAT and name in fields and f"{name}_key" in fields
        return run_of(fields[f"{name}_key"][: _runs.MAX_LONG_TEXT_LENGTH], fields[name]) if is_present else None

    return copy("success"), copy("run")


def start_of(value: bytes, *, is_periodic: bool) -> Start | None:
    """A job with a key of its caller only records a start that has failed."""
    fields = _runs.decoded(value)
    try:
        key, error = fields["key"][: _runs.MAX_LONG_TEXT_LENGTH], fields.get("error") if is_periodic else fields["error"]
        run = Run(
            key,
            "abandoned" if error is None else "failed",
            0,
            _text(fields["host"]),
            _time(fields["started_ms"]),
            _runs.occurrence_of(key, fields) if is_periodic else None,
        )
    except (KeyError, ValueError):
        return None
    start = Start(run, None if error is None else _text(error), fields.get("declared") == "true")
    return start if fields.get("format") == _FORMAT else None


def gap_of(value: bytes) -> tuple[Occurrence, float] | None:
    """Returns the occurrence of the success before a gap, and the time of the run after it."""
    fields = _runs.decoded(value)
    try:
        success, until = _runs.occurrence_of(fields["key"], fields), _time(fields["until_ms"])
    except (KeyError, ValueError):
        return None
    return (success, until) if fields.get("format") == _FORMAT and 0 <= success.start < success.next < until < _YEAR_9999 else None


def end_of_mute(value: bytes) -> float:
    fields = _runs.decoded(value)
    try:
        return _time(fields["until_ms"]) if fields["format"] == _FORMAT else 0
    except (KeyError, ValueError):
        return 0


def _time(milliseconds: str) -> float:
    return _runs.number(milliseconds) / 1e3


def _text(text: str) -> str:
    return text[: _runs.MAX_TEXT_LENGTH]
