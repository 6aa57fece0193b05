"""Lets the release of a coroutine's lock pass the thread of `sync_to_async`.

A call that was cancelled goes on in that thread. And under `async_to_sync`, the thread may be in a transaction.

The release must not queue behind a call that waits for a lock, because that call may wait for the coroutine. But such a
thread does nothing else meanwhile, so what it has noted before its wait stays true.
"""

from __future__ import annotations

import asyncio
import functools
import sys
import weakref

from . import _django_internals, _holds, _transactions
from ._claim import Claim

_CANCELLATIONS = (asyncio.CancelledError, asyncio.TimeoutError, TimeoutError)
_CHECK_INTERVAL = 0.02

_tasks: set[asyncio.Task[None]] = set()  # The event loop would not keep them alive.
_last_requests: weakref.WeakValueDictionary[int, Claim] = weakref.WeakValueDictionary()


def note_request(claim: Claim) -> None:
    """Notes a request that will block its thread."""
    if "asgiref.sync" in sys.modules and not claim.is_nested:
        claim.is_in_atomic_block = bool(_django_internals.atomic_connections())
        claim.waiting_task = id(_django_internals.waiting_task())
        _last_requests[claim.thread] = claim


def release(claim: Claim, failure: BaseException | None) -> asyncio.Event | None:
    """Like `_transactions.release`, for a coroutine. Returns an event if the coroutine must wait before it goes on."""
    try:
        sync, loop = sys.modules.get("asgiref.sync"), asyncio._get_running_loop()
        if sync is None or loop is None or claim.has_left or claim.workers.inherited or isinstance(failure, GeneratorExit):
            return None
        may_be_atomic = claim.protected is not None and _django_internals.waiting_thread() is not None
        is_cancelled = isinstance(failure, _CANCELLATIONS)
        return _Handover(claim, loop, is_cancelled=is_cancelled).may_go_on if may_be_atomic or is_cancelled else None
    finally:
        _transactions.release(claim)


class _Handover:
    """Keeps a lock until the thread has finished its earlier calls, and has given its transactions a hold."""

    def __init__(self, claim: Claim, loop: asyncio.AbstractEventLoop, *, is_cancelled: bool) -> None:
        self.may_go_on = asyncio.Event()
        self._claim, self._loop, self._is_cancelled = claim, loop, is_cancelled
        self._hold = _holds.Hold(claim, _holds.Keeper(user=claim.context))
        self._is_shared = False
        self._timer = loop.call_later(_CHECK_INTERVAL, self._check)
        self._task = loop.create_task(self._pass())
        _tasks.add(self._task)
        self._task.add_done_callback(self._end)

    async def _pass(self) -> None:
        grant = self._claim.protected
        while True:
            try:
                await _transactions.in_query_thread(bool if grant is None else functools.partial(_transactions.keep_for_django, grant))
                return
            except asyncio.CancelledError:
                # The coroutine has gone on, and may have ended its event loop. The lock must outlast that.
                if not self.may_go_on.is_set() or not self._hold.drop.alive:
                    raise

    def _end(self, _: object = None) -> None:
        _tasks.discard(self._task)
        self._timer.cancel()
        self._hold.drop()
        self.may_go_on.set()

    def _check(self) -> None:
        self._timer = self._loop.call_later(_CHECK_INTERVAL, self._check)
        waiter = _last_requests.get(_django_internals.thread_of_sync_to_async() or 0)
        if waiter is None or waiter.decided.is_done:
            return
        claim, grant = self._claim, self._claim.protected
        is_rival = waiter.name == claim.name and waiter.context.has_locks_of(claim.context)
        if self._is_cancelled and (not is_rival or waiter.waiting_task == claim.owner):
            pass  # The waiter may be the cancelled call, which relies on the lock.
        elif grant is not None and waiter.is_in_atomic_block:
            self._share(grant, waiter.thread)
            if is_rival:
                waiter.submit(waiter.ask_again)
        else:
            self._hold.drop()
            self._task.cancel()
        self.may_go_on.set()

    def _share(self, grant: Claim, thread: int) -> None:
        """The transaction will keep the lock, so it can take it again already."""
        if not self._is_shared:
            self._is_shared, earlier = True, self._hold
            self._hold = _holds.Hold(grant, _holds.Keeper(is_callers=functools.partial(_transactions.queries_in, thread)))
            earlier.drop()
