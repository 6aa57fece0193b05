"""Turns the history of a job into its status."""

from __future__ import annotations

import datetime

from . import estimates, hosts
from .history import JobHistory
from .status import JobStatus, State
from .stored import Run, Start

_YEAR_9999 = 253_370_764_800


def status_of(job: JobHistory) -> JobStatus:
    state, details = _of_newest(job)
    if (missed := _overdue(job)) is not None:
        state, details = "overdue", f"{missed}; {details}" if details else missed
    warnings = [*(hosts.warnings_of(job) if state in ("ok", "running") else ()), *filter(None, [job.schedules.alternation(job.now)])]
    if (host := job.host_that_ignores_pause) is not None:
        warnings.append(f"it ran on {host} despite the pause. Upgrade Claviger there, and repeat the pause")
    parts = [*map(str, job.pauses), details, job.gaps.text(), *(f"warning: {text}" for text in warnings)]
    if host is None and any(not each.host for each in job.pauses):
        state = "paused"
    elif job.now < job.muted_until:
        state, parts = "muted", [f"until {minute(job.muted_until)} UTC", *parts]
    success = None if job.success is None else _datetime(job.success.end)
    resumes = next((each.until for each in job.pauses if not each.host), job.now)
    following = None if job.expectation is None else estimates.time_after(job.expectation, resumes)
    next_time = None if following is None else _datetime(following)
    return JobStatus(job.name, state, success, "; ".join(filter(None, parts)), tuple(warnings), job.gaps.count, next_time)


def minute(time: float) -> str:
    return f"{_datetime(time):%Y-%m-%d %H:%M}"


def _of_newest(job: JobHistory) -> tuple[State, str]:
    """Returns the state that the job has unless it is overdue."""
    start, run = job.open_start, job.newest
    if start is not None and start.error is not None:
        return "failed", f"it could not start on {start.run.host}: {start.error}"
    if run is None and start is not None:
        return "running", f"it was started on {start.run.host} at {minute(start.run.started)} UTC, and has not got its lock"
    if run is None:
        return "ok", "it has not run yet"
    if run.state == "succeeded":
        return "ok", ""
    if run.state != "running":
        return "running" if run.awaits_retry(job.now) and not job.keeps_failing else "failed", _failure(run, job.now)
    running = f"attempt {run.attempts} has run on {run.host} since {minute(run.started)} UTC{_cause(run)}"
    return ("failed", f"the two previous runs failed; {running}") if job.keeps_failing else ("running", running)


def _cause(run: Run) -> str:
    return "" if run.reason is None else f": {run.reason}"


def _failure(run: Run, now: float) -> str:
    if run.is_stopped:
        return f"its run on {run.host} was {run.reason or 'stopped'}"
    how = ", which lost its lock" if run.state == "abandoned" else "" if run.status is None else f", with status {run.status}"
    where = f"on {run.host}{how}{_cause(run)}"
    if 0 < run.max_attempts <= run.attempts:
        return f"its only attempt failed {where}" if run.attempts == 1 else f"all {run.attempts} attempts failed; the last one {where}"
    is_planned = run.retry is not None and run.awaits_retry(now)
    outlook = f"the next is at {_datetime(run.retry or 0):%H:%M} UTC" if is_planned else "no retry is planned"
    return f"attempt {run.attempts} failed {where}; {outlook}"


def _overdue(job: JobHistory) -> str | None:
    """Describes the time that the job has missed."""
    start, expected, run = job.open_start, job.expectation, job.newest
    if start is not None and start.run.occurrence is None:
        return None  # A failed start with a key of its caller replaces the newest run.
    if start is not None and start.error is None and job.sets_schedule(start):
        scheduled, due = _times_of_run(start)
        if job.now >= due:
            return f"no run since it was due at {minute(scheduled)} UTC"
    if expected is not None and job.now >= expected.due:
        cause = _cause(run) if run is not None and run.state == "running" else ""
        return f"no run since it was due at {minute(expected.next if expected.is_scheduled else expected.due)} UTC{cause}"
    if run is not None and run.state == "running" and run.deadline is not None and job.now > run.deadline:
        return f"it should have ended by {minute(run.deadline)} UTC{_cause(run)}"
    return None


def _times_of_run(start: Start) -> tuple[float, float]:
    """Returns when the run of a start was expected, and when it is overdue."""
    own = start.run.occurrence
    assert own is not None
    if not own.is_scheduled:
        return own.next, own.next
    return own.start, max(own.start, start.run.started) + estimates.tolerance_of(own)


def _datetime(time: float) -> datetime.datetime:
    return datetime.datetime.fromtimestamp(min(max(time, 0), _YEAR_9999), datetime.UTC)
