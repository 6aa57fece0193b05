"""Checks the arguments of the API before anything is sent."""

from __future__ import annotations

import datetime
import math

MAX_NAME_LENGTH = 65_536

Duration = float | datetime.timedelta
"""A number of seconds, or a timedelta."""


def seconds(what: str, value: object, minimum: float = 0, maximum: float = math.inf) -> float:
    """Returns a duration in seconds."""
    if isinstance(value, datetime.timedelta):
        value = value.total_seconds()
    if isinstance(value, bool) or not isinstance(value, (int, float)):
        raise TypeError(f"{what} must be a number of seconds or a timedelta, not {type(value).__name__}")
    if not minimum <= value <= maximum or value >= 1e18:
        limits = f"at least {minimum:g}" if maximum == math.inf else f"from {minimum:g} to {maximum:.0f}"
        raise ValueError(f"{what} must be a finite number of seconds, {limits}, but it is {value}")
    return float(value)


def timeout(value: object) -> float:
    """Returns the time that a caller waits for a lock. None is infinite."""
    return math.inf if value is None else seconds("timeout", value)


def count(what: str, value: object, maximum: int) -> int:
    """Returns a positive integer."""
    if isinstance(value, bool) or not isinstance(value, int):
        raise TypeError(f"{what} must be an int, not {type(value).__name__}")
    if not 1 <= value <= maximum:
        raise ValueError(f"{what} must be from 1 to {maximum}, but it is {value}")
    return value


def flag(what: str, value: object) -> bool:
    """Returns a bool. A text such as "false" would count as true, so it is refused."""
    if not isinstance(value, bool):
        raise TypeError(f"{what} must be True or False, not {type(value).__name__}")
    return value


def text(what: str, value: object, max_length: int) -> str:
    """Returns a text that is not empty. Its length counts UTF-16 code units, as on the server."""
    if not isinstance(value, str):
        raise TypeError(f"{what} must be a str, not {type(value).__name__}")
    if not value:
        raise ValueError(f"{what} must not be empty")
    try:
        length = len(value.encode("utf-16-le")) // 2
    except UnicodeEncodeError:
        raise ValueError(f"{what} must be well-formed Unicode, but it has half of a surrogate pair") from None
    if length > max_length:
        raise ValueError(f"{what} must have at most {max_length} characters, but it has {length}")
    # The member of an enum with str as its base would be formatted as its name, and sent as its value.
    return str.__str__(value)


def data(what: str, value: object, max_length: int) -> bytes:
    """Returns bytes, or a text as UTF-8."""
    if isinstance(value, str):
        value = value.encode()
    if not isinstance(value, (bytes, bytearray, memoryview)):
        raise TypeError(f"{what} must be bytes or a str, not {type(value).__name__}")
    content = bytes(value)
    if len(content) > max_length:
        raise ValueError(f"{what} must have at most {max_length} bytes, but it has {len(content)}")
    return content
