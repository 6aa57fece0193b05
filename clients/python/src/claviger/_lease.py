"""The handle of a held lock."""

from __future__ import annotations

import inspect
from collections.abc import Callable
from types import TracebackType

from ._errors import LockLostError
from ._loss import LossEvent
from ._process import RELEASE_TIMEOUT
from ._request import Grant, Request


class Lease:
    """A held lock. Threads of the client renew it until it is released or lost. Thread-safe.

    As a context manager, it releases the lock at the end of the block. If the lock was lost, that raises LockLostError,
    unless the block has raised an exception itself.

    In a forked child, the lease counts as lost, and releasing it does nothing.
    """

    def __init__(self, request: Request, grant: Grant) -> None:
        self._request = request
        self._grant = grant
        self._released = False

    @property
    def name(self) -> str:
        return self._request.name

    @property
    def token(self) -> int:
        """The fencing token. It is greater than that of every earlier grant of the name."""
        return self._grant.token

    @property
    def remaining(self) -> float:
        """The seconds for which the lock is certainly held, even without a renewal. 0 after a loss or a release."""
        return self._grant.validity.remaining()

    @property
    def valid(self) -> bool:
        """Whether the lock is held."""
        return self.remaining > 0

    @property
    def lost(self) -> LossEvent:
        """The loss as an event: `if lease.lost`, `lease.lost.wait(5)` or `await lease.lost`."""
        return LossEvent(self._grant.validity)

    def check(self) -> None:
        """Raises LockLostError unless the lock is held."""
        if not self.valid:
            raise self._error(self._grant.validity.loss() or "it was released")

    def on_lost(self, callback: Callable[[Lease], object]) -> None:
        """Calls `callback(lease)` once if the lock is lost: in a thread of the client, or now if it is lost."""
        check_callback(callback)
        self._grant.validity.on_loss(lambda: callback(self))

    def release(self) -> None:
        """Releases the lock. A second call does nothing.

        It blocks for at most 5 s. Without an answer by then, the client goes on in the background, and the lock ends
        with its ttl at the latest. Raises LockLostError if the lock was lost before.
        """
        if not self._released:
            self.__exit__(None, None, None)

    async def release_async(self) -> None:
        """Like `release`, for a coroutine. Cancelling it does not stop the release."""
        if not self._released:
            await self.__aexit__(None, None, None)

    def __enter__(self) -> Lease:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, failure: BaseException | None, _: TracebackType | None
    ) -> None:
        if not self._grant.validity.inherited:
            self._request.end().wait(RELEASE_TIMEOUT)
            self._report(failure)

    async def __aenter__(self) -> Lease:
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, failure: BaseException | None, _: TracebackType | None
    ) -> None:
        if not self._grant.validity.inherited:
            ending = self._request.end()
            if kind is not GeneratorExit:
                await ending.wait_async(RELEASE_TIMEOUT)
            self._report(failure)

    def _report(self, failure: BaseException | None) -> None:
        self._released = True
        cause = self._grant.validity.loss()
        if cause is not None and failure is None:
            raise self._error(cause)

    def _error(self, cause: str) -> LockLostError:
        return LockLostError(f"lost the lock {self.name!r} with the token {self.token}: {cause}")

    def __reduce__(self) -> str:
        raise TypeError("a Lease belongs to its process, and cannot be copied or pickled. Pass lease.token instead")

    def __repr__(self) -> str:
        state = "held" if self.valid else "lost" if self.lost else "released"
        return f"<Lease {self.name!r}, token {self.token}, {state}>"


def check_callback(callback: object) -> None:
    if not callable(callback):
        raise TypeError(f"on_lost must be a function, not {type(callback).__name__}")
    if inspect.iscoroutinefunction(callback):
        raise TypeError(
            "on_lost runs in a thread, so it cannot be a coroutine function. Use 'await lease.lost' instead"
        )
