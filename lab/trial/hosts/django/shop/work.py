"""Writes through the fence, and tells the judge of it in the format of lab/trial/README.md."""

# The linters run without the frameworks.
# mypy: disable-error-code="import-not-found"

from __future__ import annotations

import contextlib
import os
import time
from collections.abc import Callable, Iterator

import claviger
from django.db import connection

client = claviger.connect(lazy=True)

_FENCE = """
INSERT INTO claviger_fence VALUES (%s, %s)
ON CONFLICT (name) DO UPDATE SET token = excluded.token WHERE claviger_fence.token <= excluded.token
"""


def note(text: str) -> None:
    with open(os.environ["LEDGER"], "a") as ledger:
        ledger.write(f"{time.time():.3f} {os.environ['INSTANCE']} {text}\n")


@contextlib.contextmanager
def recorded(lease: claviger.Lease, key: str = "") -> Iterator[Callable[[], None]]:
    """Notes the beginning and the end of work. Yields a function that writes a row in the caller's transaction."""
    subject, outcome = f"{lease.name} {lease.token} {key}", "failed"

    def write() -> None:
        lease.check()
        note(f"step {subject}")
        with connection.cursor() as cursor:
            cursor.execute(_FENCE, [lease.name, lease.token])
            if not cursor.rowcount:
                raise claviger.LockLostError(f"the token {lease.token} of the lock {lease.name!r} is outdated")
            cursor.execute("INSERT INTO fenced_write (lock, token) VALUES (%s, %s)", [lease.name, lease.token])

    note(f"begin {subject}")
    try:
        yield write
        outcome = "succeeded"
    finally:
        note(f"{outcome if lease.valid else 'lost'} {subject}")


def count_pages() -> int:
    with connection.cursor() as cursor:
        cursor.execute("SELECT count(*) FROM fenced_write WHERE lock = 'report'")
        return int(cursor.fetchone()[0])
