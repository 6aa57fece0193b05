"""The threads and the processes of `multiprocessing` that a management command leaves running when it returns."""

from __future__ import annotations

import contextlib
import multiprocessing
import multiprocessing.util
import threading
import time
from typing import Any, cast

from .._task_endings import POLL_INTERVAL


def running() -> set[object]:
    """Returns those for which Python waits at its exit. `is_alive()` can be wrong after an interrupted `join()`."""
    workers: list[Any] = [*threading.enumerate(), *multiprocessing.active_children()]
    return {each for each in workers if not each.daemon}


def wait_as_at_exit(earlier: set[object]) -> None:
    """Blocks until all workers but the earlier ones have ended. Only the end of the process may follow.

    An idle executor, or a thread that waits for the main one, ends only when Python exits. No public function announces
    that, so this calls the two with which a child of `multiprocessing` ends.
    """
    if running() <= earlier:
        return
    internals = cast("Any", threading)
    try:
        internals._shutdown()
    finally:
        internals._SHUTTING_DOWN = False  # Otherwise the client would not wait out an outage to record the success.
    end_processes()
    while not running() <= earlier:
        time.sleep(POLL_INTERVAL)


def end_processes() -> None:
    """Closes the pools, ends the daemons and waits for the others. A pool would replace a worker that something else has ended."""
    cast("Any", multiprocessing.util)._exit_function()


def kill_processes() -> None:
    for child in multiprocessing.active_children():
        with contextlib.suppress(OSError):
            child.kill()
