"""Questions about a record that several rules ask."""

from __future__ import annotations

from host import Host
from machine import Clock
from record import NEVER, Answer, Life, Record, Span, Work

RECOVERY_SECONDS = 15

# An instance has recovered when so many requests in a row have succeeded.
STREAK = 8


def recovery(host: Host, answers: list[Answer], instance: str, since: float) -> float:
    """Returns when an instance had recovered, judging by the requests that were sent after a time."""
    if not host.requests:
        return since
    times = [
        answer.answered if answer.status in host.requests[answer.request].statuses else NEVER
        for answer in answers
        if answer.sent >= since and answer.instance == instance and not host.requests[answer.request].must_be_refused
    ]
    return min((max(times[first : first + STREAK]) for first in range(len(times) - STREAK + 1)), default=NEVER)


class Facts:
    def __init__(self, host: Host, record: Record) -> None:
        self.host, self.record = host, record
        self.clock = Clock(record.delays)
        self.lives = {life.name: life for life in record.lives}
        self.outages = self.spans("outage")
        self.pauses = self.spans("pause")
        self.starved = [Span("starved", "", begin, end) for begin, end in self.clock.starved()]
        self.crashes = [Span("crash", life.name, life.killed, life.killed) for life in record.lives if life.killed < record.end]
        self.jobs = [work for work in record.works if work.lock == host.job]

    def spans(self, kind: str) -> list[Span]:
        return [span for span in self.record.spans if span.kind == kind]

    def with_recovery(self, spans: list[Span]) -> list[Span]:
        """Extends spans by the time in which the application may still suffer from them."""
        return [Span(span.kind, span.subject, span.begin, self.clock.after(span.end, RECOVERY_SECONDS)) for span in spans]

    def stalls(self, instance: str) -> list[Span]:
        """Returns the periods in which an instance could not run."""
        return of(instance, self.pauses) + self.starved

    def serving(self) -> list[Life]:
        return [life for life in self.record.lives if life.ready != NEVER and not life.wrong_password]

    def end_of(self, work: Work) -> float:
        return min(work.end, self.lives[work.instance].ended)

    def scheduled_times(self) -> list[int]:
        """Returns the scheduled times whose whole period is in the trial."""
        period = self.host.period_seconds
        return list(range(int(self.host.scheduled_before(self.record.begin)) + period, int(self.record.end) - period + 1, period))

    def during(self, event: str, time: float, since: float = NEVER) -> bool:
        """Returns whether an event was under way at a time, or since an earlier one."""
        return touches(of(event, self.spans("event")), min(since, time), time)

    def at(self, time: float) -> str:
        """Describes a moment for the reader of a verdict."""
        events = [span.subject for span in self.spans("event") if span.begin <= time]
        return f"at {time - self.record.begin:.1f} s" + (f" ({events[-1]})" if events else "")


def of(instance: str, spans: list[Span]) -> list[Span]:
    return [span for span in spans if span.subject == instance]


def touches(spans: list[Span], begin: float, end: float) -> bool:
    return any(span.overlaps(begin, end) for span in spans)
