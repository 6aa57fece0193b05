"""Threads and mutexes of the operating system, also after gevent or eventlet has replaced those of Python."""

from __future__ import annotations

import _thread
import sys
from collections.abc import Callable
from typing import Any


def _original(name: str) -> Any:
    if "gevent.monkey" in sys.modules and sys.modules["gevent.monkey"].is_module_patched("_thread"):
        return sys.modules["gevent.monkey"].get_original("_thread", name)
    if "eventlet.patcher" in sys.modules:
        return getattr(sys.modules["eventlet.patcher"].original("_thread"), name)
    return getattr(_thread, name)


start_thread: Callable[[Callable[[], object], tuple[()]], int] = _original("start_new_thread")
thread_id: Callable[[], int] = _original("get_ident")
mutex: Callable[[], _thread.LockType] = _original("allocate_lock")


def sleep(seconds: float) -> None:
    """Blocks this thread, with all its greenlets."""
    taken = mutex()
    taken.acquire()
    taken.acquire(timeout=max(0, seconds))


def green_library() -> str | None:
    """Returns the library that has turned the application's threads into greenlets, or None."""
    gevent, eventlet = sys.modules.get("gevent.monkey"), sys.modules.get("eventlet.patcher")
    if gevent is not None and (gevent.is_module_patched("threading") or gevent.is_module_patched("socket")):
        return "gevent"
    if eventlet is not None and (eventlet.is_monkey_patched("thread") or eventlet.is_monkey_patched("socket")):
        return "eventlet"
    return None
