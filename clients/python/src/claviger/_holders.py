"""Remembers which thread, task or generator has acquired which lease, for `Lock.release`."""

from __future__ import annotations

import asyncio
import contextvars
import inspect
import weakref
from types import CodeType, FrameType
from typing import NamedTuple

from ._blocks import is_for_a_statement
from ._claim import Claim
from ._future import caller
from ._lease import Lease

_GENERATOR = inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR


class _Requester(weakref.ref[object]):
    def __reduce__(self) -> tuple[type[None], tuple[()]]:
        """A program may send the values of its context to another process."""
        return type(None), ()


_requester: contextvars.ContextVar[_Requester | None] = contextvars.ContextVar("claviger.requester", default=None)
"""The last caller of `acquire` in a context. A thread of `asyncio.to_thread` sees that of its task, and not its own."""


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

    def note_request(self) -> None:
        _requester.set(_Requester(caller()))

    def add(self, claim: Claim, lease: Lease, frame: FrameType) -> None:
        me, frame = caller(), _application_frame(frame)
        is_kept, holders, owner = weakref.ref(lease), weakref.ref(self), weakref.ref(me)
        claim.has_running_owner = lambda: _is_running(owner())
        claim.is_reachable = lambda: is_kept() is not None or (holders() is not None and _is_running(owner()))
        earlier = [each for each in self._of(me) if not (each.claim.expires and each.claim.is_ending)]
        self._by_caller[me] = [*earlier, _HeldLease(claim, is_kept, (id(frame), frame.f_code))]
        if is_for_a_statement(frame):
            claim.needs_its_owner = lambda: True
        elif not frame.f_code.co_flags & _GENERATOR:
            claim.needs_its_owner = lambda: is_kept() is None
        if frame.f_code.co_flags & _GENERATOR:
            self._generators[claim] = frame
            claim.ended.then(lambda: (alive := holders()) and alive._generators.pop(claim, None))

    def find(self, frame: FrameType) -> Claim | None:
        """Returns the caller's newest lease. One that the calling function has acquired comes first."""
        own, function = self._of(caller()), (id(frame), frame.f_code)
        if frame.f_code.co_flags & _GENERATOR:
            generators = self._generators.copy()
            if claims := [claim for claim, its in generators.items() if its is frame and not claim.is_released]:
                return claims[-1]
            own = [each for each in own if each.function == function or not each.function[1].co_flags & _GENERATOR]
        own = [each for each in own if each.function == function] or own
        return own[-1].claim if own else self._handed_over()

    def _handed_over(self) -> Claim | None:
        """Returns the only lease of the thread or task whose context the caller has inherited. Any other may be in use."""
        requester = (reference := _requester.get()) and reference()
        claims = [] if requester is None else [each.claim for each in self._of(requester)]
        return claims[0] if len(claims) == 1 and claims[0] not in self._generators else None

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
