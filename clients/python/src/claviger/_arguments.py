"""Checks the arguments of the API before anything is sent."""

from __future__ import annotations

import datetime
import math
from typing import Union

MAX_NAME_LENGTH = 65_536

Duration = Union[float, datetime.timedelta]
"""A number of seconds, or a timedelta."""


def seconds(what: str, value: object, least: float = 0, most: float = math.inf) -> float:
    """Returns a duration in seconds."""
    if isinstance(value, datetime.timedelta):
        value = value.total_seconds()
    if isinstance(value, bool) or not isinstance(value, (int, float)):
        raise TypeError(f"{what} must be a number of seconds or a timedelta, not {type(value).__name__}")
    if not least <= value <= most or value >= 1e18:
        limits = f"at least {least:g}" if most == math.inf else f"from {least:g} to {most:.0f}"
        raise ValueError(f"{what} must be a finite number of seconds, {limits}, but it is {value}")
    return float(value)


def timeout(value: object) -> float:
    """Returns the time that a caller waits for a lock. None is infinite."""
    return math.inf if value is None else seconds("timeout", value)


def count(what: str, value: object, most: int) -> int:
    """Returns a positive integer."""
    if isinstance(value, bool) or not isinstance(value, int):
        raise TypeError(f"{what} must be an int, not {type(value).__name__}")
    if not 1 <= value <= most:
        raise ValueError(f"{what} must be from 1 to {most}, but it is {value}")
    return value


def flag(what: str, value: object) -> bool:
    """Returns a bool. A text such as "false" would count as true, so it is refused."""
    if not isinstance(value, bool):
        raise TypeError(f"{what} must be True or False, not {type(value).__name__}")
    return value


def text(what: str, value: object, longest: int) -> str:
    """Returns a text that is not empty. Its length counts UTF-16 code units, as on the server."""
    if not isinstance(value, str):
        raise TypeError(f"{what} must be a str, not {type(value).__name__}")
    if not value:
        raise ValueError(f"{what} must not be empty")
    try:
        length = len(value.encode("utf-16-le")) // 2
    except UnicodeEncodeError:
        raise ValueError(f"{what} must be well-formed Unicode, but it has half of a surrogate pair") from None
    if length > longest:
        raise ValueError(f"{what} must have at most {longest} characters, but it has {length}")
    # The member of an enum with str as its base would be formatted as its name, and sent as its value.
    return str.__str__(value)


def data(what: str, value: object, longest: int) -> bytes:
    """Returns bytes, or a text as UTF-8."""
    if isinstance(value, str):
        value = value.encode()
    if not isinstance(value, (bytes, bytearray, memoryview)):
        raise TypeError(f"{what} must be bytes or a str, not {type(value).__name__}")
    content = bytes(value)
    if len(content) > longest:
        raise ValueError(f"{what} must have at most {longest} bytes, but it has {len(content)}")
    return content
