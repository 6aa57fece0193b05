"""A lock, a semaphore, or one side of a reader-writer lock."""

from __future__ import annotations

import asyncio
import threading
from collections.abc import Callable
from types import TracebackType
from typing import TYPE_CHECKING, NoReturn

from . import _background
from ._errors import ClavigerError, LockBusyError, LockLostError
from ._lease import Lease
from ._process import RELEASE_TIMEOUT, Shares
from ._request import Grant, Request, Terms


class Lock:
    """The description of a lock, from `Client.lock`. It holds nothing until it is entered or acquired.

    `with lock as lease` and `async with lock as lease` hold the lock for the block. Each use is a request of its own,
    so threads and tasks can share a Lock, and it is not reentrant.
    """

    def __init__(self, shares: Shares, terms: Terms, timeout: float, on_lost: Callable[[Lease], object] | None) -> None:
        self._shares = shares
        self._terms = terms
        self._timeout = timeout
        self._on_lost = on_lost
        self._blocks: list[tuple[object, Lease]] = []

    @property
    def name(self) -> str:
        return self._terms.name

    def acquire(self) -> Lease:
        """Blocks until the lock is held. KeyboardInterrupt, like any exception, withdraws the request.

        Raises LockBusyError after the lock's timeout, UnavailableError or RejectedError.
        """
        return self._acquire(self._timeout)

    def try_acquire(self) -> Lease | None:
        """Returns None if the lock is taken, without waiting."""
        try:
            return self._acquire(0)
        except LockBusyError:
            return None

    async def acquire_async(self) -> Lease:
        """Like `acquire`, for a coroutine. Cancelling it withdraws the request."""
        return await self._acquire_async(self._timeout)

    async def try_acquire_async(self) -> Lease | None:
        """Like `try_acquire`, for a coroutine."""
        try:
            return await self._acquire_async(0)
        except LockBusyError:
            return None

    def _acquire(self, timeout: float) -> Lease:
        request = self._shares.current().new_request(self._terms)
        try:
            return self._lease(request, _background.start("acquire", lambda: request.acquire(timeout)).result())
        except ClavigerError:
            raise
        except BaseException:
            request.end(unused=True).wait(RELEASE_TIMEOUT)
            raise

    async def _acquire_async(self, timeout: float) -> Lease:
        request = self._shares.current().new_request(self._terms)
        try:
            return self._lease(
                request, await _background.start("acquire", lambda: request.acquire(timeout)).result_async()
            )
        except ClavigerError:
            raise
        except BaseException as failure:
            ending = request.end(unused=True)
            if not isinstance(failure, GeneratorExit):
                await ending.wait_async(RELEASE_TIMEOUT)
            raise

    def _lease(self, request: Request, grant: Grant) -> Lease:
        lease = Lease(request, grant)
        # The caller may have been paused since the grant, or its event loop blocked.
        try:
            lease.check()
        except LockLostError:
            request.end(unused=True)
            raise
        if self._on_lost is not None:
            lease.on_lost(self._on_lost)
        return lease

    def __enter__(self) -> Lease:
        return self._open(self.acquire())

    def __exit__(
        self, kind: type[BaseException] | None, failure: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._close().__exit__(kind, failure, trace)

    async def __aenter__(self) -> Lease:
        return self._open(await self.acquire_async())

    async def __aexit__(
        self, kind: type[BaseException] | None, failure: BaseException | None, trace: TracebackType | None
    ) -> None:
        await self._close().__aexit__(kind, failure, trace)

    def _open(self, lease: Lease) -> Lease:
        self._blocks.append((_caller(), lease))
        return lease

    def _close(self) -> Lease:
        """Returns the lease of the caller's innermost block."""
        caller, blocks = _caller(), self._blocks.copy()
        own = [block for block in blocks if block[0] is caller]
        # Frameworks may end a block in another thread or task than the one that began it.
        if not own and len(blocks) != 1:
            raise RuntimeError(
                f"cannot tell which block of the lock {self.name!r} ends, because another thread or task has begun it."
                " Call client.lock() for each block"
            )
        block = (own or blocks)[-1]
        self._blocks.remove(block)
        return block[1]

    def __bool__(self) -> NoReturn:
        # In other libraries, `if client.lock(name):` takes the lock. Here the job would run without it.
        raise TypeError(
            f"the lock {self.name!r} is not acquired by client.lock(), and is neither true nor false."
            " Use 'with client.lock(name):' or 'if lease := client.lock(name).try_acquire():'"
        )

    if not TYPE_CHECKING:  # Type checkers would accept every attribute.

        def __getattr__(self, attribute: str) -> NoReturn:
            raise AttributeError(
                f"a Lock has no attribute {attribute!r}. It only describes the lock: 'lease = lock.acquire()' or"
                " 'with lock as lease' takes it, and the lease has token, lost and release()"
            )

    def __repr__(self) -> str:
        return f"<Lock {self.name!r}>"


def _caller() -> object:
    try:
        return asyncio.current_task() or threading.current_thread()
    except RuntimeError:
        return threading.current_thread()
