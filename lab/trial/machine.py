"""Keeps a busy machine out of the verdict.

A probe measures how much time the machine withholds from a process that wants the CPU and the disk. All limits count only
the remaining, fair time. On an idle machine, that is the real time.
"""

from __future__ import annotations

import bisect
import math
import os
import sys
import time

from record import Delay

SLEEP_SECONDS = 0.25
CPU_SECONDS = 0.012
HARMLESS_SLOWDOWN = 1.25
HARMLESS_WAIT_SECONDS = 0.05

# With a smaller share of such a period, a client can miss a timeout. After such a stall, a cluster can lose its leader.
STARVED_SECONDS = 3
STARVED_SHARE = 0.25
STALL_SECONDS = 0.7


class Clock:
    """Measures fair time. `delays` are in the order of their times, and may still grow."""

    def __init__(self, delays: list[Delay]) -> None:
        self._delays = delays

    def between(self, begin: float, end: float) -> float:
        lost = 0.0
        for index in reversed(range(bisect.bisect(self._delays, Delay(end, end, 0)))):
            delay = self._delays[index]
            if delay.end <= begin:
                break
            lost += delay.lost * max(0, min(end, delay.end) - max(begin, delay.begin)) / (delay.end - delay.begin)
        return end - begin - lost

    def after(self, begin: float, seconds: float) -> float:
        """Returns the time at which so many fair seconds have passed."""
        end = begin + seconds
        while math.isfinite(end) and (missing := seconds - self.between(begin, end)) > 0.001:
            end += max(missing, 0.01)
        return end

    def starved(self) -> list[tuple[float, float]]:
        """Returns the periods in which the machine alone can cause what a fault causes."""
        periods: list[tuple[float, float]] = []
        for delay in self._delays:
            begin = min(delay.begin, delay.end - STARVED_SECONDS)
            if delay.lost > STALL_SECONDS or self.between(begin, delay.end) < STARVED_SHARE * (delay.end - begin):
                periods.append((periods.pop()[0] if periods and periods[-1][1] >= begin else begin, delay.end))
        return periods


def probe(disk: str) -> None:
    """Prints the fields of each `Delay`. It runs in a process, because a thread would also measure Python's global lock."""
    file = os.open(disk, os.O_WRONLY | os.O_CREAT)
    parent = os.getppid()
    end = time.time()
    while os.getppid() == parent:
        begin = end
        time.sleep(SLEEP_SECONDS)
        os.pwrite(file, b"x", 0)
        os.fsync(file)
        awake, used = time.time(), time.process_time()
        while time.process_time() - used < CPU_SECONDS:
            pass
        end = time.time()
        share = min(1, HARMLESS_SLOWDOWN * (time.process_time() - used) / (end - awake))
        fair = share * min(end - begin, SLEEP_SECONDS + HARMLESS_WAIT_SECONDS + end - awake)
        if fair < end - begin:
            print(begin, end, end - begin - fair, flush=True)


if __name__ == "__main__":
    probe(sys.argv[1])
