"""Remembers which thread or task has acquired which lease, for `Lock.release`."""

from __future__ import annotations

import asyncio
import weakref
from types import FrameType
from typing import NamedTuple

from ._claim import Claim
from ._lease import Lease
from ._pending import caller


class _Holding(NamedTuple):
    claim: Claim
    lease: weakref.ref[Lease]
    frame_id: int


class Holders:
    """The leases of a lock that were acquired without a block. Each caller changes only its own list."""

    def __init__(self) -> None:
        self._by_caller: weakref.WeakKeyDictionary[object, list[_Holding]] = weakref.WeakKeyDictionary()

    def __reduce__(self) -> tuple[type[Holders], tuple[()]]:
        return Holders, ()

    def add(self, claim: Claim, lease: Lease, frame: FrameType) -> None:
        me = caller()
        is_kept, holders, owner = weakref.ref(lease), weakref.ref(self), weakref.ref(me)
        claim.is_reachable = lambda: is_kept() is not None or (holders() is not None and _is_running(owner()))
        self._by_caller[me] = [*self._of(me), _Holding(claim, is_kept, id(frame))]

    def find(self, frame: FrameType) -> Claim | None:
        """Returns the caller's newest lease. Generators share a thread, so one of the calling function comes first."""
        own = self._of(caller())
        own = [each for each in own if each.frame_id == id(frame)] or own
        return own[-1].claim if own else None

    def has_forgotten_lease(self) -> bool:
        """Returns whether the caller holds the lock, and has not kept the lease."""
        return any(each.lease() is None and each.claim.validity.remaining() > 0 for each in self._of(caller()))

    def _of(self, owner: object) -> list[_Holding]:
        return [each for each in self._by_caller.get(owner, ()) if not each.claim.is_released]


def _is_running(owner: object) -> bool:
    if isinstance(owner, asyncio.Future):
        return not owner.done()
    return owner is not None and not getattr(owner, "dead", False)
