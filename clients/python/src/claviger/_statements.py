"""Tells the statements of SQL that write from those that read."""

from __future__ import annotations

import re

_WRITE = re.compile(
    r"(?:[\s(]|--[^\n]*\n|/\*(?:[^*]|\*(?!/))*\*/)*"
    r"(?:(?:INSERT|UPDATE|DELETE|MERGE|REPLACE|TRUNCATE|CREATE|ALTER|DROP|CALL|EXEC|EXECUTE|DO)\b"
    r"|WITH\b.*[()]\s*(?:INSERT|UPDATE|DELETE|MERGE)\s)",
    re.IGNORECASE | re.DOTALL,
)


def is_write(statement: object) -> bool:
    """A SELECT counts as a read, although a function in it can write."""
    return isinstance(statement, str) and _WRITE.match(statement) is not None
