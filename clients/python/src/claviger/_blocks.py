"""Finds the lease of the block that ends.

Python does not pass its block to `__exit__`, and the thread does not identify it: generators interleave in one
thread, and frameworks end a block in another. But a `with` statement, like ExitStack, fetches `__exit__` just before it
calls `__enter__`, and keeps it until the end. So `ExitDescriptor` makes a new function each time, and `__enter__`
ties it to its lease.

An interrupt can also come before the first line of `__exit__`, where no `try` catches it. The statement then drops the
function. A weak reference notices that, and submits the release from C code.

Code that calls `__enter__` and `__exit__` by hand has no such function. `LooseBlocks` serves it.
"""

from __future__ import annotations

import functools
import inspect
import opcode
import sys
import threading
import weakref
from collections.abc import Callable
from types import FrameType
from typing import TYPE_CHECKING, Any, cast

from . import _background, _holds
from ._claim import Claim
from ._log import log

if TYPE_CHECKING:
    from ._lease import Lease


def _opcodes(names: str) -> frozenset[int]:
    return frozenset(opcode.opmap[name] for name in names.split() if name in opcode.opmap)


_WITH = _opcodes("LOAD_SPECIAL")
_CALLS_ENTER = _opcodes("CACHE CALL GET_AWAITABLE PUSH_NULL LOAD_CONST LOAD_COMMON_CONSTANT EXTENDED_ARG SEND")
_WRAPPERS = ("__enter__", "__aenter__", "__exit__", "__aexit__")

_fetched = threading.local()


class Block:
    """One use of a lock or a lease as a context manager."""

    __slots__ = ("claim", "exit_function", "exits", "finalizer", "frame", "has_ended", "is_statement", "lease", "lock")

    def __init__(self, lock: object) -> None:
        self.lock = lock
        self.claim: Claim | None = None
        self.lease: Lease | None = None
        # Only the block refers to the finalizer. So it does not run when the garbage collector finds a generator, whose
        # `finally` clauses still need the lock.
        self.finalizer: object = None
        self.frame: FrameType | None = None
        self.is_statement = self.has_ended = False
        self.exits: list[object] = []
        self.exit_function: Callable[[], object] = bool

    def open_test(self) -> Callable[[], bool]:
        """Returns a test of whether the block is open. It is right after an interrupt too, before a worker has released the lock."""
        function = self.exit_function
        return lambda: bool(function())

    @property
    def is_counted(self) -> bool:
        return bool(self.exits)

    def count(self) -> bool:
        """Lets the block stand for an exit of an unknown block. Returns False if it does so already."""
        mark = object()
        self.exits.append(mark)
        return self.exits[0] is mark

    def dropped(self) -> None:
        self.finalizer = None
        if self.claim is not None and self.lease is None:
            self.claim.submit(self.claim.withdraw)
        elif self.claim is not None:
            _holds.leave(self.claim)


class ExitDescriptor:
    """Stands for `__exit__` or `__aexit__`. Its function gets the block, or None, before its usual arguments."""

    def __init__(self, function: Callable[..., object], prepare: Callable[[Any, Block], None] | None = None) -> None:
        self._function = function
        self._prepare = prepare

    def __get__(self, instance: object, owner: object = None) -> Callable[..., object]:
        frame, block = sys._getframe(1), Block(instance)
        if instance is None:
            function = functools.partial(self._function, block)
        elif frame.f_code.co_code[frame.f_lasti] in _WITH:
            function = functools.partial(self._function, block, instance)
            block.exit_function = weakref.ref(function)
            if self._prepare is not None:
                self._prepare(instance, block)
            # The callback's argument becomes the second one of `submit`, which ignores it.
            block.finalizer = weakref.ref(function, functools.partial(_background.workers().submit, block.dropped))
        elif (stack := _exit_stack(frame)) is not None and self._prepare is None:
            frame, function = stack, functools.partial(self._function, block, instance)
        else:
            return functools.partial(self._function, None, instance)
        if self._prepare is None:
            block.exit_function = weakref.ref(function)
            _fetched.exit = (id(frame), frame.f_code, weakref.ref(function), block)
        return function


def fetched_block(lock: object, frame: FrameType) -> Block | None:
    """Returns the block whose `__exit__` the caller of `__enter__` has just fetched."""
    fetched = _fetched.__dict__.pop("exit", None)
    if fetched is None:
        return None
    frame_id, code, function, block = cast("tuple[int, object, Callable[[], object], Block]", fetched)
    if frame_id != id(frame) or code is not frame.f_code or function() is None or block.lock not in (None, lock):
        return None
    block.lock = lock
    return block


class LooseBlocks:
    """The open blocks of a lock that were entered by hand, or through a wrapper. It needs no mutex."""

    def __init__(self) -> None:
        self._open: list[Block] = []

    def add(self, block: Block, frame: FrameType) -> None:
        frame = _outside_of_wrappers(frame)
        block.is_statement = _enters_a_statement(frame)
        # Any other frame may be the loop of a thread pool, which enters and leaves the blocks of many callers.
        if block.is_statement or not set(_WRAPPERS).isdisjoint(frame.f_code.co_names):
            block.frame = frame
        self._open.append(block)

    def discard(self, block: Block) -> bool:
        try:
            self._open.remove(block)
        except ValueError:
            return False
        block.frame = None
        return True

    def close(self, name: str, frame: FrameType) -> tuple[list[Block], list[Block]]:
        """Ends a block. Returns the blocks that have certainly ended, and those of which the caller's is one.

        If it is not known which block ends, the exit is only counted. The last exit then ends them all.
        """
        frame, blocks = _outside_of_wrappers(frame), self._open.copy()
        own = [block for block in blocks if block.frame is frame]
        if not own or (len(own) > 1 and not all(block.is_statement for block in own)):
            own = own or [block for block in blocks if block.claim and not block.claim.workers.inherited] or blocks
        else:
            own = own[-1:]
        if not own:
            raise RuntimeError(f"the lock {name!r} has no open block to end. Call __exit__ once for each __enter__")
        ended = own if len(own) == 1 and self.discard(own[0]) else []
        if not ended or own[0].is_counted:
            self._count_an_exit()
        if not ended and any(not block.is_counted for block in self._open):
            log.warning(
                "cannot tell which block of the lock %r ends, so its lease is kept until the others have ended."
                " Use 'with', or call client.lock() for each block",
                name,
            )
        blocks = self._open.copy()
        if all(block.is_counted for block in blocks) and blocks == self._open:
            ended = ended + [block for block in blocks if self.discard(block)]
        return ended, own

    def _count_an_exit(self) -> None:
        for block in self._open.copy():
            if not block.is_counted and block.count():
                return


def is_for_a_statement(frame: FrameType) -> bool:
    """Returns whether a frame serves a `with` statement or an ExitStack: as `__enter__`, or as the generator of one."""
    caller = frame
    while caller.f_back is not None and (caller.f_code.co_name in _WRAPPERS or _is_generator(caller)):
        if caller.f_code.co_name not in _WRAPPERS and caller.f_back.f_code.co_name not in _WRAPPERS:
            return False
        caller = caller.f_back
    return caller is not frame and (_enters_a_statement(caller) or _exit_stack(caller) is not None)


def _is_generator(frame: FrameType) -> bool:
    return bool(frame.f_code.co_flags & (inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR))


def _exit_stack(frame: FrameType) -> FrameType | None:
    """Returns the frame of the ExitStack that fetches `__exit__`. It reads it from the instance."""
    while frame.f_globals.get("__name__") in ("contextlib", "inspect") and frame.f_back is not None:
        if frame.f_code.co_name in ("enter_context", "enter_async_context"):
            return frame
        frame = frame.f_back
    return None


def _outside_of_wrappers(frame: FrameType) -> FrameType:
    while frame.f_code.co_name in _WRAPPERS and frame.f_back is not None:
        frame = frame.f_back
    return frame


def _enters_a_statement(frame: FrameType) -> bool:
    code, index = frame.f_code.co_code, frame.f_lasti
    while index > 0 and code[index] in _CALLS_ENTER:
        index -= 2
    return code[index] in _WITH
