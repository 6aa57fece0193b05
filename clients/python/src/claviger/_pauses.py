"""The pauses of a job, which `claviger once pause` writes, as `io.claviger.once.JobPause` reads them (O53)."""

from __future__ import annotations

import itertools
import socket
from dataclasses import dataclass

from . import _native, _notes, _occurrences, _runs
from ._errors import JobPausedError
from ._future import Future
from ._process import ProcessContext
from ._store import MAX_KEY_LENGTH, RecordStore

KEY = 5 * " "
"""The last part of the record's key, which lies among the job's notes."""

_MAX_PER_JOB = 100
_YEAR_9999 = 253_370_764_800


@dataclass(frozen=True)
class Pause:
    host: str
    """The only host that it holds back; empty for all."""
    since: float
    """The time from which a new attempt shows that its host ignores the pause."""
    until: float
    note: str

    def covers(self, host: str) -> bool:
        return self.host in ("", host)

    def __str__(self) -> str:
        where = f"on {self.host} " if self.host else ""
        return f"paused {where}until {_occurrences.key_of(int(min(self.until, _YEAR_9999)))} by {self.note}"


def decoded(value: bytes, now: float) -> list[Pause]:
    """Returns the pauses that have not ended. A damaged record has none."""
    fields = _runs.decoded(value)
    try:
        pauses = [
            Pause(
                fields[f"{at}.host"][: _runs.MAX_TEXT_LENGTH],
                _runs.number(fields[f"{at}.since_ms"]) / 1e3,
                _runs.number(fields[f"{at}.until_ms"]) / 1e3,
                fields[f"{at}.note"][: _runs.MAX_TEXT_LENGTH],
            )
            for at in itertools.takewhile(lambda at: f"{at}.until_ms" in fields, range(_MAX_PER_JOB))
        ]
    except KeyError, ValueError:
        return []
    return [each for each in pauses if now < each.until and fields.get("format") == "1"]


def refusal(store: RecordStore, name: str, now: float) -> JobPausedError | None:
    """Reads what a start on this host must raise in place of an attempt."""
    key = f"{_runs.PREFIX}{_notes.lock_name(name)}/{KEY}"
    record = store.get(key) if len(key.encode("utf-16-le")) <= 2 * MAX_KEY_LENGTH else None
    own = [each for each in decoded(record.value, now) if each.covers(socket.gethostname())] if record else []
    return JobPausedError(f"{name!r} is {own[0]}".translate(dict.fromkeys(range(32), "?"))) if own else None


class PauseRead:
    """Reads the pause beside the reads of the run, so that a start waits for no further round trip."""

    def __init__(self, context: ProcessContext, name: str, now: float) -> None:
        self._store, self._name, self._now = RecordStore(context.transport), name, now
        self._mutex = _native.mutex()
        self._refusal: Future[JobPausedError | None] = Future(context.workers)
        context.records.submit(self._read)

    def check(self) -> None:
        """Raises JobPausedError, or the error of the read. It makes that read itself if no worker has begun it."""
        self._read()
        if (paused := self._refusal.result()) is not None:
            raise paused

    def _read(self) -> None:
        with self._mutex:
            if not self._refusal.is_done:
                self._refusal.run(lambda: refusal(self._store, self._name, self._now))
