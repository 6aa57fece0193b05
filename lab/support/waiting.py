"""Waits for a condition."""

import socket
import time
from collections.abc import Callable

# Only a step that hangs needs this long.
PATIENCE_SECONDS = 180


class Failure(Exception):
    """A check has failed, or cannot go on."""


def wait_until[T](
    holds: Callable[[], T | None], what: str, seen: Callable[[], object] = str, *, timeout: float = PATIENCE_SECONDS, pause: float = 0.2
) -> T:
    """Returns the first true result of a condition. After the timeout, it fails with what was seen instead."""
    end = time.monotonic() + timeout
    while not (result := holds()):
        if time.monotonic() > end:
            raise Failure(f"waited {timeout} s in vain: {what}\n{seen()}".strip())
        time.sleep(pause)
    return result


def listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0
