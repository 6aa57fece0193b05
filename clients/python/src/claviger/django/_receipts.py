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
from .._log import log
from .._once import MAX_RESULT_BYTES, Attempt
from ._transactions import refuse_open_transaction

_USER = "a job with a receipt"

# For the lease of each attempt, the step that has last inserted or found its receipt in each database.
_settled: weakref.WeakKeyDictionary[Lease, dict[str, object]] = weakref.WeakKeyDictionary()


def with_receipt(work: Callable[[Attempt], object], using: str | None = None) -> Callable[[Attempt], object]:
    """Returns a task for `Once.run` whose work on the database `using` commits at most once for the job's key.

    It runs `work(attempt)` in a transaction that also inserts a `Receipt`. If a host dies between that commit and the
    record of the success, the next attempt finds the receipt, and returns its result instead of working again. A result
    is a str or bytes, and is dropped if it has more than 64 KiB.

    If the job's lock is lost before the commit, the work is rolled back. Within an open transaction, this function and
    the task raise TransactionManagementError. So does a second such task of one attempt on the same database. If an attempt
    calls the same task again after its commit, the task logs a warning, and returns the first result without working.
    """
    alias = using or DEFAULT_DB_ALIAS
    _once.check_task(work)
    if inspect.iscoroutinefunction(work):
        raise TypeError("a transaction of Django needs a plain function. In a coroutine, run the job through sync_to_async")
    refuse_open_transaction(alias, _USER)  # Usually that is just before the job, so it uses up no attempt.
    step = object()  # The task itself could refer to the lease, and so keep its entry for ever.

    def earlier_result(attempt: Attempt, receipt: Any) -> bytes | None:
        name = attempt.lease.name
        settled = _settled.setdefault(attempt.lease, {})
        if settled.get(alias, step) is not step:  # It would take the receipt of the first step for its own, and skip its work.
            raise transaction.TransactionManagementError(
                f"a run of the job {name!r} has only one receipt in the database {alias!r}, and an earlier step has committed"
                " with it. Give this step a job of its own. You can also put both steps into one with_receipt, but only for"
                " future runs, because this run would skip them. To retry a single step, call with_receipt once, and repeat"
                " the task that it returns"
            )
        if alias in settled:
            log.warning("The job %r has already committed its receipt in this run, so a further call of its task does no work", name)
        settled[alias] = step
        return None if receipt.result is None else bytes(receipt.result)

    def task(attempt: Attempt) -> object:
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
            return earlier_result(attempt, earlier)
        try:
            with transaction.atomic(alias, durable=True):
                value = work(attempt)
                _once.check_finished(value)
                result = _storable(value)
                receipts.create(id=receipt_id, job=name, run_key=attempt.key, result=result)
                attempt.lease.check()
                _settled.setdefault(attempt.lease, {})[alias] = step  # The commit can succeed, and raise all the same.
        except IntegrityError:
            # An attempt that had lost its lock in a pause has committed first.
            if earlier := receipts.filter(id=receipt_id).first():
                return earlier_result(attempt, earlier)
            raise
        return result if isinstance(value, (str, bytes, bytearray)) else value  # The job warns of another value.

    return task


def _storable(value: object) -> bytes | None:
    data = value.encode() if isinstance(value, str) else value
    return bytes(data) if isinstance(data, (bytes, bytearray)) and len(data) <= MAX_RESULT_BYTES else None
