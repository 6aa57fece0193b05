"""Everything that the judge knows of a trial. Times are seconds since 1970."""

from __future__ import annotations

import json
import math
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import Any, get_args, get_type_hints

NEVER = math.inf


@dataclass
class Span:
    """A period that the trial has caused.

    kind     meaning
    event    an event; `subject` is its name
    outage   the store is away, slow or cut off; `subject` is "database" if that is also the application's database
    pause    the instance `subject` is frozen
    quiet    nothing happens

    `keeps_grants` marks an outage after which the store still has the locks that were held.
    """

    kind: str
    subject: str
    begin: float
    end: float = NEVER
    keeps_grants: bool = False

    def overlaps(self, begin: float, end: float) -> bool:
        return self.begin <= end and begin <= self.end


@dataclass
class Life:
    """One process of the application."""

    name: str
    started: float
    ready: float = NEVER
    terminated: float = NEVER
    killed: float = NEVER
    ended: float = NEVER
    wrong_password: bool = False

    @property
    def stopped(self) -> float:
        return min(self.terminated, self.killed)


@dataclass
class Answer:
    """A request and its status, which is 0 without an answer."""

    instance: str
    request: str
    sent: float
    answered: float = NEVER
    status: int = 0


@dataclass
class Work:
    """One call under a lock, from the ledger. `worked` is its last sign of work."""

    instance: str
    lock: str
    token: int
    key: str
    begin: float
    worked: float
    end: float = NEVER
    outcome: str = "unfinished"


@dataclass
class Tick:
    """A run of the frequent job."""

    instance: str
    time: float


@dataclass
class Notification:
    """One line of a message from `claviger once check --on-change`."""

    instance: str
    time: float
    subject: str
    state: str

    @property
    def is_trouble(self) -> bool:
        return self.state not in ("ok", "running")


@dataclass
class Write:
    """A row that the fence has let through."""

    lock: str
    token: int


@dataclass
class Line:
    """A line in the log of an instance or a server."""

    source: str
    time: float
    text: str


@dataclass
class Check:
    """A run of `claviger once check`."""

    begin: float
    end: float
    status: int
    state: str


@dataclass(order=True)
class Delay:
    """A period of which the machine has withheld `lost` seconds from a process that wanted to run."""

    begin: float
    end: float
    lost: float


@dataclass
class Record:
    """Other threads append to the lists while the trial runs. `writes` are in the order of their commits."""

    host: str
    begin: float = NEVER
    end: float = NEVER
    spans: list[Span] = field(default_factory=list)
    lives: list[Life] = field(default_factory=list)
    answers: list[Answer] = field(default_factory=list)
    works: list[Work] = field(default_factory=list)
    ticks: list[Tick] = field(default_factory=list)
    notifications: list[Notification] = field(default_factory=list)
    writes: list[Write] = field(default_factory=list)
    lines: list[Line] = field(default_factory=list)
    checks: list[Check] = field(default_factory=list)
    delays: list[Delay] = field(default_factory=list)

    def note(self, entry: str) -> None:
        """Adds a line of the ledger."""
        when, instance, what, *rest = entry.split()
        time = float(when)
        if what == "tick":
            self.ticks.append(Tick(instance, time))
            return
        if what == "notified":
            self.notifications.append(Notification(instance, time, *rest))
            return
        lock, token, key = rest[0], int(rest[1]), " ".join(rest[2:])
        if what == "begin":
            self.works.append(Work(instance, lock, token, key, time, time))
            return
        work = next((w for w in reversed(self.works) if (w.instance, w.lock, w.token) == (instance, lock, token)), None)
        if work is None or what not in ("step", "succeeded", "failed", "lost"):
            raise ValueError(f"the ledger has the line '{entry}', which continues no work. See lab/trial/README.md")
        if what in ("step", "succeeded"):
            work.worked = time
        if what != "step":
            work.end, work.outcome = time, what

    def save(self, folder: Path) -> None:
        (folder / "record.json").write_text(json.dumps(asdict(self), indent=1))

    @staticmethod
    def load(folder: Path) -> Record:
        fields: dict[str, Any] = json.loads((folder / "record.json").read_text())
        for name, hint in get_type_hints(Record).items():
            for kind in get_args(hint):
                fields[name] = [kind(**entry) for entry in fields.get(name, [])]
        return Record(**fields)
