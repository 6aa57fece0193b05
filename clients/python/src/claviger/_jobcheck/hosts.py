"""Finds the hosts that keep failing at a job, as `io.claviger.once.HostWarning` does (O40)."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from typing import NamedTuple

from .. import _runs
from .._occurrences import DAY
from .history import JobHistory

_MAX_ATTEMPTS = 10
_MAX_KEEP = 35 * DAY
# A single failure is what a stand-by is there for.
_MIN_FAILURES = 2


class _Attempt(NamedTuple):
    key: str
    host: str
    time: float
    status: str | None
    reason: str


def warnings_of(job: JobHistory) -> Iterator[str]:
    attempts = _open_attempts(job)
    for host in sorted({each.host for each in attempts}):
        own = [each for each in attempts if each.host == host]
        failures = [each for each in own if each.status != "0"]
        if len(failures) >= _MIN_FAILURES:
            last = failures[0]
            ending = "lost its lock, or its host stopped" if last.status is None else f"status {last.status}"
            yield f"the last {len(failures)} attempts on {host} failed: {last.reason or ending}"
        elif flawed := [each for each in own if each.status == "0"]:
            yield f"the last success on {host} is incomplete: {flawed[0].reason}"
    if (start := job.failed_start) is not None:
        yield f"it could not start on {start.run.host}: {start.error}"


def _open_attempts(job: JobHistory) -> list[_Attempt]:
    """Returns those whose hosts have not succeeded since, the newest first. A damaged record has none."""
    fields, success = _runs.decoded(job.failed_attempts), job.success
    with contextlib.suppress(KeyError, ValueError):
        oldest = job.now - min(_runs.number(fields["keep_ms"]) / 1e3, _MAX_KEEP)
        attempts = [
            _Attempt(
                fields.get(f"{at}.key", ""),
                fields[f"{at}.host"][: _runs.MAX_TEXT_LENGTH],
                _runs.number(fields[f"{at}.time_ms"]) / 1e3,
                str(_runs.number(fields[f"{at}.status"])) if f"{at}.status" in fields else None,
                fields.get(f"{at}.reason", "")[: _runs.MAX_TEXT_LENGTH],
            )
            for at in range(_MAX_ATTEMPTS)
            if fields["format"] == "1" and fields.get(f"{at}.open") == "true"
        ]
        return [
            each
            for each in attempts
            if each.time > oldest
            and not (success and success.host == each.host and success.started > each.time)
            and not _is_repeated(each, job)
        ]
    return []


def _is_repeated(attempt: _Attempt, job: JobHistory) -> bool:
    """Whether its host tries that run again, so that the failure may still pass."""
    run = job.newest
    if run is None or (run.key, run.host) != (attempt.key, attempt.host):
        return False
    return run.awaits_retry(job.now) or (run.occurrence is not None and run.state == "running")
