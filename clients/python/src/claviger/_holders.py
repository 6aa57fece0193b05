"""Remembers which thread, task or generator has acquired which lease, for `Lock.release`."""

from __future__ import annotations

import asyncio
import inspect
import weakref
from types import CodeType, FrameType
from typing import NamedTuple

from ._claim import Claim
from ._future import caller
from ._lease import Lease

_GENERATOR = inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR


class _HeldLease(NamedTuple):
    claim: Claim
    lease: weakref.ref[Lease]
    function: tuple[int, CodeType]


class Holders:
    """The leases of a lock that were acquired without a block. Each caller changes only its own entries.

    Generators share a thread, and FastAPI resumes one in any thread of its pool. So a generator finds its own leases
    everywhere, and never that of another generator.
    """

    def __init__(self) -> None:
        self._by_caller: weakref.WeakKeyDictionary[object, list[_HeldLease]] = weakref.WeakKeyDictionary()
        self._generators: dict[Claim, FrameType] = {}

    def __reduce__(self) -> tuple[type[Holders], tuple[()]]:
        return Holders, ()

    def add(self, claim: Claim, lease: Lease, frame: FrameType) -> None:
        me, frame = caller(), _application_frame(frame)
        is_kept, holders, owner = weakref.ref(lease), weakref.ref(self), weakref.ref(me)
        claim.has_running_owner = lambda: _is_running(owner())
        claim.is_reachable = lambda: is_kept() is not None or (holders() is not None and _is_running(owner()))
        self._by_caller[me] = [*self._of(me), _HeldLease(claim, is_kept, (id(frame), frame.f_code))]
        if frame.f_code.co_flags & _GENERATOR:
            self._generators[claim] = frame
            claim.ended.then(lambda: (alive := holders()) and alive._generators.pop(claim, None))
        else:
            claim.needs_its_owner = lambda: is_kept() is None

    def find(self, frame: FrameType) -> Claim | None:
        """Returns the caller's newest lease. One that the calling function has acquired comes first."""
        own, function = self._of(caller()), (id(frame), frame.f_code)
        if frame.f_code.co_flags & _GENERATOR:
            generators = self._generators.copy()
            if claims := [claim for claim, its in generators.items() if its is frame and not claim.is_released]:
                return claims[-1]
            own = [each for each in own if each.function == function or not each.function[1].co_flags & _GENERATOR]
        own = [each for each in own if each.function == function] or own
        return own[-1].claim if own else None

    def _of(self, owner: object) -> list[_HeldLease]:
        return [each for each in self._by_caller.get(owner, ()) if not each.claim.is_released]


def _application_frame(frame: FrameType) -> FrameType:
    while frame.f_globals.get("__package__") == __package__ and frame.f_back is not None:
        frame = frame.f_back
    return frame


def _is_running(owner: object) -> bool:
    if isinstance(owner, asyncio.Future):
        return not owner.done()
    return owner is not None and not getattr(owner, "dead", False)
