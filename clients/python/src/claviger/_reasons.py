"""Turns an exception into the reason of a failed run (O36), as `io.claviger.internal.failure.FailureReason` does.

Secrets are masked before the text is cut, because a part of a secret is no longer recognized. Lengths are in UTF-16
code units.
"""

from __future__ import annotations

import contextlib
import re
import unicodedata

from ._runs import MAX_TEXT_LENGTH

_MAX_INPUT = 4096
_MAX_CAUSES = 20  # Causes can form a cycle.
_OMISSION = " ... "
_BLANKS = ("Cc", "Cs", "Zs", "Zl", "Zp")

_COLOR = r"\x1b(?:\[[0-9;?]*|\()[A-Za-z]"
_PEM_LABEL = "[ +%0-9A-Z]{1,64}-----"
_PEM = rf"-----BEGIN{_PEM_LABEL}[^']*?(?:-----END{_PEM_LABEL}(?:\r\n|[\n-\r\x85\u2028\u2029])?|(?=')|\Z)"
_PEM_OR_HANDLE_IN_BASE64 = r"(?:LS0tLS1CRUdJT|Y2xhdmlnZXItaGFuZGxl)[\w+/=\r\n]*"
_HANDLE = r"claviger-handle\.[\w-]{20}[\w.-]*|claviger1\.[0-9A-Fa-f]{8}-[\w.-]{20,}"
_SECRET_NAME = r"[\w.-]{0,40}(?:key|token|secret|signature|sig|credential|pwd|passwd|password|pass|auth)"
_MASKS = (
    (_COLOR, ""),
    (f"{_PEM}|{_PEM_OR_HANDLE_IN_BASE64}|{_HANDLE}", "***"),
    (r"(?i)([?&;]\w*password=)[^\s']+", r"\1***"),
    (r"(://[^\s:/?]*):\S*@", r"\1:***@"),
    (rf"""(?i)([?&;]{_SECRET_NAME}=)[^\s&'"]+""", r"\1***"),
    (r"(?i)(https?://)[^\s:/?@]+@", r"\1***@"),  # Git and many APIs take a token in place of the user.
)


def of(failure: BaseException, *, with_message: bool) -> str:
    """Returns the type of an exception. With `with_message`, its message and its root cause follow."""
    if with_message:
        with contextlib.suppress(Exception):  # Its __str__ is broken.
            return of_text(_with_root_cause(failure))
    return of_text(_type_of(failure))


def of_text(text: str) -> str:
    """Returns a text as a reason. A long one loses its middle, since the cause often stands at the end."""
    text = _beginning(text)
    for pattern, replacement in _MASKS:
        text = re.sub(pattern, replacement, text, flags=re.ASCII)
    line = _one_line(text)
    if _first(line, MAX_TEXT_LENGTH) == line:
        return line
    half = (MAX_TEXT_LENGTH - len(_OMISSION)) // 2
    return _one_line(_first(line, half) + _OMISSION + _first(line[::-1], half)[::-1])


def _with_root_cause(failure: BaseException) -> str:
    """Follows `raise ... from` and groups. The implicit context can be an unrelated exception, even one outside the task."""
    root = failure
    for _ in range(_MAX_CAUSES - 1):
        if root.__cause__ is not None:
            root = root.__cause__
        elif isinstance(root, BaseExceptionGroup):
            root = root.exceptions[0]
    outer, inner = _described(failure), _described(root)
    return outer if inner in outer else f"{outer}; caused by {inner}"


def _described(failure: BaseException) -> str:
    message = str(failure)
    return f"{_type_of(failure)}: {of_text(message)}" if message.strip() else _type_of(failure)


def _type_of(failure: BaseException) -> str:
    kind = type(failure)
    return kind.__qualname__ if kind.__module__ in ("builtins", "__main__") else f"{kind.__module__}.{kind.__qualname__}"


def _beginning(text: str) -> str:
    """Ends at a whole word, because the password in a URL is only recognized by the @ after it."""
    first = _first(text, _MAX_INPUT)
    return text if first == text else re.sub(r"(?<!\S)\S+\Z", "", first, flags=re.ASCII)


def _first(text: str, units: int) -> str:
    """May end with the half of a surrogate pair, which `_one_line` removes."""
    return text[:units].encode("utf-16-le", "surrogatepass")[: 2 * units].decode("utf-16-le", "surrogatepass")


def _one_line(text: str) -> str:
    return " ".join("".join(" " if unicodedata.category(each) in _BLANKS else each for each in text).split())
