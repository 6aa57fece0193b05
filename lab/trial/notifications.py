"""Rule 8, for a host whose instances run `claviger once check --on-change`."""

from __future__ import annotations

from collections.abc import Iterator

from facts import Facts, touches
from record import Notification

# The line of a notification that says whether its host reaches the store.
STORE = "(store)"

# The time from the start of a check to its record of what it has sent.
CHECK_SECONDS = 15

# The exit statuses of `claviger once check`.
HEALTHY, TROUBLED, NO_STORE = 0, 1, 125


def one_for_each_change(facts: Facts) -> Iterator[str]:
    if facts.host.check_seconds:
        yield from needless(facts)
        yield from missing(facts)


def needless(facts: Facts) -> Iterator[str]:
    """All instances share their messages about the job. Each has its own about the store."""
    faults = facts.outages + facts.pauses + facts.crashes + facts.starved
    previous: dict[tuple[str, str], Notification] = {}
    for sent in sorted(facts.record.notifications, key=lambda each: each.time):
        topic = (sent.subject, sent.instance if sent.subject == STORE else "")
        last, previous[topic] = previous.get(topic), sent
        what = f"{facts.at(sent.time)}, {sent.instance} reported {sent.subject} as {sent.state}"
        if sent.is_trouble == (last is not None and last.is_trouble):
            if not (last and may_be_unrecorded(facts, last)) and not may_name_missed_run(facts, last, sent):
                yield f"{what}, which is no change"
        elif sent.is_trouble and sent.subject == STORE:
            has_cause = facts.lives[sent.instance].wrong_password or facts.during("password", sent.time)
            if not has_cause and not touches(facts.with_recovery(faults), sent.time - CHECK_SECONDS, sent.time):
                yield f"{what}, without a fault"
        elif sent.is_trouble and had_no_fault(facts, sent.time):
            yield f"{what}, although its runs have succeeded"


def may_be_unrecorded(facts: Facts, sent: Notification) -> bool:
    end = facts.clock.after(sent.time, CHECK_SECONDS)
    faults = facts.outages + facts.stalls(sent.instance)
    return facts.lives[sent.instance].stopped < end or (sent.subject != STORE and touches(faults, sent.time, end))


def may_name_missed_run(facts: Facts, last: Notification | None, sent: Notification) -> bool:
    """A job that is healthy again gets a line for a run that it has missed since its last line, as in an outage."""
    since = facts.host.scheduled_before(last.time if last else facts.record.begin)
    passed = {time for time in facts.scheduled_times() if since <= time < facts.host.scheduled_before(sent.time)}
    succeeded = {facts.host.scheduled_before(job.begin) for job in facts.jobs if job.outcome == "succeeded"}
    return sent.subject != STORE and not sent.is_trouble and bool(passed - succeeded)


def had_no_fault(facts: Facts, time: float) -> bool:
    """Returns whether the run of this period has succeeded at its first attempt, and was recorded."""
    scheduled = facts.host.scheduled_before(time)
    attempts = [job.outcome for job in facts.jobs if scheduled <= job.begin <= time]
    faults = facts.outages + facts.pauses + facts.crashes + facts.starved
    return attempts == ["succeeded"] and not touches(faults, scheduled, time) and not facts.during("deployment", time, scheduled)


def missing(facts: Facts) -> Iterator[str]:
    """The trial's own checks before and after those of the instances tell what these have seen."""
    host, record = facts.host, facts.record
    for scheduled in facts.scheduled_times():
        end = scheduled + host.period_seconds
        checks = [check for check in record.checks if scheduled <= check.begin < end]
        seen = {check.status for check in checks}
        awake = [life for life in facts.serving() if life.started < scheduled and end < life.stopped]
        if len(seen) != 1 or not awake or touches(facts.pauses + facts.crashes + facts.starved, scheduled, end):
            continue
        status, begin = seen.pop(), scheduled + host.check_seconds
        if status != HEALTHY and checks[-1].begin < begin:
            continue
        if status == NO_STORE and any(outage.begin < begin and begin + CHECK_SECONDS < outage.end for outage in facts.outages):
            expected = [(STORE, life.name, True) for life in awake]
        elif status in (HEALTHY, TROUBLED) and not touches(facts.outages, begin - CHECK_SECONDS, end):
            expected = [(host.job, "", status == TROUBLED), *((STORE, life.name, False) for life in awake)]
        else:
            continue
        for subject, instance, is_trouble in expected:
            sent = [each for each in record.notifications if each.subject == subject and each.time < end and instance in ("", each.instance)]
            if (bool(sent) and max(sent, key=lambda each: each.time).is_trouble) != is_trouble:
                change = "has gone wrong" if is_trouble else "has recovered"
                yield f"{facts.at(end)}, {instance or 'no instance'} {'had not' if instance else 'had'} reported that {subject} {change}"
