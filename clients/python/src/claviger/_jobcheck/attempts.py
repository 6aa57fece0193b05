"""The record of a job's failed attempts, which `claviger run` writes (O39)."""

from __future__ import annotations

import contextlib
import re

from .. import _runs
from .._errors import ConflictError, RejectedError
from .._store import MAX_KEY_LENGTH, RecordStore

_TRIES = 3
_MIN_TTL = 1.0
# The fields of an attempt begin with its position, as in `0.key`.
_FIELD_OF_ATTEMPT = re.compile(rb"([0-9])\.(.*)", re.DOTALL)


def forget(store: RecordStore, name: str, key: str) -> None:
    """Removes the attempts of a run. The record keeps its time to live, and one that cannot be read stays as it is."""
    record_key = f"{_runs.PREFIX}{name}/     "
    if len(_utf16(record_key)) > 2 * MAX_KEY_LENGTH:
        return
    for _ in range(_TRIES):
        record = store.get(record_key)
        if record is None or (rest := _without(record.value, key)) == record.value:
            return
        with contextlib.suppress(ConflictError):
            if rest is None:
                store.delete(record_key, record.version, None)
                return
            for listed in store.entries(record_key, ""):  # Only a listing has the time that is left.
                if listed["key"] == record_key:
                    left = listed.get("ends_in_seconds")
                    store.put(record_key, rest, None if left is None else max(left, _MIN_TTL), record.version, None)
                    return
    raise RejectedError(f"the record of the failed attempts of {name!r} keeps changing. Try again")


def _without(value: bytes, key: str) -> bytes | None:
    """Returns None if no attempt is left. The fields are not encoded again, so the record cannot outgrow its limit."""
    fields, stored_key = _runs.decoded(value), _utf16(key)[: 2 * _runs.MAX_TEXT_LENGTH].decode("utf-16-le", "ignore")
    keys = {position: fields[f"{position}.key"] for position in range(10) if f"{position}.key" in fields}
    if fields.get("format") != "1" or stored_key not in keys.values():
        return value
    kept = [position for position, each in keys.items() if each != stored_key]
    rest = []
    for field in value.split(b"&"):
        if (of_attempt := _FIELD_OF_ATTEMPT.fullmatch(field)) is None:
            rest.append(field)
        elif int(of_attempt[1]) in kept:
            rest.append(b"%d.%s" % (kept.index(int(of_attempt[1])), of_attempt[2]))
    return b"&".join(rest) if kept else None


def _utf16(text: str) -> bytes:
    """Java counts the length of a text in these units."""
    return text.encode("utf-16-le")
