"""The programs that a management command has started, which must not go on after its interrupt. It needs Linux's proc(5)."""

from __future__ import annotations

import contextlib
import os
import re
import signal
import sys
import time
from pathlib import Path

from .. import _native
from .._task_endings import POLL_INTERVAL

_STATE, _PARENT, _START = 0, 1, 19
# They serve `multiprocessing` until this process ends, and then clean up after it.
_HELPERS = rb"\.(resource_tracker|forkserver) import "


def status(folder: Path) -> list[str]:
    """Returns the fields that follow the name of a process: its state, its parent, and so on."""
    try:
        return (folder / "stat").read_bytes().rpartition(b")")[2].decode().split()
    except OSError:
        return []


class Descendants:
    """Those that start from now on. An earlier child belongs to the caller, such as the logger of `2> >(logger)`."""

    def __init__(self) -> None:
        self._since = int(time.clock_gettime(time.CLOCK_BOOTTIME) * os.sysconf("SC_CLK_TCK")) if sys.platform == "linux" else 0
        self._known: list[tuple[str, str]] = []  # The id and the start of each.

    def find(self) -> list[int]:
        """Returns those that run, each before its children.

        Call it before an interrupt too. `subprocess.run` then kills only its own child, and nothing leads to the orphans.
        """
        table = {each.name: fields for each in Path("/proc").glob("[0-9]*") if (fields := status(each)) and fields[_STATE] != "Z"}
        own = str(os.getpid())
        found = [own, *(pid for pid, start in self._known if pid in table and table[pid][_START] == start)]
        for parent in found:  # The list grows meanwhile.
            found += [pid for pid, its in table.items() if its[_PARENT] == parent and int(its[_START]) >= self._since and pid not in found]
        self._known = [(pid, table[pid][_START]) for pid in found[1:]]
        return [int(pid) for pid in found[1:] if not _is_helper(pid)]

    def terminate(self) -> None:
        """Blocks until all have ended."""
        for pid in self.find():
            with contextlib.suppress(OSError):
                os.kill(pid, signal.SIGTERM)
        while self.find():
            _native.sleep(POLL_INTERVAL)

    def kill(self) -> None:
        for pid in self.find():
            with contextlib.suppress(OSError):
                os.kill(pid, signal.SIGKILL)


def _is_helper(pid: str) -> bool:
    try:
        return re.search(_HELPERS, Path("/proc", pid, "cmdline").read_bytes()) is not None
    except OSError:
        return False
