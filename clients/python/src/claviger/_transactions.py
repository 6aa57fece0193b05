"""Warns if a lock ends inside a transaction of Django. The next holder would read the data from before the commit.

The package never imports Django. It only inspects the connections that the application has opened.
"""

from __future__ import annotations

import contextlib
import functools
import logging
import re
import sys
from types import CodeType
from typing import Any

from . import _mistakes

log = logging.getLogger("claviger.transactions")

_MAX_REPORTED = 1000
_ID = re.compile(r"[0-9a-f-]{8,}|[0-9]+")

_reported: set[tuple[CodeType, int, str]] = set()


def check(name: str, is_job: bool) -> None:
    """Checks the transactions of the caller."""
    if "django.db" not in sys.modules:
        return
    frame = _mistakes.calling_frame()
    warn = functools.partial(_warn_if_open, name, is_job, frame.f_code, frame.f_lineno)
    warn()
    # Under async_to_sync, the queries of a coroutine run in the thread that waits for it, and in its transaction.
    executors = getattr(getattr(sys.modules.get("asgiref.sync"), "AsyncToSync", None), "executors", None)
    if (executor := getattr(executors, "current", None)) is not None:
        with contextlib.suppress(RuntimeError):  # This is that thread, or it no longer waits.
            executor.submit(warn)


def _warn_if_open(name: str, is_job: bool, code: CodeType, line: int) -> None:
    aliases = [each.alias for each in _connections() if _is_in_transaction(each)]
    if not aliases or (location := (code, line, _ID.sub("", name))) in _reported:
        return
    if len(_reported) >= _MAX_REPORTED:
        _reported.clear()
    _reported.add(location)
    log.warning(
        "the %s %r has ended inside an open transaction of the database %s (%s:%d), so %s. Put transaction.atomic()"
        " inside of the %s, and with ATOMIC_REQUESTS, give the view @transaction.non_atomic_requests",
        "job" if is_job else "lock",
        name,
        " and ".join(map(repr, aliases)),
        code.co_filename,
        line,
        "a rollback would leave it recorded as done" if is_job else "the next holder can read data from before the commit",
        "task" if is_job else "lock",
    )


def _connections() -> Any:
    connections = getattr(sys.modules["django.db"], "connections", None)
    if connections is None or not sys.modules["django.conf"].settings.configured:
        return []
    try:
        return connections.all(initialized_only=True)
    except TypeError:  # Before Django 4.1
        return connections.all()


def _is_in_transaction(connection: Any) -> bool:
    if connection.in_atomic_block:
        # TestCase wraps each test in transactions, which the application does not have.
        blocks = getattr(connection, "atomic_blocks", ())
        return not blocks or not all(block._from_testcase for block in blocks)
    driver = connection.connection
    if driver is None or connection.autocommit:
        return False
    # The application commits by hand. psycopg and sqlite3 know whether it has.
    status = getattr(getattr(driver, "info", None), "transaction_status", True)
    return bool(getattr(driver, "in_transaction", status))
