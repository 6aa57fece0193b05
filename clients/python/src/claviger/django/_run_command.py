"""`manage.py claviger run`: runs another management command under a lock or as a job, in this process.

The lock lasts until the command's threads and its processes of `multiprocessing` have ended, except for daemons. After
SIGINT or SIGTERM, the command may take as long as it needs, but threads and processes that outlive it get only the time
of `--grace`. Within that time, the programs that it has started get SIGTERM after the others have ended. Through
`call_command`, the process belongs to the caller, so `run` neither waits for threads, nor stops programs, nor exits.
"""

from __future__ import annotations

import argparse
import datetime
import os
import re
import shlex
import signal
import sys
import threading
import time
import zoneinfo
from collections.abc import Mapping
from typing import Any, NoReturn

from django.core.exceptions import ImproperlyConfigured
from django.core.management import CommandError, call_command

from .. import _crontab, _django_internals, _mistakes, _native, _occurrences
from .._commands.arguments import duration
from .._errors import AttemptsExhaustedError, ClavigerError, LockBusyError, LockLostError, UnavailableError
from .._lease import Lease
from .._log import log
from .._once import DEFAULT_ATTEMPTS, Once
from .._schedulers import crontab_times
from . import _cron, _data_output, _workers
from ._client import client
from ._descendants import Descendants
from ._signals import SignalWatch, Stopped

_USAGE, _NOT_RECORDED, _EXHAUSTED, _LOST, _NOT_GRANTED, _TIME_LIMIT, _UNAVAILABLE, _NOT_FOUND = 2, 120, 121, 122, 123, 124, 125, 127
_STATUSES = """After the loss of the lock, --at-most or SIGTERM, COMMAND is interrupted as by Ctrl-C, and its run has failed. On
Linux, the programs that it has started are then stopped too. Otherwise the lock ends with COMMAND, so let it wait for them.
Exit status: that of COMMAND, or 120 success not recorded, 121 no attempt left, 122 lock lost, 123 not granted,
124 stopped by --at-most, 125 no database or server, 127 COMMAND not found."""
# The options that only some kinds of runs have, by the options that choose those kinds.
_NEEDS = {
    "attempts": ("once", "once_per"),
    "outlast_outages": ("once", "once_per"),
    "keep": ("once",),
    "tolerance": ("once_per",),
    "zone": ("once_per",),
}
_ONLY_FOR_LOCKS = ("at_least", "limit")
_GRACE = 5.0


def add_to(commands: Any) -> None:
    parser = commands.add_parser(
        "run",
        help="run a management command under a lock, or once on one of all hosts",
        usage="manage.py claviger run [options] NAME -- COMMAND [ARGUMENT ...]",
        epilog=_STATUSES,
    )
    parser.add_argument("name", metavar="NAME", help="the lock or the job")
    # With "+", argparse would remove a "--" among the arguments of the command.
    parser.add_argument("words", nargs=argparse.PARSER, metavar="COMMAND", help="a management command, with its arguments")
    waiting = parser.add_mutually_exclusive_group()
    waiting.add_argument("--wait", type=duration, metavar="30s", help="give up after this time")
    waiting.add_argument("--no-wait", action="store_const", const=0.0, dest="wait", help="give up at once if the lock is taken")
    parser.add_argument("--skip", action="store_true", help="exit silently with 0 if the lock is taken, after any --wait")
    parser.add_argument("--at-most", type=duration, metavar="2h", help="interrupt COMMAND after this time")
    parser.add_argument("--grace", type=duration, default=_GRACE, metavar="5s", help="how long COMMAND may take to end, before it is killed")
    parser.add_argument("--at-least", type=duration, metavar="10m", help="keep the lock for at least this long")
    parser.add_argument("--limit", type=int, metavar="10", help="allow this number of holders")
    job = parser.add_mutually_exclusive_group()
    job.add_argument("--once", metavar="KEY", help="run unless it has succeeded with this key")
    job.add_argument("--once-per", metavar="day", help="per hour, day, week, month, or 'CRON SCHEDULE'")
    parser.add_argument("--attempts", type=int, metavar=str(DEFAULT_ATTEMPTS), help="the attempts of all hosts together")
    parser.add_argument("--keep", type=duration, metavar="90d", help="forget the run of --once this long after its end")
    parser.add_argument("--tolerance", type=duration, metavar="5m", help="how late a run may start before it is overdue")
    parser.add_argument("--zone", type=_zone, metavar="UTC", help="the zone of --once-per. The default is that of cron, or of the host")
    parser.add_argument("--outlast-outages", action="store_true", default=None, help="retry for up to 1h without a database, as --once-per does")


class CommandRun:
    """One call of `run`.

    From a shell, the command runs as `manage.py` runs it, and the process is its own. Otherwise the process belongs to
    the caller of `call_command`, with its connections and threads, and `outputs` are that caller's streams.
    """

    def __init__(self, options: Mapping[str, Any], outputs: Mapping[str, Any], *, is_from_shell: bool) -> None:
        self._options, self._outputs, self._is_from_shell = options, outputs, is_from_shell
        words = options["words"]
        self._name, *self._arguments = words[1:] if words[0] == "--" else words
        self._lease: Lease | None = None
        self._is_running = self._has_finished = self._has_only_programs = False
        self._end_of_grace: float | None = None
        self._signals = SignalWatch(self._prepare_stop)
        self._descendants = Descendants()
        self._pid, self._earlier_workers = os.getpid(), _workers.running()

    def run(self) -> None:
        """Raises the exception of the command, or a CommandError with the exit status."""
        self._check_output()
        self._check_options()
        self._check_command()
        try:
            with self._signals.watching():
                self._run_locked()
        except (Stopped, ClavigerError) as failure:
            if self._is_forked_child:
                raise
            if self._lease is None and self._options["skip"] and isinstance(failure, LockBusyError):
                return
            raise self._error_for(failure) from failure
        except (ValueError, ImportError) as mistake:
            if self._lease is not None:
                raise
            raise CommandError(str(mistake), returncode=_USAGE) from None

    def _check_output(self) -> None:
        """Refuses on every host, so that the first try shows the mistake. Any other refusal would pass empty data on too."""
        if self._is_from_shell and (self._is_job or self._options["skip"]) and _data_output.stop_readers_of_data():
            reason = "a host that skips the command would pass empty data on to the line's | or >"
            self._refuse(reason, "For a log, write >> instead of >, or tee -a instead of tee. Otherwise let the command write its file itself", _USAGE)

    def _check_options(self) -> None:
        given = {name for name, value in self._options.items() if value is not None}
        for option in given.intersection(_NEEDS):
            if given.isdisjoint(_NEEDS[option]):
                raise CommandError(f"{_flag(option)} needs {' or '.join(map(_flag, _NEEDS[option]))}", returncode=_USAGE)
        for option in given.intersection(_ONLY_FOR_LOCKS):
            if self._is_job:
                raise CommandError(f"{_flag(option)} cannot be combined with --once or --once-per", returncode=_USAGE)
        if meant := _mistakes.meant_period(self._options["once"] or ""):
            self._options = {**self._options, "once": None, "once_per": meant}  # The job whose run the check should miss.
            self._refuse("this key of --once would run the job once, and never again", f"Write --once-per {shlex.quote(meant)}", _USAGE)
        for text in self._options["name"], self._options["once"] or "":
            if "${" in text:
                raise CommandError(f"{text!r} has a variable that no shell has replaced. Pass its value", returncode=_USAGE)

    def _check_command(self) -> None:
        """A mistake in the line must not use up the attempts of all hosts."""
        command = _django_internals.management_command(self._name)
        if command is None:
            self._refuse(f"there is no management command {self._name!r}", "'manage.py help' lists them", _NOT_FOUND)
        try:
            command.create_parser("manage.py", self._name).parse_args(self._arguments)
        except CommandError as mistake:
            if not (self._is_from_shell and _django_internals.may_parse_its_own_arguments(command)):
                self._refuse(f"{self._name} does not accept its arguments", str(mistake), _USAGE)

    def _refuse(self, reason: str, details: str, status: int) -> NoReturn:
        """Except at a terminal, the check learns the reason (O19). It does not get the details, which may repeat a secret argument."""
        if self._is_job and not any(map(os.isatty, range(3))):
            try:
                self._job(None)._record_failed_start(reason, status)
            except (ClavigerError, ImproperlyConfigured, ValueError, ImportError) as failure:
                log.warning("the check of the job %r does not know this start: %s", self._options["name"], failure)
        raise CommandError(f"not started: {reason}. {details}", returncode=status) from None

    def _run_locked(self) -> None:
        options = self._options
        timeout = 0 if options["skip"] and options["wait"] is None else options["wait"]
        if self._is_job:
            self._job(timeout).run(lambda attempt: self._call(attempt.lease))
            return
        terms = {"at_most": options["at_most"], "at_least": options["at_least"] or 0, "limit": options["limit"]}
        with client.lock(options["name"], timeout=timeout, **terms) as lease:
            self._call(lease)

    def _job(self, timeout: float | None) -> Once:
        options, name = self._options, self._options["name"]
        terms = {
            "timeout": timeout,
            "at_most": options["at_most"],
            "attempts": DEFAULT_ATTEMPTS if options["attempts"] is None else options["attempts"],
            "outlast_outages": bool(options["outlast_outages"] or options["once_per"]),
        }
        if options["once"] is not None:
            keep = None if options["keep"] is None else datetime.timedelta(seconds=options["keep"])
            return client.once(name, options["once"], keep=keep, **terms)
        schedule = options["once_per"]
        if schedule.strip().lower() in _occurrences.RETENTIONS:
            return client.once_per(name, schedule, zone=options["zone"] or _host_zone(), tolerance=options["tolerance"], **terms)
        zone = options["zone"] or _cron_zone()
        planned = crontab_times(schedule, zone, options["tolerance"])
        times = _occurrences.at(*planned).tolerating(_occurrences.tolerance(options["tolerance"]))
        lock = client.lock(name, timeout=timeout, at_most=options["at_most"])
        return Once(lock, client._contexts, _occurrences.of_crontab(_crontab.normalized(schedule), zone, times), terms["attempts"])

    def _call(self, lease: Lease) -> None:
        self._lease, self._is_running = lease, True
        try:
            if threading.current_thread() is threading.main_thread():
                # Under gevent, the callback runs in the main thread, and would get the interrupt itself.
                lease.on_lost(lambda _: _native.start_thread(self._interrupt, ()))
            try:
                self._execute()
            finally:
                if self._is_from_shell and not self._is_forked_child:
                    self._wait_for_workers()
        except SystemExit as leaving:
            if not self._is_forked_child:
                if not leaving.code:
                    self._finish()
                lease.check()  # The command's own handler may have turned the loss into an exit.
            raise
        else:
            if self._is_forked_child:
                sys.exit()  # The lock and the record are its parent's.
            self._finish()
        finally:
            self._is_running = False

    def _execute(self) -> None:
        if not self._is_from_shell:
            call_command(self._name, *self._arguments, **self._outputs)
            return
        self._descendants.mark()
        try:
            _django_internals.run_from_shell(self._name, self._arguments)
        except CommandError as failure:  # It has got --traceback, which Django does not know for this command.
            sys.excepthook(type(failure), failure, failure.__traceback__)
            sys.exit(1)

    def _wait_for_workers(self) -> None:
        """No exception may end this wait, because the lock would end with it."""
        interruption = None
        while True:
            try:
                if interruption is not None or self._signals.received():
                    self._kill_after_grace()
                _workers.wait_as_at_exit(self._earlier_workers)
                if self._end_of_grace is not None or self._signals.received():
                    self._stop_programs()
                break
            except BaseException as failure:
                if interruption is not None:
                    self._kill()
                interruption = failure
        if interruption is not None:
            raise interruption

    def _stop_programs(self) -> None:
        deadline = self._kill_after_grace()
        self._descendants.find()
        _workers.end_processes()
        self._has_only_programs = True
        self._descendants.stop(deadline)

    def _finish(self) -> None:
        """A command that has caught the interrupt, or handled the signal itself, may have done only a part of its work."""
        if self._signals.received():
            raise Stopped
        self._has_finished = True

    def _interrupt(self) -> None:
        if self._is_running:
            if self._is_from_shell:
                self._kill_after_grace()
                self._descendants.find()
            if self._is_running:  # The search takes a while.
                self._signals.interrupt()

    def _prepare_stop(self) -> bool:
        """Returns whether a SIGTERM stops the run. That of a loss can come late."""
        if self._is_running and self._is_from_shell:
            self._descendants.find()
        return self._is_running or self._lease is None or not self._lease.lost

    def _kill_after_grace(self) -> float:
        """Returns the end of the grace, which begins at the first call."""

        def kill_unless_ended() -> None:
            _native.sleep(self._options["grace"])
            if self._is_running and not self._has_only_programs:
                self._kill()

        if self._end_of_grace is None:
            self._end_of_grace = time.monotonic() + self._options["grace"]
            _native.start_thread(kill_unless_ended, ())
        return self._end_of_grace

    def _kill(self) -> None:
        """Only the end of the process stops a thread. A release would have to precede it, so the lock ends with its ttl."""
        error = self._error_for(Stopped())
        try:
            self._descendants.kill()
            _workers.kill_processes()
            os.write(2, f"CommandError: {error}. {self._name} has not ended within --grace, and is killed\n".encode())
        finally:
            os._exit(error.returncode)

    def _error_for(self, failure: BaseException) -> CommandError:
        validity = None if self._lease is None else self._lease._claim.validity
        if validity is not None and (cause := validity.loss()) is not None:
            status = _TIME_LIMIT if validity.stop_cause else _NOT_RECORDED if self._has_finished and self._is_job else _LOST
            return CommandError(f"lost the lock {self._options['name']!r}: {cause}", returncode=status)
        if isinstance(failure, Stopped):
            received = signal.Signals(self._signals.received() or signal.SIGTERM)
            return CommandError(f"stopped by {received.name}", returncode=128 + received)
        if validity is not None:  # Unless the command has finished, the error is its own.
            return CommandError(str(failure), returncode=_NOT_RECORDED if self._has_finished else 1)
        statuses = {AttemptsExhaustedError: _EXHAUSTED, LockLostError: _LOST, UnavailableError: _UNAVAILABLE}
        return CommandError(str(failure), returncode=next((its for kind, its in statuses.items() if isinstance(failure, kind)), _NOT_GRANTED))

    @property
    def _is_forked_child(self) -> bool:
        return os.getpid() != self._pid

    @property
    def _is_job(self) -> bool:
        return self._options["once"] is not None or self._options["once_per"] is not None


def _flag(option: str) -> str:
    return "--" + option.replace("_", "-")


def _zone(name: str) -> datetime.tzinfo:
    try:
        return zoneinfo.ZoneInfo(name)
    except (KeyError, ValueError, OSError):
        raise argparse.ArgumentTypeError("expected a time zone such as UTC or Europe/Paris") from None


def _cron_zone() -> datetime.tzinfo:
    variable, value = _cron.zone_variable() or ("", "/etc/localtime")
    name = value.removeprefix(":")
    try:
        return _host_zone() if name == "/etc/localtime" else _zone(name)
    except argparse.ArgumentTypeError:
        raise CommandError(f"{variable} is {value!r}, which is no name of a time zone. Pass one with --zone", returncode=_USAGE) from None


def _host_zone() -> datetime.tzinfo:
    """Django has replaced the zone of the process with its TIME_ZONE, but cron follows the host's."""
    try:
        with open("/etc/localtime", "rb") as file:
            name = re.search(r"/zoneinfo[^/]*/(.+)", os.path.realpath(file.name))
            return zoneinfo.ZoneInfo.from_file(file, name and name[1])
    except FileNotFoundError:
        return datetime.UTC
