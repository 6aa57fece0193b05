"""Measures elapsed time, also over a suspension of the machine."""

from __future__ import annotations

import sys
import time
from typing import NamedTuple


def _steady() -> float:
    if sys.platform == "linux":
        return time.clock_gettime(time.CLOCK_BOOTTIME)
    else:
        return time.monotonic()


class Instant(NamedTuple):
    """A time on the monotonic clock and on the wall clock."""

    steady: float
    wall: float

    @staticmethod
    def now() -> Instant:
        return Instant(_steady(), time.time())

    def elapsed(self) -> float:
        """Returns the larger result of the two clocks, because a monotonic clock may stop with its machine (S7)."""
        return max(_steady() - self.steady, time.time() - self.wall)
