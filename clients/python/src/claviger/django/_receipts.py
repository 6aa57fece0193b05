"""Commits the work of a job together with a receipt, in the format that Java shares."""

from __future__ import annotations

import contextlib
import functools
import hashlib
import inspect
from collections.abc import Callable, Collection, Iterator
from typing import Any

from django.db import DEFAULT_DB_ALIAS, IntegrityError, InterfaceError, OperationalError, connections, transaction

from .. import _arguments, _holds, _once, _statements, _task_endings
from .._once import MAX_RESULT_BYTES, Attempt, Outcome, TaskWithReceipt
from ._transactions import refuse_manual_commits


def with_receipt(
    work: Callable[[Attempt], object], using: str | None = None, *, unprotected: Collection[str] = ()
) -> Callable[[Attempt], object]:
    """Returns a task for `Once.run` whose work on the database `using` commits at most once for the job's key.

    It runs `work(attempt)` in a transaction that also inserts a `Receipt`. If a host dies between that commit and the
    record of the success, the next call finds the receipt, even after the last attempt, and returns its result instead
    of working again. A result is a str or bytes of up to 64 KiB. A longer one raises ValueError before the commit.

    If the job's lock is lost before the commit, the work is rolled back. A run has one receipt, so only `run` may call
    the task. Any other call raises TypeError.

    unprotected: the aliases of other databases to which the work may write, as for a log. Those writes can be repeated.
        A write to any other database raises TransactionManagementError.
    """
    _once.check_task(work)
    if inspect.iscoroutinefunction(work):
        raise TypeError("a transaction of Django needs a plain function. In a coroutine, run the job through sync_to_async")
    if isinstance(unprotected, str):
        raise TypeError(f"unprotected must be a list of aliases, such as [{unprotected!r}]")
    return _DjangoTask(work, using or DEFAULT_DB_ALIAS, unprotected)


class _DjangoTask(TaskWithReceipt):
    def __init__(self, work: Callable[[Attempt], object], alias: str, unprotected: Collection[str]) -> None:
        self._work, self._alias, self._unprotected = work, alias, unprotected

    def check(self) -> None:
        refuse_manual_commits(self._alias, "a job with a receipt")

    def find_receipt(self, name: str, key: str) -> Outcome | None:
        query = self._receipts().filter(id=_receipt_id(name, key))
        try:
            receipt = query.first()
        except (InterfaceError, OperationalError):
            # A stand-by can wait for hours, and the restart that has stopped the holder has broken its connection too.
            connections[self._alias].close()
            receipt = query.first()
        return None if receipt is None else Outcome(False, key, None if receipt.result is None else bytes(receipt.result))

    def perform(self, attempt: Attempt) -> object:
        name, key, leaving = attempt.lease.name, attempt.key, None
        if (earlier := self.find_receipt(name, key)) is not None:
            return earlier.result
        try:
            with transaction.atomic(self._alias, durable=True), self._refusing_other_writes():
                try:
                    value = _task_endings.settled(self._work(attempt))
                except SystemExit as failure:
                    if not _task_endings.is_chosen_exit(failure, attempt.lease._claim):
                        raise
                    value, leaving = None, failure
                _task_endings.wait_for(value)
                self._receipts().create(id=_receipt_id(name, key), job=name, run_key=key, result=_stored(value))
                attempt.lease.check()
                _holds.check_kept()
        except IntegrityError:
            # An attempt that had lost its lock in a pause has committed first.
            if (earlier := self.find_receipt(name, key)) is not None:
                return earlier.result
            raise
        if leaving is not None:
            raise leaving
        return value

    def _receipts(self) -> Any:
        from .models import Receipt  # The package is imported before the apps are ready.

        return Receipt.objects.using(self._alias)

    @contextlib.contextmanager
    def _refusing_other_writes(self) -> Iterator[None]:
        """A router can send the work to a database whose writes would commit at once, and again in the next attempt."""
        with contextlib.ExitStack() as wrappers:
            for alias in set(connections) - {self._alias, *self._unprotected}:
                wrappers.enter_context(connections[alias].execute_wrapper(functools.partial(self._refuse_write, alias)))
            yield

    def _refuse_write(self, alias: str, execute: Callable[..., object], statement: object, *rest: object) -> object:
        if _statements.is_write(statement):
            raise transaction.TransactionManagementError(
                f"the work writes to the database {alias!r}, but its receipt is in {self._alias!r}, so the write could be"
                f" repeated. Pass using={alias!r} to with_receipt, or unprotected=[{alias!r}] if a repetition does no harm"
            )
        return execute(statement, *rest)


def _receipt_id(name: str, key: str) -> str:
    return hashlib.sha256(f"{len(name.encode())}:{name}{key}".encode()).hexdigest()


def _stored(value: object) -> bytes | None:
    result = _task_endings.result_of(value)
    if not isinstance(result, _task_endings.KEPT):
        return None
    return _arguments.data("the work is rolled back, because its result", result, MAX_RESULT_BYTES)
