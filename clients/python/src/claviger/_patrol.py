"""Checks the grants of a client between their own timers, at a cost that does not grow with their number."""

from __future__ import annotations

import collections
from collections.abc import Callable

from . import _native
from ._background import Action, WorkerPool
from ._clock import Instant

_INTERVAL = 0.5
_CHECKS_PER_ROUND = 100
_JUMP = 0.05


class Patrol:
    """Runs the checks in turns, and all at once if a clock has jumped. Only for workers.

    Timers can stand still while a machine is suspended, and a test can advance its clock.
    """

    def __init__(self, workers: WorkerPool, clock_offset: Callable[[], float]) -> None:
        self._workers, self._clock_offset = workers, clock_offset
        self._mutex = _native.mutex()
        self._checks: collections.OrderedDict[Action, None] = collections.OrderedDict()
        self._is_running = False
        self._skew = 0.0

    def add(self, check: Action) -> None:
        with self._mutex:
            self._checks.setdefault(check)
            if not self._is_running:
                self._is_running = True
                self._workers.after(_INTERVAL, self._round)

    def discard(self, check: Action) -> None:
        with self._mutex:
            self._checks.pop(check, None)

    def _round(self) -> None:
        """Each check that is still needed adds itself again."""
        now = Instant.now()
        skew = now.wall - now.steady + self._clock_offset()
        with self._mutex:
            count = len(self._checks)
            if abs(skew - self._skew) < _JUMP:
                count = min(count, _CHECKS_PER_ROUND)
            else:
                self._skew = skew
            for _ in range(count):
                self._workers.submit(self._checks.popitem(last=False)[0])
            self._is_running = bool(self._checks)
            if self._is_running:
                self._workers.after(_INTERVAL, self._round)
