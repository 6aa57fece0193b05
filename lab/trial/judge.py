"""The rules. Each returns its violations. All limits count fair time: see machine.py."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Callable, Iterator

from facts import RECOVERY_SECONDS, Facts, of, recovery, touches
from notifications import one_for_each_change
from record import NEVER, Line, Span, Work

# A call up to this long before a scheduled time belongs to it: see docs/reference/jobs.md.
EARLY_SECONDS = 5

# The time from the end of work to its record or its line in the log.
REPORT_SECONDS = 2

# Other work may be late by the default connect timeout, and a second.
LATE_SECONDS = 6

STOP_SECONDS = 2

# Work that begins this soon after TERM was granted before the instance knew of its shutdown.
SIGNAL_SECONDS = 1

WARNING = r"\b(WARN|WARNING|ERROR|SEVERE|FATAL|PANIC)\b"


def one_holder(facts: Facts) -> Iterator[str]:
    latest: dict[str, Work] = {}
    for work in sorted(facts.record.works, key=lambda work: work.begin):
        earlier = latest.get(work.lock)
        if earlier and earlier.worked > work.begin:
            stale = min(earlier, work, key=lambda each: each.token)
            if not touches(facts.stalls(stale.instance), stale.begin - REPORT_SECONDS, stale.worked):
                yield f"{facts.at(work.begin)}, {earlier.instance} and {work.instance} both worked under '{work.lock}'"
        if not earlier or work.worked > earlier.worked:
            latest[work.lock] = work
    newest: dict[str, int] = {}
    for write in facts.record.writes:
        if write.token < newest.setdefault(write.lock, write.token):
            yield f"the fence of '{write.lock}' let the token {write.token} write after {newest[write.lock]}"
        newest[write.lock] = max(newest[write.lock], write.token)


def one_success(facts: Facts) -> Iterator[str]:
    yield from unnoticed_misses(facts)
    yield from repeated_work(facts)


def unnoticed_misses(facts: Facts) -> Iterator[str]:
    period = facts.host.period_seconds
    disturbances = facts.outages + facts.pauses + facts.crashes + facts.starved
    for scheduled in facts.scheduled_times():
        end = scheduled + period
        begun = [job for job in facts.jobs if scheduled - EARLY_SECONDS <= job.begin < end]
        checks = [check for check in facts.record.checks if scheduled + period / 2 <= check.begin and check.end <= end]
        if any(job.outcome == "succeeded" for job in begun) or any(check.status != 0 for check in checks):
            continue
        if any(facts.end_of(job) >= facts.record.end for job in begun):
            continue
        # The check cannot know that an attempt will be cut off, or that its lock belongs to a dead session.
        undecided = not checks or checks[-1].state == "running"
        if not (undecided and touches(disturbances, scheduled - period, end + facts.host.job_seconds)):
            states = ", ".join(check.state for check in checks) or "nothing"
            yield f"the job scheduled {facts.at(scheduled)} has no success, and the check said: {states}"


def repeated_work(facts: Facts) -> Iterator[str]:
    host = facts.host
    successes: dict[tuple[str, str], Work] = {}
    for work in sorted(facts.record.works, key=lambda work: work.begin):
        key = work.key
        if work.lock == host.job and key:
            key = str(host.scheduled_before(float(key)))
        elif work.lock == host.job:
            key = str(host.scheduled_before(work.begin))
            if (work.lock, key) in successes:
                key = str(host.scheduled_before(work.begin + EARLY_SECONDS))
        first = successes.get((work.lock, key))
        if key and first and not may_be_unrecorded(facts, first):
            yield f"{facts.at(work.begin)}, {work.instance} repeated '{work.lock}', which had succeeded in {first.instance}"
        if work.outcome == "succeeded":
            successes[work.lock, key] = work


def may_be_unrecorded(facts: Facts, success: Work) -> bool:
    """The ledger calls work succeeded only if it has ended in time. Its record then needs only a grant that still exists."""
    stopped = facts.lives[success.instance].stopped
    causes = facts.stalls(success.instance) + of(success.instance, facts.crashes)
    for outage in facts.outages:
        # The transaction of a request commits after its line in the ledger.
        breaks_commit = success.lock != facts.host.job and outage.subject == "database"
        # A job that was held up between its grant and its beginning may belong to the scheduled time before.
        holds_up = outage.overlaps(success.begin - REPORT_SECONDS, success.begin)
        if not outage.keeps_grants or breaks_commit or holds_up or stopped < facts.clock.after(outage.end, REPORT_SECONDS):
            causes.append(outage)
    return touches(causes, success.begin - REPORT_SECONDS, facts.clock.after(success.end, REPORT_SECONDS))


def recovers(facts: Facts) -> Iterator[str]:
    record = facts.record
    for fault in facts.outages + facts.pauses:
        for life in facts.serving():
            if life.started > fault.end or (fault.kind == "pause" and fault.subject != life.name):
                continue
            back = max(fault.end, life.ready)
            limit = facts.clock.after(back, RECOVERY_SECONDS)
            others = [span for span in facts.outages + facts.stalls(life.name) if span is not fault]
            if limit < min(life.stopped, record.end) and not touches(others, back, limit):
                if recovery(facts.host, record.answers, life.name, back) > limit:
                    yield f"{life.name} had not recovered {RECOVERY_SECONDS} s after the {fault.kind} that ended {facts.at(fault.end)}"
    excuses = facts.with_recovery(facts.outages + facts.pauses + facts.crashes + facts.starved)
    for answer in record.answers:
        request, life = facts.host.requests[answer.request], facts.lives[answer.instance]
        end = min(answer.answered, record.end)
        if answer.status in request.statuses:
            continue
        if request.must_be_refused and 200 <= answer.status < 300:
            yield f"{facts.at(answer.sent)}, {life.name} accepted the request '{request.name}'"
        elif answer.answered == NEVER and facts.clock.between(answer.sent, end) < RECOVERY_SECONDS:
            continue
        elif not touches(excuses, answer.sent, end):
            yield f"{facts.at(answer.sent)}, {life.name} answered '{request.name}' with {answer.status or 'nothing'}, without a fault"
    for life in record.lives:
        if life.ended < life.stopped and not life.wrong_password:
            yield f"{facts.at(life.ended)}, {life.name} ended by itself"


def other_work_goes_on(facts: Facts) -> Iterator[str]:
    record, host = facts.record, facts.host
    database_down = facts.with_recovery(of("database", facts.outages))
    for life in facts.serving():
        excuses = database_down + facts.with_recovery(of(life.name, facts.pauses)) + facts.starved
        end = min(life.stopped, life.ended, record.end)
        own_jobs = [until_recorded(facts, job) for job in facts.jobs if job.instance == life.name]
        ticks = [Span("tick", life.name, tick.time, tick.time) for tick in record.ticks if tick.instance == life.name]
        covered = max(life.ready, record.begin)
        for span in sorted([*excuses, *own_jobs, *ticks, Span("end", "", end)], key=lambda span: span.begin):
            gap = facts.clock.between(covered, min(span.begin, end))
            if host.tick_seconds and gap > host.tick_seconds + LATE_SECONDS:
                yield f"{facts.at(covered)}, the frequent job of {life.name} stopped for {gap:.1f} s"
            covered = max(covered, span.end)
            if covered >= end:
                break
        for answer in record.answers:
            request = host.requests[answer.request]
            answered = min(answer.answered, end)
            if answer.instance != life.name or request.locks or touches(excuses, answer.sent, answered):
                continue
            if (seconds := facts.clock.between(answer.sent, answered)) > LATE_SECONDS:
                yield f"{facts.at(answer.sent)}, '{request.name}' takes no lock, but waited {seconds:.1f} s in {life.name}"
            elif answer.answered < end and answer.status not in request.statuses:
                yield f"{facts.at(answer.sent)}, '{request.name}' takes no lock, but got {answer.status or 'no answer'} from {life.name}"


def until_recorded(facts: Facts, job: Work) -> Span:
    """Returns how long a job may occupy its scheduler. A success waits for the store, since it would otherwise be repeated."""
    end = facts.end_of(job)
    waits = [outage.end for outage in facts.outages if job.outcome == "succeeded" and outage.overlaps(end, end + REPORT_SECONDS)]
    return Span("job", job.instance, job.begin, max([end, *waits]))


def stops_in_time(facts: Facts) -> Iterator[str]:
    record = facts.record
    for life in facts.serving():
        if life.terminated == NEVER or touches(facts.outages + facts.stalls(life.name), life.terminated, life.ended):
            continue
        noticed = facts.clock.after(life.terminated, SIGNAL_SECONDS)
        for job in facts.jobs:
            if job.instance == life.name and job.begin > noticed:
                yield f"{facts.at(job.begin)}, {life.name} began the job {job.begin - life.terminated:.1f} s after TERM"
        work_ends = [facts.end_of(work) for work in record.works if work.instance == life.name and work.begin <= noticed]
        answers = [min(answer.answered, life.ended) for answer in record.answers if answer.instance == life.name]
        seconds = facts.clock.between(max([life.terminated, *work_ends, *answers]), life.ended)
        if seconds > facts.host.own_stop_seconds + STOP_SECONDS:
            yield f"{facts.at(life.terminated)}, {life.name} needed {seconds:.1f} s to stop without running work"


def quoted(name: str) -> str:
    """Returns the pattern of a name in a message. Node's messages have double quotes."""
    return f"'{re.escape(name)}'|\"{re.escape(name)}\""


def causes_are_logged(facts: Facts) -> Iterator[str]:
    record, host = facts.record, facts.host
    logs = defaultdict(list)
    for line in record.lines:
        logs[line.source].append(line)
    for work in record.works:
        if work.outcome == "lost" and facts.clock.after(work.end, LATE_SECONDS) < min(facts.lives[work.instance].killed, record.end):
            texts = [line.text for line in logs[work.instance] if line.time >= work.begin]
            if not any(re.search(quoted(work.lock), text) and re.search(host.loss_pattern, text) for text in texts):
                yield f"{facts.at(work.end)}, {work.instance} lost '{work.lock}', and its log does not say why"
    for life in record.lives:
        if life.wrong_password or (life.ready == NEVER and life.ended < life.stopped):
            cause = "(?i)password" if life.wrong_password else host.outage_pattern
            if not any(re.search(cause, line.text) for line in logs[life.name]):
                yield f"{facts.at(life.started)}, {life.name} failed to start, and its log has no line with '{cause}'"
    cause = f"{quoted(host.job)}|{host.outage_pattern}"
    for scheduled in facts.scheduled_times():
        end = facts.clock.after(scheduled + host.period_seconds, LATE_SECONDS)
        begun = any(scheduled - EARLY_SECONDS <= job.begin < scheduled + host.period_seconds for job in facts.jobs)
        awake = any(life.started < scheduled and facts.clock.after(scheduled, LATE_SECONDS) < life.stopped for life in record.lives)
        if awake and not begun and end < record.end and not touches(facts.starved, scheduled, end):
            texts = [line.text for line in record.lines if line.source in facts.lives and scheduled <= line.time <= end]
            if not any(re.search(cause, text) for text in texts):
                yield f"the job scheduled {facts.at(scheduled)} did not start, and no log says why"


def is_warning(facts: Facts, line: Line) -> bool:
    own = facts.host.warning_pattern if line.source in facts.lives else ""
    return bool(re.search(own or WARNING, line.text)) and not re.search(facts.host.foreign_pattern, line.text)


def quiet_is_silent(facts: Facts) -> Iterator[str]:
    record, host = facts.record, facts.host
    starved = facts.with_recovery(facts.starved)
    disturbances = facts.with_recovery(facts.outages + facts.pauses + facts.crashes) + starved
    for quiet in facts.spans("quiet"):
        for line in record.lines:
            if quiet.overlaps(line.time, line.time) and is_warning(facts, line):
                if not touches(starved, line.time, line.time):
                    yield f"{facts.at(line.time)}, {line.source} logged: {line.text[:300]}"
        for sent in record.notifications:
            if quiet.overlaps(sent.time, sent.time) and not touches(starved, sent.time - 2 * host.period_seconds, sent.time):
                yield f"{facts.at(sent.time)}, {sent.instance} reported {sent.subject} as {sent.state}"
        for check in record.checks:
            # The alert for a disturbed run lasts until the next one.
            if check.status != 0 and quiet.overlaps(check.begin, check.begin):
                if not touches(disturbances, host.scheduled_before(check.begin), check.end):
                    yield f"{facts.at(check.begin)}, the check said: {check.state}"


RULES: dict[str, Callable[[Facts], Iterator[str]]] = {
    "1. no two holders work at once": one_holder,
    "2. each scheduled time has one success, or the check names the job": one_success,
    "3. requests succeed again within 15 s": recovers,
    "4. other work goes on": other_work_goes_on,
    "5. an instance without running work stops within 2 s": stops_in_time,
    "6. the log names the cause of each lost lock and failed start": causes_are_logged,
    "7. a quiet period has no warning and no alert": quiet_is_silent,
    "8. each change has one notification": one_for_each_change,
}
