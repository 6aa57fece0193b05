"""The result of a check."""

from __future__ import annotations

import datetime
from dataclasses import dataclass
from typing import Literal

State = Literal["overdue", "failed", "missing", "running", "ok", "muted", "paused"]


@dataclass(frozen=True)
class JobStatus:
    """Shows whether a job has run when it should, from `Client.check_jobs`.

    Its texts come from records that any client of the job can write. They can contain any character.
    """

    name: str
    state: State
    """As in `claviger once check`. A job that has failed and is overdue too counts as overdue."""
    last_success: datetime.datetime | None = None
    """The end of the last successful run, in UTC."""
    details: str = ""
    """An explanation for people. Its wording may change."""
    warnings: tuple[str, ...] = ()
    """Troubles that change no state: a host that keeps failing, cannot start the job or ignores a pause, or two schedules that alternate."""
    missed_runs: int = 0
    """The runs before the newest one that were missed or have failed. They change no state, and `details` names them."""
    next: datetime.datetime | None = None
    """The next scheduled time, or the start of the next period, in UTC."""

    @property
    def needs_attention(self) -> bool:
        """Whether the job is overdue, has failed, is missing or has a warning, and is neither muted nor paused."""
        return self.state in ("overdue", "failed", "missing") or (bool(self.warnings) and self.state not in ("muted", "paused"))
