"""Writes the start of a job, or its note, without the job's lock (O19). It blocks, so it needs a lane.

The role `lock` allows only writes that the record's own lock guards. Taking the job's lock for them could make another
host skip its run, so a job's notes have a lock of their own.
"""

from __future__ import annotations

import contextlib
import re
from collections.abc import Iterator

from . import _runs
from ._errors import ClavigerError, RejectedError
from ._process import RELEASE_TIMEOUT, ProcessContext
from ._request import LockRequest, LockSpec
from ._store import Guard, RecordStore

_MAX_WAIT = 5.0
_TTL = 30.0


def lacks_role(failure: ClavigerError) -> bool:
    return isinstance(failure, RejectedError) and failure.code == "not_allowed"


def write_start(context: ProcessContext, job: str, value: bytes, ttl: float) -> None:
    """Writes the note of a start if it is absent. It makes one try, and ignores a failure (O12)."""
    with contextlib.suppress(ClavigerError), _locked(context, job) as guard:
        RecordStore(context.transport, 0).put(_runs.start_key(guard[0]), value, ttl, 0, guard)


def replace(context: ProcessContext, store: RecordStore, job: str, keys: tuple[str, str], value: bytes, ttl: float) -> None:
    """Writes the first key, or with only the role `lock`, the second one, which is that of a note."""
    try:
        store.put(keys[0], value, ttl, None, None)
    except ClavigerError as failure:
        if not lacks_role(failure):
            raise
        with _locked(context, job) as guard:
            store.put(keys[1], value, ttl, None, guard)


def delete_start(context: ProcessContext, job: str) -> None:
    """Deletes the note of a start. It makes one try, and ignores a failure (O12)."""
    store, key = RecordStore(context.transport, 0), _runs.start_key(lock_name(job))
    try:
        if store.get(key) is not None:
            store.delete(key, None, None)
    except ClavigerError as failure:
        if lacks_role(failure):
            with contextlib.suppress(ClavigerError), _locked(context, job) as guard:
                store.delete(key, None, guard)


def is_of_periodic_job(store: RecordStore, job: str, key: str) -> bool:
    """Returns whether a key may be that of a period or a scheduled time of this job. These begin with a year, and no long number."""
    records = _runs.summary_key(job), _runs.start_key(job), _runs.start_key(lock_name(job))
    return bool(re.match(r"[0-9]{4}-(?![0-9]{3})", key)) and any(store.get(each) is not None for each in records)


def lock_name(job: str) -> str:
    return f"{job}/.item/check"


@contextlib.contextmanager
def _locked(context: ProcessContext, job: str) -> Iterator[Guard]:
    request = LockRequest(context, LockSpec(lock_name(job), _TTL, {}), _MAX_WAIT)
    request.submit(request.start)
    request.decided.result()
    try:
        yield request.name, request.token
    finally:
        request.submit(request.end)
        request.ended.wait(RELEASE_TIMEOUT)
