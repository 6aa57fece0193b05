"""The programs that a management command has started, which must not go on after its interrupt. It needs Linux's proc(5)."""

from __future__ import annotations

import contextlib
import os
import re
import signal
import sys
import time
import uuid
from pathlib import Path

from .. import _native
from .._task_endings import POLL_INTERVAL

_STATE, _PARENT, _START = 0, 1, 19
# They serve `multiprocessing` until this process ends, and then clean up after it.
_HELPERS = rb"\.(resource_tracker|forkserver) import "
_TIME_TO_DIE = 1.0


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
        self._mark = f"_CLAVIGER_RUN_{uuid.uuid4().hex}"
        self._known: list[tuple[str, str]] = []  # The id and the start of each.

    def mark(self) -> None:
        """Lets later programs inherit a variable, which shows them even after their parent has ended."""
        os.environ[self._mark] = "1"

    def find(self) -> list[int]:
        """Returns those that run.

        Call it before an interrupt too. `subprocess.run` then kills only its own child, whose orphans may lack the mark.
        """
        own = str(os.getpid())
        table = {each.name: status(each) for each in Path("/proc").glob("[0-9]*")}
        table = {pid: its for pid, its in table.items() if its and its[_STATE] != "Z" and int(its[_START]) >= self._since and pid != own}
        found = [own, *(pid for pid, its in table.items() if (pid, its[_START]) in self._known or self._mark.encode() in _read(pid, "environ"))]
        for parent in found:  # The list grows meanwhile.
            found += [pid for pid, its in table.items() if its[_PARENT] == parent and pid not in found]
        self._known = [(pid, table[pid][_START]) for pid in found[1:]]
        return [int(pid) for pid in found[1:] if not (table[pid][_PARENT] == own and re.search(_HELPERS, _read(pid, "cmdline")))]

    def stop(self, deadline: float) -> None:
        """Sends SIGTERM, and SIGKILL at a time of `time.monotonic`. Blocks until all have ended, or have outlasted that too."""
        self._send("SIGTERM")
        self._wait(deadline)
        deadline = time.monotonic() + _TIME_TO_DIE
        while self.find() and time.monotonic() < deadline:
            self.kill()  # A script may have started a program between the last search and its freezing.
            _native.sleep(POLL_INTERVAL)

    def kill(self) -> None:
        self._send("SIGKILL")

    def _send(self, name: str) -> None:
        """Freezes all first, so that no script begins its next step, and no stage of a pipeline sees the end of its input."""
        processes = self.find()
        for each in "SIGSTOP", name, "SIGCONT":
            for pid in processes:
                with contextlib.suppress(OSError):
                    os.kill(pid, signal.Signals[each])

    def _wait(self, deadline: float) -> None:
        while self.find() and time.monotonic() < deadline:
            _native.sleep(POLL_INTERVAL)


def _read(pid: str, name: str) -> bytes:
    try:
        return Path("/proc", pid, name).read_bytes()
    except OSError:
        return b""
