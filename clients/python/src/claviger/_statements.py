"""Tells the statements of SQL that write from those that read."""

from __future__ import annotations

import contextlib
import re
from typing import Any

_START = r"(?:[\s(]|--[^\n]*\n|/\*(?:[^*]|\*(?!/))*\*/)*"
_WRITE = re.compile(
    _START + r"(?:(?:INSERT|UPDATE|DELETE|MERGE|REPLACE|TRUNCATE|CREATE|ALTER|DROP|CALL|EXEC|EXECUTE|DO)\b"
    r"|WITH\b.*[()]\s*(?:INSERT|UPDATE|DELETE|MERGE)\s)",
    re.IGNORECASE | re.DOTALL,
)
_QUERY = re.compile(_START + r"(?:SELECT|WITH)\b", re.IGNORECASE)
_LOCKS_ROWS = re.compile(r"\b(?:FOR (?:NO KEY )?UPDATE|FOR SHARE|LOCK IN SHARE MODE)\b", re.IGNORECASE)


def is_write(statement: object) -> bool:
    """A SELECT counts as a read, although a function in it can write."""
    return isinstance(statement, str) and _WRITE.match(statement) is not None


def reads_snapshot(statement: str) -> bool:
    """A query that locks its rows sees their newest version instead, or fails."""
    return _QUERY.match(statement) is not None and _LOCKS_ROWS.search(statement) is None


def has_written_in_postgresql(connection: Any) -> bool:
    """Asks a connection of the DB-API whether its transaction has written or locked a row."""
    with contextlib.closing(connection.cursor()) as cursor:
        cursor.execute("SELECT txid_current_if_assigned()")
        return cursor.fetchone()[0] is not None
