"""The runs of jobs since a time, with the missed ones, as `io.claviger.once.JobTimeline` finds them (O55)."""

from __future__ import annotations

import itertools
from collections.abc import Iterator
from typing import NamedTuple

from .. import _occurrences
from .history import JobHistory
from .stored import Run


class Missed(NamedTuple):
    """Consecutive runs that have never begun."""

    key: str
    """That of the first one; empty if it is unknown."""
    started: float
    """When the first one was due."""
    runs: int
    is_whole: bool
    """False if further ones may follow: there are too many, or only their scheduler knows their times."""

    def __str__(self) -> str:
        return "missed" if self.is_whole and self.runs == 1 else f"missed ({self.runs}{'' if self.is_whole else '+'} runs)"


def missed_runs(job: JobHistory, runs: list[Run], since: float) -> Iterator[Missed]:
    """Returns the rows for the missed runs of the check, without the keys of `runs`, which have begun."""
    listed = {run.key for run in runs}
    next_times = {run.key: run.occurrence.next for run in runs if run.occurrence and run.state != "succeeded"}
    for gap in job.gaps.with_unrecorded(job.unrecorded_gap):
        times, unknown_from = gap.open, gap.unknown_from
        if unknown_from is not None and list(times.values()) == [unknown_from]:
            # Without a schedule, a gap knows only its first time. If that run has begun, its record has the next one.
            while (following := next_times.get(_occurrences.key_of(unknown_from), 0)) > unknown_from:
                unknown_from = following
            if unknown_from >= gap.until:
                continue
            times = {_occurrences.key_of(unknown_from): unknown_from}
        due = [(key, time) for key, time in times.items() if time >= since]
        stretches = [(is_listed, list(each)) for is_listed, each in itertools.groupby(due, lambda run: run[0] in listed)]
        rows = [Missed(*each[0], len(each), is_whole=True) for is_listed, each in stretches if not is_listed]
        listed.update(times)
        if unknown_from is not None and gap.until > since:
            is_continued = bool(stretches) and not stretches[-1][0]
            rows.append((rows.pop() if is_continued else Missed("", max(unknown_from, since), 1, False))._replace(is_whole=False))
        yield from rows
