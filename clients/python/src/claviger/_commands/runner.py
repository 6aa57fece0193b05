"""Runs a command, and prints its result."""

from __future__ import annotations

import datetime
import functools
import re
import time
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from .. import _arguments, _records
from .._client import Client
from .._errors import ClavigerError, UnavailableError
from .._jobcheck import attempts, jobs, stored, timeline
from .._jobcheck.evaluation import minute
from .._once import Once
from .._postgresql import schema
from .._postgresql.admin import DatabaseAdmin

_OK, _NOT_FOUND, _USAGE, _REFUSED, _UNAVAILABLE = 0, 1, 2, 123, 125


class CommandRunner:
    """`write` and `report` each print a line, to the standard output and the standard error."""

    def __init__(self, client: Client, write: Callable[[str], object], report: Callable[[str], object]) -> None:
        self._client, self._write, self._write_error = client, write, report

    def run(self, options: Mapping[str, Any], *, schema_name: Callable[[], str]) -> int:
        """Returns the exit status. Printing the schema needs no settings other than its name."""
        try:
            if options["command"] == "schema" and not options["install"]:
                self._write(schema.schema_sql(schema_name(), grant=options["grant"]).rstrip())
                return _OK
            if options["command"] == "schema":
                return self._install(options["grant"])
            if options["command"] == "ls":
                return self._list(options["prefix"])
            if options["command"] == "unlock":
                return self._unlock(options["name"])
            if options["action"] == "ls" and options["since"] is not None:
                return self._list_since(options["prefix"], options["since"])
            if options["action"] == "ls":
                return self._list_runs(options["prefix"], _arguments.count("--per-job", options["per_job"], 1_000_000))
            return self._check(options["names"]) if options["action"] == "check" else self._forget(options["name"], options["key"])
        except ClavigerError as failure:
            self._report(str(failure))
            return _UNAVAILABLE if isinstance(failure, UnavailableError) else _REFUSED
        except (ValueError, ImportError) as mistake:
            self._report(str(mistake))
            return _USAGE

    def _report(self, text: str) -> None:
        self._write_error(f"claviger: {_printable(text)}")

    def _admin(self) -> DatabaseAdmin:
        settings = self._client._contexts.settings
        if settings.database is None:
            raise ValueError("this command needs PostgreSQL. With a server, use its console or the program claviger")
        return DatabaseAdmin(settings)

    def _install(self, roles: Sequence[str]) -> int:
        if self._client._contexts.settings.database is None:  # A deployment runs this whatever its settings are.
            self._write("The locks are not in PostgreSQL, so they need no schema.")
        else:
            self._admin().install(roles)
            self._write("Claviger's schema is installed.")
        return _OK

    def _list(self, prefix: str) -> int:
        rows = [
            (each.name, each.state, str(each.token or "-"), str(datetime.timedelta(seconds=each.seconds)), each.client)
            for each in self._admin().claims(prefix)
        ]
        self._table(("NAME", "STATE", "TOKEN", "FOR", "CLIENT"), rows)
        return _OK

    def _unlock(self, name: str) -> int:
        count = self._admin().unlock(_arguments.text("NAME", name, _arguments.MAX_NAME_LENGTH))
        if not count:
            self._report(f"the lock {name!r} has no holder")
            return _NOT_FOUND
        self._write(f"Revoked {count} {'grant' if count == 1 else 'grants'}. A holder keeps others out until it has stopped, or for its ttl.")
        return _OK

    def _check(self, names: Sequence[str]) -> int:
        found = self._client.check_jobs(*names)
        rows = [(job.name, job.state, _minute(job.last_success), _minute(job.next), job.details) for job in found]
        self._table(("JOB", "STATE", "LAST SUCCESS", "NEXT", "DETAILS"), rows)
        return _NOT_FOUND if any(job.needs_attention for job in found) else _OK

    def _list_runs(self, prefix: str, per_job: int) -> int:
        found = _records.run(self._client._contexts, functools.partial(jobs.last_runs, prefix=prefix, per_job=per_job))
        rows = [
            (name, run.key, run.word, str(run.attempts), time.strftime("%Y-%m-%d %H:%M", time.gmtime(run.started)), run.host)
            for name, run in found
        ]
        self._table(("JOB", "KEY", "STATE", "ATTEMPTS", "STARTED (UTC)", "HOST"), rows)
        return _OK

    def _list_since(self, prefix: str, seconds: float) -> int:
        now = time.time() + self._client._contexts.clock_offset()
        found = _records.run(self._client._contexts, functools.partial(jobs.runs_since, prefix=prefix, since=now - seconds, now=now))
        self._table(("JOB", "KEY", "STATE", "ATTEMPTS", "STARTED (UTC)", "HOST", "DURATION"), [(name, *_cells(row, now)) for name, row in found])
        return _OK

    def _forget(self, name: str, key: str | None) -> int:
        name = _arguments.text("NAME", name, _arguments.MAX_NAME_LENGTH)
        if key is None:
            has_existed = _records.run(self._client._contexts, functools.partial(jobs.forget_all, name=name))
        else:
            # An earlier release may have stored a name or a key that `Client.once` refuses.
            has_existed = Once(self._client.lock(name), self._client._contexts, key, 1).forget()
            self._forget_attempts(name, key)  # Also without a run, because an older client leaves them.
        what = repr(name) if key is None else f"{name!r} with the key {key!r}"
        if not has_existed:
            self._report(f"nothing is recorded for {what}")
            return _NOT_FOUND
        self._write(f"Forgot {what}.")
        return _OK

    def _forget_attempts(self, name: str, key: str) -> None:
        """The run is forgotten by now, so a failure here must not change the exit status."""
        try:
            _records.run(self._client._contexts, functools.partial(attempts.forget, name=name, key=key))
        except ClavigerError as failure:
            self._report(f"WARNING: once log may still show the forgotten attempts: {failure}")

    def _table(self, header: Sequence[str], rows: Sequence[Sequence[str]]) -> None:
        lines = [[_printable(cell) for cell in row] for row in (header, *rows)]
        widths = [max(map(len, column)) for column in zip(*lines)]
        for line in lines:
            self._write("  ".join(map(str.ljust, line, widths)).rstrip())


def _minute(moment: datetime.datetime | None) -> str:
    return "-" if moment is None else f"{moment:%Y-%m-%d %H:%M}"


def _cells(row: stored.Run | timeline.Missed, now: float) -> tuple[str, ...]:
    if isinstance(row, timeline.Missed):
        return row.key or "-", str(row), "0", minute(row.started), "-", "-"
    seconds = max(0, now - row.started) if row.state == "running" else row.duration
    length = "-" if row.state == "abandoned" else str(datetime.timedelta(seconds=round(seconds)))
    return row.key, row.word, str(row.attempts), minute(row.started), row.host, length


def _printable(text: str) -> str:
    """Names and labels come from other clients, and must control neither the terminal nor the runner of a pipeline."""
    text = "".join(each if each.isprintable() else each.encode("unicode_escape").decode() for each in text)
    # As in RunnerCommandEscaper.java: runners act on `##name[` anywhere, and on `::name` at the start of a line.
    return re.sub(r"^( *):(?=:[A-Za-z])(?!:ffff:)", r"\1\\x3a", re.sub(r"(##\w*)\[", r"\1\\x5b", text))
