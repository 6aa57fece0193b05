"""The commands and their options."""

from __future__ import annotations

import argparse
from typing import Any

from .. import _values

DESCRIPTION = "Installs Claviger's schema, shows and revokes locks, and checks jobs."
STATUSES = "Exit status: 0 success, 1 a job needs attention or nothing was found, 2 wrong usage, 123 refused, 125 unavailable."


def duration(text: str) -> float:
    try:
        return _values.duration("the value", text)
    except ValueError as mistake:
        raise argparse.ArgumentTypeError(str(mistake)) from None


def add_to(parser: argparse.ArgumentParser) -> Any:
    """Returns the subparsers, for further commands."""
    parser.epilog = STATUSES
    # Django's class of parsers takes other arguments.
    commands = parser.add_subparsers(dest="command", required=True, metavar="COMMAND", parser_class=argparse.ArgumentParser)

    schema = commands.add_parser("schema", help="print the SQL that installs or upgrades the schema")
    schema.add_argument("--install", action="store_true", help="run it instead. That is safe to repeat")
    schema.add_argument("--grant", action="append", default=[], metavar="ROLE", help="let this role use the schema too")

    listing = commands.add_parser("ls", help="list the holders and waiters of locks")
    listing.add_argument("prefix", nargs="?", default="", metavar="PREFIX", help="only the names that begin so")

    unlock = commands.add_parser("unlock", help="revoke a lock. It is free when its holder has stopped")
    unlock.add_argument("name", metavar="NAME")
    unlock.add_argument("--all", action="store_true", required=True, help="from all its holders")

    once = commands.add_parser("once", help="check, list or forget run-once jobs")
    actions = once.add_subparsers(dest="action", required=True, metavar="ACTION")
    check = actions.add_parser("check", help="show which jobs are overdue or have failed")
    check.add_argument("names", nargs="*", metavar="NAME", help="the default is all jobs with a schedule or a period")
    last = actions.add_parser("ls", help="list the last runs of each job with their keys, the newest first")
    last.add_argument("prefix", nargs="?", default="", metavar="PREFIX", help="only the jobs whose names begin so")
    extent = last.add_mutually_exclusive_group()
    extent.add_argument("--per-job", type=int, default=5, metavar="5", help="the number of runs of each job")
    extent.add_argument("--since", type=duration, metavar="24h", help="instead, all runs of this time with the missed ones, the oldest first")
    forget = actions.add_parser("forget", help="let a run repeat, or retire a job")
    forget.add_argument("name", metavar="NAME")
    runs = forget.add_mutually_exclusive_group(required=True)
    runs.add_argument("key", nargs="?", metavar="KEY", help="the key of one run")
    runs.add_argument("--all", action="store_true", help="all runs, so that no check expects the job any more")
    return commands
