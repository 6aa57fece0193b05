"""Jobs that succeed once, however many hosts start them (O1 to O6)."""

from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import inspect
import socket
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import NoReturn, TypeVar

from . import _arguments, _background, _runs
from ._errors import AttemptsExhaustedError, ClavigerError, LockLostError
from ._lease import Lease
from ._lock import Lock
from ._process import RELEASE_TIMEOUT
from ._records import Records
from ._runs import Run

T = TypeVar("T")

DEFAULT_ATTEMPTS = 3
MAX_RESULT_BYTES = 64 * 1024

# The write of a success is repeated for this long, for example on a full disk. Without it, the job would run again.
_RECORDING_TIME = 60.0


@dataclass(frozen=True)
class Attempt:
    """The argument of a task. If `number` is above 1, a part of the work may be done."""

    number: int
    key: str
    lease: Lease


@dataclass(frozen=True)
class Outcome:
    """A job that has succeeded. It is true if the task has run in this call."""

    ran: bool
    key: str
    result: bytes | None
    """The str or bytes that the successful task has returned, here or elsewhere."""

    @property
    def text(self) -> str | None:
        """The result, decoded as UTF-8."""
        return None if self.result is None else self.result.decode()

    def __bool__(self) -> bool:
        return self.ran


class Once:
    """A job that succeeds once for each key, from `Client.once` or `Client.once_per`. Thread-safe.

    It takes a function, because Python cannot skip the block of a `with` statement.

    A crash between the end of the task and the last write repeats the task. So a task must tolerate a repetition,
    unless the job has one attempt.
    """

    def __init__(
        self, lock: Lock, records: Records, key: Callable[[], str], retention: float | None, attempts: int
    ) -> None:
        _runs.record_key(lock.name, key())
        self._lock = lock
        self._records = records
        self._key = key
        self._retention = retention
        self._attempts = _arguments.count("attempts", attempts, 2**31 - 1)

    @property
    def key(self) -> str:
        """The key. For a job of a period, that is the key of the current period."""
        return self._key()

    def run(self, task: Callable[[Attempt], object]) -> Outcome:
        """Waits for the job's lock, and calls `task(attempt)` in this thread unless the job has succeeded.

        Any exception of the task is a failure, and is raised again. Each call makes one attempt at most. If the task
        returns a str or bytes of up to 64 KiB, all callers get that result. Other values are not kept.

        Raises AttemptsExhaustedError, LockLostError if the lock was lost before the success was recorded, and the
        errors of locks and records. If this method returns, the job has succeeded, here or elsewhere.
        """
        _check(task)
        if inspect.iscoroutinefunction(task):
            raise TypeError("task is a coroutine function. Use 'await once.run_async(task)'")
        key = self.key
        lease = self._lock.acquire()
        try:
            turn = self._turn(key, lease)
            outcome = turn.begin()
            if outcome is not None:
                return outcome
            try:
                value = _finished(task(turn.attempt()))
            except BaseException:
                turn.fail()
                raise
            return turn.succeed(value)
        finally:
            # The record decides. A loss after its last write changes nothing.
            with contextlib.suppress(LockLostError):
                lease.release()

    async def run_async(self, task: Callable[[Attempt], Awaitable[object]]) -> Outcome:
        """Like `run`, for a coroutine function. Cancelling a running task is a failure of its attempt."""
        _check(task)
        key = self.key
        lease = await self._lock.acquire_async()
        try:
            turn = self._turn(key, lease)
            outcome = await turn.in_background(turn.begin, undo=turn.withdraw)
            if outcome is not None:
                return outcome
            try:
                started = task(turn.attempt())
                value = _finished(await started if inspect.isawaitable(started) else started)
            except BaseException:
                await turn.in_background(turn.fail)
                raise
            return await turn.in_background(lambda: turn.succeed(value))
        finally:
            with contextlib.suppress(LockLostError):
                await lease.release_async()

    def _turn(self, key: str, lease: Lease) -> _Turn:
        return _Turn(self._records, lease, key, self._retention, self._attempts)

    def __bool__(self) -> NoReturn:
        # `if client.once(name, key): work()` would do the work on every host.
        raise TypeError(f"the job {self._lock.name!r} is neither true nor false. Pass its work to run(task)")

    def __repr__(self) -> str:
        return f"<Once {self._lock.name!r}, key {self.key!r}>"


class _Turn:
    """The reads and writes of one caller, under the job's lock."""

    def __init__(self, records: Records, lease: Lease, key: str, retention: float | None, attempts: int) -> None:
        self._records = records
        self._lease = lease
        self._key = key
        self._record_key = _runs.record_key(lease.name, key)
        self._retention = retention
        self._attempts = attempts
        self._previous: bytes | None = None
        self._run: Run | None = None
        self._started = time.monotonic()

    def begin(self) -> Outcome | None:
        """Returns the earlier success, or records an attempt."""
        record = self._records.get(self._record_key)
        last = None if record is None else Run.of(record)
        if last is not None and last.state == "succeeded":
            return Outcome(False, self._key, last.result)
        if last is not None and last.attempts >= self._attempts:
            raise AttemptsExhaustedError(
                f"{self._lease.name!r} with the key {self._key!r} has no attempt left: attempt {last.attempts} on"
                f" {last.host} {'failed' if last.state == 'failed' else 'lost its lock'}."
                " Allow more attempts, or forget the run"
            )
        number = 1 if last is None else last.attempts + 1
        run = Run("running", number, socket.gethostname(), self._lease.token, time.time_ns() // 1_000_000)
        self._write(run.encoded())
        self._previous = None if record is None else record.value
        self._run, self._started = run, time.monotonic()
        return None

    def attempt(self) -> Attempt:
        assert self._run is not None
        return Attempt(self._run.attempts, self._key, self._lease)

    def withdraw(self) -> None:
        """Takes back an attempt whose task has not started (O3)."""
        if self._run is not None:
            with contextlib.suppress(ClavigerError):
                if self._previous is None:
                    self._records.delete(self._record_key, guard=self._lease)
                else:
                    self._write(self._previous)

    def fail(self) -> None:
        # The next caller treats a missing report like a failure.
        with contextlib.suppress(ClavigerError):
            self._write(self._ended("failed", None))

    def succeed(self, value: object) -> Outcome:
        result = None
        try:
            if isinstance(value, (str, bytes, bytearray)):
                result = _arguments.data("the job has succeeded, but its result", value, MAX_RESULT_BYTES)
        finally:
            # The work is done, even if its result cannot be kept.
            self._write_persistently(self._ended("succeeded", result))
        return Outcome(True, self._key, result)

    async def in_background(self, step: Callable[[], T], undo: Callable[[], None] | None = None) -> T:
        """Runs a step to its end, even after a cancellation, because its write needs the lock."""
        pending = _background.start("once", step)
        try:
            return await pending.result_async()
        except asyncio.CancelledError:
            if await pending.wait_async(RELEASE_TIMEOUT) and undo is not None:
                await _background.start("once", undo).wait_async(RELEASE_TIMEOUT)
            raise

    def _ended(self, state: str, result: bytes | None) -> str:
        assert self._run is not None
        duration_ms = int(1000 * (time.monotonic() - self._started))
        return dataclasses.replace(self._run, state=state, duration_ms=duration_ms, result=result).encoded()

    def _write_persistently(self, value: str) -> None:
        deadline = time.monotonic() + _RECORDING_TIME
        while True:
            try:
                return self._write(value)
            except ClavigerError as failure:
                if isinstance(failure, LockLostError) or time.monotonic() >= deadline or self._lease.lost.wait(1):
                    raise

    def _write(self, value: str | bytes) -> None:
        self._records.put(self._record_key, value, ttl=self._retention, guard=self._lease)


def _check(task: object) -> None:
    """Refuses a task that cannot be called with an attempt, before it uses one up."""
    if not callable(task):
        raise TypeError(f"task must be a function, not {type(task).__name__}. Pass the function without calling it")
    try:
        inspect.signature(task).bind(None)
    except TypeError:
        raise TypeError("task must take one argument, the attempt: run(lambda attempt: work())") from None
    except ValueError:
        pass  # Some built-in functions have no signature.


def _finished(value: object) -> object:
    """Refuses a value whose work has not run yet. It would be recorded as a success."""
    if inspect.isawaitable(value) or inspect.isgenerator(value) or inspect.isasyncgen(value):
        raise TypeError(
            f"the task has returned a {type(value).__name__} instead of doing its work. Await it in run_async"
        )
    return value
