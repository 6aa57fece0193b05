"""Cancels the coroutine of a job at its time limit (O10). Python cannot interrupt a plain function."""

from __future__ import annotations

import contextlib
import sys
from collections.abc import Iterator

from ._lease import Lease


@contextlib.contextmanager
def at_limit(lease: Lease) -> Iterator[None]:
    """Cancels the current task of asyncio at the limit, and raises LockLostError instead. Elsewhere, it does nothing."""
    try:
        asyncio = sys.modules["asyncio"]
        task = asyncio.current_task()
    except (KeyError, RuntimeError):
        task = None
    if task is None:
        yield
        return
    is_running, is_cancelled = True, False

    def cancel() -> None:
        nonlocal is_cancelled
        if is_running and lease._claim.validity.stop_cause:
            is_cancelled = task.cancel()

    def wake(_: Lease) -> None:
        with contextlib.suppress(RuntimeError):  # The loop is closed.
            task.get_loop().call_soon_threadsafe(cancel)

    lease.on_lost(wake)
    try:
        yield
    except asyncio.CancelledError:
        # A task counts its cancellations. One of the caller must still reach it.
        if is_cancelled and task.cancelling() == 1:
            lease.check()
        raise
    finally:
        is_running = False
        if is_cancelled:
            task.uncancel()
