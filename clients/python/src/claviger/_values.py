"""Reads the values of variables, URL options and password files, in the forms that the command line accepts.

No error quotes a value, because it may be a password or a key in the wrong variable.
"""

from __future__ import annotations

import os
import re
import unicodedata
from typing import Union

FileName = Union[str, "os.PathLike[str]"]

MAX_PASSWORD_BYTES = 4096
_MAX_FILE_LENGTH = 1 << 20
_QUOTES = {'"': '"', "'": "'", "“": "”", "‘": "’", "„": "“", "«": "»"}
_INVISIBLE = ("Zs", "Zl", "Zp", "Cc", "Cf")
_UNITS = {"ms": 0.001, "s": 1, "": 1, "min": 60, "m": 60, "h": 3600, "d": 86400}
_AMOUNT = r"([0-9]+(?:\.[0-9]+)?) *(ms|min|s|m|h|d|$) *"


def _trim(text: str) -> str:
    return text.strip("".join(each for each in set(text) if unicodedata.category(each) in _INVISIBLE))


def clean(text: str) -> str:
    """Removes line ends, byte order marks and spaces around a value, and one pair of quotation marks."""
    value = _trim(text)
    quoted = len(value) > 1 and value[0] in _QUOTES and value.find(_QUOTES[value[0]], 1) == len(value) - 1
    return _trim(value[1:-1]) if quoted else value


def boolean(what: str, text: str) -> bool:
    if text.lower() in ("true", "yes", "on", "1", "t", "y"):
        return True
    if text.lower() in ("false", "no", "off", "0", "f", "n"):
        return False
    raise ValueError(f"{what} must be true or false")


def duration(what: str, text: str) -> float:
    """Reads seconds from a text such as 5, 500ms, 1m 30s or PT30S."""
    amounts = text.lower().removeprefix("pt")
    if not re.fullmatch(f"(?:{_AMOUNT})+", amounts):
        raise ValueError(f"{what} must be a duration such as 5s")
    return sum(float(number) * _UNITS[unit] for number, unit in re.findall(_AMOUNT, amounts))


def file_name(what: str, name: object) -> str:
    """Returns the path of an existing file. A leading ~, $HOME or ${HOME} is the home directory."""
    if not isinstance(name, (str, os.PathLike)):
        raise TypeError(f"{what} must be a str or a path, not {type(name).__name__}")
    path = os.path.expanduser(re.sub(r"^\$(HOME|\{HOME\})(?=/)", "~", os.fsdecode(name)))
    if not os.path.exists(path):
        raise ValueError(
            f"{what} names a file that does not exist. It takes the name of a file, not its content."
            f" Relative names start from {os.getcwd()}"
        )
    return path


def password(what: str, text: object) -> str:
    """Returns the password in a text of one line."""
    if not isinstance(text, str):
        raise TypeError(f"{what} must be a str, not {type(text).__name__}")
    lines = _lines(text)
    if not lines:
        raise ValueError(f"{what} is empty")
    line = lines[0].removeprefix("\ufeff")
    shorter = _trim(line)
    while shorter:
        line, shorter = shorter, clean(shorter)
        if shorter == line:
            break
    if len(lines) > 1 or any(unicodedata.category(each) in ("Cc", "Cs") for each in line):
        raise ValueError(f"{what} has a line break or another control character. Write only the password")
    if len(line.encode()) > MAX_PASSWORD_BYTES:
        raise ValueError(f"{what} is longer than {MAX_PASSWORD_BYTES} bytes")
    return line


def password_of_file(what: str, name: object) -> str:
    """Returns the first line of a file in UTF-8."""
    path = file_name(what, name)
    try:
        # A UnicodeDecodeError would carry the password, so a wrong byte becomes a surrogate instead.
        with open(path, encoding="utf-8-sig", errors="surrogateescape") as file:
            text = file.read(_MAX_FILE_LENGTH)
    except OSError as failure:
        raise ValueError(f"cannot read the password file {path}: {failure.strerror}") from None
    if re.search("[\udc80-\udcff]", text):
        raise ValueError(f"the password file {path} is not UTF-8. Save it as UTF-8")
    return password(f"the password in {path}", "".join(_lines(text)[:1]))


def _lines(text: str) -> list[str]:
    """Returns the lines that show something. If there are none, a line of spaces is the password."""
    lines = re.split(r"\r\n|\r|\n", text)
    return [line for line in lines if _trim(line)] or [line for line in lines if line.replace("\ufeff", "")][:1]
