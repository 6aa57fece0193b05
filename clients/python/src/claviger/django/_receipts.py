"""Commits the work of a job together with a receipt, in the format that Java shares."""

from __future__ import annotations

import hashlib
import inspect
import weakref
from collections.abc import Callable
from typing import Any

from django.db import DEFAULT_DB_ALIAS, IntegrityError, InterfaceError, OperationalError, connections, transaction

from .. import _once
from .._lease import Lease
from .._once import MAX_RESULT_BYTES, Attempt
from ._transactions import refuse_open_transaction

_USER = "a job with a receipt"

# For the lease of each attempt, the step that has written or found its receipt in each database.
_settled: weakref.WeakKeyDictionary[Lease, dict[str, object]] = weakref.WeakKeyDictionary()


def with_receipt(work: Callable[[Attempt], object], using: str | None = None) -> Callable[[Attempt], object]:
    """Returns a task for `Once.run` whose work on the database `using` commits at most once for the job's key.

    It runs `work(attempt)` in a transaction that also inserts a `Receipt`. If a host dies between that commit and the
    record of the success, the next attempt finds the receipt, and returns its result instead of working again. A result
    is a str or bytes, and is dropped if it has more than 64 KiB.

    If the job's lock is lost before the commit, the work is rolled back. Within an open transaction, this function and
    the task raise TransactionManagementError. So does a second such task of one attempt on the same database.
    """
    alias = using or DEFAULT_DB_ALIAS
    _once.check_task(work)
    if inspect.iscoroutinefunction(work):
        raise TypeError("a transaction of Django needs a plain function. In a coroutine, run the job through sync_to_async")
    refuse_open_transaction(alias, _USER)  # Usually that is just before the job, so it uses up no attempt.
    step = object()  # The task itself could refer to the lease, and so keep its entry for ever.

    def task(attempt: Attempt) -> object:
        settled = _settled.setdefault(attempt.lease, {})
        if settled.get(alias, step) is not step:  # It would take the receipt of the first step for its own, and skip its work.
            raise transaction.TransactionManagementError(
                f"a run of the job {attempt.lease.name!r} has only one receipt in the database {alias!r}, and an earlier step"
                " has committed with it. Give this step a job of its own. Joining both steps in one with_receipt helps"
                " only runs with other keys, because this run would find its receipt and skip both"
            )
        result = commit_once(attempt)
        settled[alias] = step
        return result

    def commit_once(attempt: Attempt) -> object:
        from .models import Receipt  # The package is imported before the apps are ready.

        refuse_open_transaction(alias, _USER)
        name = attempt.lease.name
        receipt_id = hashlib.sha256(f"{len(name.encode())}:{name}{attempt.key}".encode()).hexdigest()
        receipts = Receipt.objects.using(alias)
        try:
            earlier = receipts.filter(id=receipt_id).first()
        except (InterfaceError, OperationalError):
            # A stand-by can wait for hours, and the restart that has stopped the holder has broken its connection too.
            connections[alias].close()
            earlier = receipts.filter(id=receipt_id).first()
        if earlier:
            return _result_of(earlier)
        try:
            with transaction.atomic(alias, durable=True):
                value = work(attempt)
                _once.check_finished(value)
                result = _storable(value)
                receipts.create(id=receipt_id, job=name, run_key=attempt.key, result=result)
                attempt.lease.check()
        except IntegrityError:
            # An attempt that had lost its lock in a pause has committed first.
            if earlier := receipts.filter(id=receipt_id).first():
                return _result_of(earlier)
            raise
        return result if isinstance(value, (str, bytes, bytearray)) else value  # The job warns of another value.

    return task


def _storable(value: object) -> bytes | None:
    data = value.encode() if isinstance(value, str) else value
    return bytes(data) if isinstance(data, (bytes, bytearray)) and len(data) <= MAX_RESULT_BYTES else None


def _result_of(receipt: Any) -> bytes | None:
    return None if receipt.result is None else bytes(receipt.result)
