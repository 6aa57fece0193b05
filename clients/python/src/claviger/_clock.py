"""Measures elapsed time, also over a suspension of the machine, and while a test has frozen the clocks."""

from __future__ import annotations

import functools
import sys
import time
from collections.abc import Callable
from typing import NamedTuple


def _unfrozen(name: str) -> float:
    """Reads a clock of the module `time` as it is without freezegun."""
    read = getattr(time, name)
    if getattr(read, "__module__", None) == "freezegun.api":
        read = getattr(sys.modules["freezegun.api"], "real_" + name)
    return float(read())


steady: Callable[[], float]
"""Returns the seconds of a monotonic clock."""
if sys.platform == "linux":
    steady = functools.partial(time.clock_gettime, time.CLOCK_BOOTTIME)
else:
    steady = functools.partial(_unfrozen, "monotonic")


def _wall() -> float:
    hatch = getattr(sys.modules["time_machine"], "escape_hatch", None) if "time_machine" in sys.modules else None
    if hatch is None:
        return _unfrozen("time") if "freezegun.api" in sys.modules else time.time()
    while True:  # Another thread can begin or end a travel at any moment.
        try:
            if hatch.is_travelling():
                return float(hatch.time.time())
        except (ValueError, RuntimeError):
            continue
        now = _unfrozen("time")
        if not hatch.is_travelling():
            return now


class Instant(NamedTuple):
    """A time on the monotonic clock and on the wall clock."""

    steady: float
    wall: float

    @staticmethod
    def now() -> Instant:
        return Instant(steady(), _wall())

    def elapsed(self) -> float:
        """Returns the larger result of the two clocks, because a monotonic clock may stop with its machine (S7)."""
        return max(steady() - self.steady, _wall() - self.wall)
