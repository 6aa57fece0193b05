"""Closes a client after its running work.

Work is a block, a decorated call, a job, or a lease of `acquire()` that somebody can still release. It is unknown which
other threads and tasks belong to it. So while work from before the shutdown runs, every caller may take locks and use
records. A job begins only within running work.
"""

from __future__ import annotations

import asyncio
import contextvars
import functools
import inspect
import signal
import sys
import traceback
from collections.abc import Iterable
from types import FrameType
from typing import TYPE_CHECKING

from . import _native
from ._background import Timer
from ._clock import steady
from ._future import Future, caller

if TYPE_CHECKING:
    from ._claim import Claim
    from ._process import Operation, ProcessContext

CLOSE_TIMEOUT = 5.0
CAUSE = "its client was closed"

enclosing_job: contextvars.ContextVar[int] = contextvars.ContextVar("claviger.enclosing_job", default=0)
"""The owner of the job within which the code runs. The tasks that a job starts inherit it."""

_REVIEW_INTERVAL = 0.05


class Shutdown:
    """Shuts down one `ProcessContext`. `join` and `admits` are for any thread, and take no mutex."""

    def __init__(self, context: ProcessContext, timeout: float) -> None:
        self.done: Future[None] = Future(context.workers)
        """Is set when the client is closed, or when work has outlasted the timeout."""
        self._context = context
        self._timeout, self._deadline = timeout, steady() + timeout
        self._given_up: set[Claim] = set()
        self._earlier_work = self._running()
        self._stopped: set[Claim] = set()
        self._aborted: set[Operation] = set()
        self._mutex = _native.mutex()
        self._timer: Timer | None = None
        self._has_ended = False

    def join(self, *, blocks_thread: bool) -> bool:
        """Adds a caller of `close`. Returns False if it must not wait, because that would hold up running work."""
        me, thread = id(caller()), _native.thread_id()
        stops_others = blocks_thread and _native.green_library() is None
        behind = [each for each in self._running() if each.owner == me or (stops_others and each.thread == thread)]
        if behind and not _is_in_signal_handler():
            # The caller is done with its own leases. Only those of other tasks in its event loop are still in use.
            has_loop = asyncio._get_running_loop() is not None
            self._given_up.update(each for each in behind if not each.in_block and (each.owner == me or not has_loop))
        self._context.workers.submit(self._review)
        return self._given_up.issuperset(behind)

    def admits(self, claim: Claim | None = None) -> bool:
        """Returns whether a request may still be granted, or whether the caller may still make a call."""
        if claim is None:
            return self._is_open() or not self._owners().isdisjoint((id(caller()), enclosing_job.get()))
        return _is_admitted(claim, self._is_open(), self._owners())

    def _is_open(self) -> bool:
        return any(map(self._is_running, self._earlier_work))

    def _owners(self) -> set[int]:
        return {each.owner for each in self._running()}

    def _running(self) -> list[Claim]:
        return list(filter(self._is_running, _claims(self._context.operations.copy())))

    def _is_running(self, claim: Claim) -> bool:
        is_held = claim.decided.has_succeeded and not claim.is_ending and claim.validity.held() > 0
        return is_held and claim not in self._given_up and claim.is_reachable() and not claim.is_left_to_expire

    def _is_in_use(self, claim: Claim) -> bool:
        """A grant that only waits for a commit has no work that could stop."""
        return not claim.has_left or any(each.user is self._context for each in claim.keepers.copy())

    def _review(self) -> None:
        with self._mutex:
            if self._timer is not None:
                self._timer.cancel()
            if self._has_ended:
                return
            operations, is_open, owners = self._context.operations.copy(), self._is_open(), self._owners()
            for operation in operations:
                if operation.root is None:
                    operation.abort(CAUSE)
            waiting = [each for each in _claims(operations) if not each.decided.is_done]
            for claim in waiting:
                if not _is_admitted(claim, is_open, owners):
                    claim.refuse()
            running = self._running()
            if not running and all(each.decided.is_done and not self._is_running(each) for each in waiting):
                self._has_ended = True
                self._context.close(CAUSE).then(self.done.set)
                return
            if steady() >= self._deadline:
                self._expire(operations, running)
            self._timer = self._context.workers.after(_REVIEW_INTERVAL, self._review)

    def _expire(self, operations: Iterable[Operation], running: list[Claim]) -> None:
        """Signals the work to stop.

        A lease outside of all blocks may never be released, so it ends as soon as its thread or task has ended.
        """
        owners = {each.owner for each in running if each.in_block}
        leases = {each for each in running if each.owner not in owners}
        work = [each for each in running if each.in_block or (each in leases and each.has_running_owner())]
        for claim in set(filter(self._is_in_use, work)) - self._stopped:
            self._stopped.add(claim)
            self._context.workers.warn(
                "the work under the lock %r still runs %g s after close(), and is asked to stop. The lock stays taken"
                " until it %s. To give it more time, pass timeout= to close()%s",
                claim.name,
                self._timeout,
                "has ended" if claim.in_block else "is released",
                "" if claim.in_block else ". If the lease's thread or task is idle, release it before close()",
            )
            claim.validity.interrupt(f"{CAUSE}, and the work has outlasted the timeout of close()")
        unused = self._given_up.union(leases.difference(work))
        for operation in {each for each in operations if each.root in unused} - self._aborted:
            self._aborted.add(operation)
            self._context.workers.submit(functools.partial(operation.abort, CAUSE))
        if all(each.ended.is_done for each in self._aborted):
            self.done.set()


def _claims(operations: Iterable[Operation]) -> set[Claim]:
    return {claim for operation in operations if (claim := operation.root) is not None}


def _is_admitted(claim: Claim, is_open: bool, owners: set[int]) -> bool:
    return claim.owner in owners or claim.enclosing_job in owners or (is_open and claim.epilogue is None)


def _is_in_signal_handler() -> bool:
    """A handler runs in the middle of the main thread's work."""
    return has_signal_handler(frame for frame, _ in traceback.walk_stack(sys._getframe()))


def has_signal_handler(frames: Iterable[FrameType]) -> bool:
    handlers = [signal.getsignal(number) for number in signal.valid_signals()]
    codes = {getattr(getattr(each, "func", each), "__code__", None) for each in handlers}
    return any(frame.f_code in codes or _has_got_its_caller(frame) for frame in frames)


def _has_got_its_caller(frame: FrameType) -> bool:
    """A handler gets the frame that it interrupts. That also shows one that is an object, or has uninstalled itself."""
    names, rest, _, values = inspect.getargvalues(frame)
    more = values.get(rest or "")
    arguments = [*map(values.get, names), *(more if type(more) is tuple else ())]
    return frame.f_back is not None and any(each is frame.f_back for each in arguments)
