"""Jobs that succeed once, however many hosts start them (O1 to O12)."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import functools
import inspect
import math
import socket
import time
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import NoReturn

from . import _arguments, _cancellation, _native, _records, _runs
from ._clock import steady
from ._errors import AttemptsExhaustedError, ClavigerError, ConflictError, LockBusyError, LockLostError, RejectedError
from ._lease import Lease
from ._lock import Lock
from ._log import log
from ._occurrences import Occurrence
from ._pending import Pending
from ._process import Shares, closed
from ._runs import Run
from ._store import Store
from ._summary import Summary

DEFAULT_ATTEMPTS = 3
MAX_RESULT_BYTES = 64 * 1024

# The write of a success is repeated for this long, for example on a full disk. Without it, the job would run again.
_RECORDING_TIME = 60.0
_KEPT = (str, bytes, bytearray)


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
    """A job that succeeds once for each key, from `Client.once`, `once_per` or `once_at`. Thread-safe.

    It takes a function, because Python cannot skip the block of a `with` statement.

    A crash between the end of the task and the last write repeats the task. So a task must tolerate a repetition,
    unless the job has one attempt.
    """

    def __init__(
        self, lock: Lock, shares: Shares, current: Callable[[], str | Occurrence], attempts: int, watched: bool = True
    ) -> None:
        self._lock = lock
        self._shares = shares
        self._current = current
        _runs.record_key(lock.name, self.key)
        self._watched = _arguments.flag("watched", watched)
        self._attempts = _arguments.count("attempts", attempts, 2**31 - 1)

    @property
    def key(self) -> str:
        """The key. For a job of a period, that is the key of the current period."""
        return _key_of(self._current())

    def run(self, task: Callable[[Attempt], object]) -> Outcome:
        """Waits for the job's lock, and calls `task(attempt)` in this thread unless the job has succeeded.

        Any exception of the task is a failure, and is raised again. Each call makes one attempt at most. If the task
        returns a str or bytes of up to 64 KiB, all callers get that result. Another value is not kept, with a warning.

        Raises AttemptsExhaustedError, LockLostError if the lock was lost or `at_most` passed before the success was
        recorded, and the errors of locks and records.

        If this method returns, the job has succeeded, here or elsewhere.
        """
        _check(task)
        if inspect.iscoroutinefunction(task):
            raise TypeError("task is a coroutine function. Use 'await once.run_async(task)'")
        turn = self._turn()
        try:
            with self._lock._with_epilogue(turn, turn.wait_limit) as lease:
                outcome = turn.begin(lease).result()
                if outcome is None:
                    turn.perform(task, lease)
                    return turn.conclude().result()
        except LockBusyError:
            outcome = _records.run(self._shares, turn.success_without_lock)
            if outcome is None:
                raise
        return self._skipped(outcome)

    async def run_async(self, task: Callable[[Attempt], Awaitable[object]]) -> Outcome:
        """Like `run`, for a coroutine function. Cancelling a running task is a failure of its attempt.

        Once the task has returned, no cancellation keeps its success from being recorded.
        Under asyncio, `at_most` cancels the task, and the call raises LockLostError.
        """
        _check(task)
        turn = self._turn()
        try:
            async with self._lock._with_epilogue(turn, turn.wait_limit) as lease:
                outcome = await turn.begin(lease).result_async()
                if outcome is None:
                    await turn.perform_async(task, lease)
                    return await turn.conclude().result_async()
        except LockBusyError:
            outcome = await _records.run_async(self._shares, turn.success_without_lock)
            if outcome is None:
                raise
        return self._skipped(outcome)

    def forget(self) -> bool:
        """Deletes the record of the run, so that the job can run again with all its attempts (O6).

        Returns whether there was one. Raises RejectedError while an attempt is running.
        """
        return _records.run(self._shares, functools.partial(self._forget, self.key))

    async def forget_async(self) -> bool:
        """Like `forget`, for a coroutine."""
        return await _records.run_async(self._shares, functools.partial(self._forget, self.key))

    def _forget(self, key: str, store: Store) -> bool:
        record = store.get(_runs.record_key(self._lock.name, key))
        if record is None:
            return False
        try:
            run = Run.of(record)
        except RejectedError:
            run = None
        tokens = store.tokens(self._lock.name) if run is not None and run.state == "running" else []
        state = "is running"
        if run is None or not (run.token in tokens if run.token else tokens):
            state = "has just changed"
            with contextlib.suppress(ConflictError):
                return store.delete(record.key, record.version, None)
        raise RejectedError(
            f"{self._lock.name!r} with the key {key!r} {state}, so it was not forgotten."
            " Try again when the attempt has ended"
        )

    def _turn(self) -> _Turn:
        return _Turn(self._shares, self._lock, self._current(), self._attempts, self._watched)

    def _skipped(self, outcome: Outcome) -> Outcome:
        log.debug("the job %r with the key %r does not run, because it has succeeded", self._lock.name, outcome.key)
        return outcome

    def __bool__(self) -> NoReturn:
        # `if client.once(name, key): work()` would do the work on every host.
        raise TypeError(f"the job {self._lock.name!r} is neither true nor false. Pass its work to run(task)")

    def __repr__(self) -> str:
        return f"<Once {self._lock.name!r}, key {self.key!r}>"


class _Turn:
    """The reads and writes of one caller, under the job's lock.

    The caller only notes how far its task has come. Workers do the rest, and the release of the lock waits for `finish`.
    """

    def __init__(self, shares: Shares, lock: Lock, current: str | Occurrence, attempts: int, watched: bool) -> None:
        self._share = shares.current()
        self._name = lock.name
        self._at_most = lock._terms.at_most
        self._key = _key_of(current)
        self._record_key = _runs.record_key(self._name, self._key)
        self._occurrence = None if isinstance(current, str) else current
        self._retention = None if isinstance(current, str) else current.retention
        self.wait_limit = math.inf if isinstance(current, str) else current.wait_limit(self._now())
        self._watched = watched
        self._summary: Summary | None = None
        self._attempts = attempts
        self._mutex = _native.mutex()
        self._lease: Lease
        self._previous: bytes | None = None
        self._run: Run | None = None
        self._has_started = self._is_finished = False
        self._returned: dict[None, object] = {}
        self._concluded: Pending[Outcome] = Pending(self._share.workers)
        self._began = steady()

    @property
    def is_due(self) -> bool:
        return bool(self._returned)

    def begin(self, lease: Lease) -> Pending[Outcome | None]:
        """Returns the earlier success, or records an attempt."""
        self._lease = lease
        return self._share.call(self._share.jobs, self._begin)

    def success_without_lock(self, store: Store) -> Outcome | None:
        """Returns the earlier success of a scheduled run whose caller has given up its wait (O8)."""
        record = None if self._has_started or self.wait_limit == math.inf else store.get(self._record_key)
        last = None if record is None else Run.of(record)
        return Outcome(False, self._key, last.result) if last is not None and last.state == "succeeded" else None

    def perform(self, task: Callable[[Attempt], object], lease: Lease) -> None:
        # A defaultdict calls the task and stores its value in one step, so no interrupt can hide a success.
        self._returned = collections.defaultdict(functools.partial(task, self._attempt(lease)))
        self._has_started = True
        _finished(self._returned[None])

    async def perform_async(self, task: Callable[[Attempt], object], lease: Lease) -> None:
        attempt = self._attempt(lease)
        self._has_started = True
        started = task(attempt)
        with contextlib.nullcontext() if self._at_most is None else _cancellation.at_limit(lease):
            self._returned[None] = await started if inspect.isawaitable(started) else started
        _finished(self._returned[None])

    def conclude(self) -> Pending[Outcome]:
        """Records the success."""
        if self._share.workers.inherited:
            self._lease.check()
        value = self._returned[None]
        if value is not None and not isinstance(value, _KEPT):
            log.warning(
                "the job %r has returned a %s, which is not kept. Return a str or bytes, such as json.dumps(value)",
                self._name,
                type(value).__name__,
            )
        self._share.jobs.submit(self.finish)
        return self._concluded

    def finish(self) -> None:
        """Records the end of the attempt, or takes back one whose task has not started (O3)."""
        with self._mutex:
            if self._returned and not _is_unfinished(self._returned[None]):
                if not self._concluded.is_done:
                    self._concluded.run(self._succeed)
            elif self._run is not None and not self._is_finished:
                self._fail()
            self._is_finished = True

    def _fail(self) -> None:
        # The next caller treats a missing report like a failure.
        with contextlib.suppress(ClavigerError):
            run = self._ended("failed", None) if self._has_started else None
            self._write(self._previous if run is None else run.encoded().encode())
            if self._summary is not None:
                self._summary.update(run)

    def _now(self) -> float:
        return time.time() + self._share.skipped()

    def _described(self, run: Run) -> Run:
        return dataclasses.replace(run, max_attempts=self._attempts, occurrence=self._occurrence, watched=self._watched)

    def _summarize(self, run: Run) -> None:
        if self._occurrence is not None:
            self._summary = Summary(self._share, (self._name, self._lease.token), self._occurrence, self._now())
            self._summary.begin(run)

    def _attempt(self, lease: Lease) -> Attempt:
        assert self._run is not None
        lease.check()
        return Attempt(self._run.attempts, self._key, lease)

    def _begin(self) -> Outcome | None:
        with self._mutex:
            if self._is_finished:
                raise closed()
            record = Store(self._share.transport).get(self._record_key)
            last = None if record is None else Run.of(record)
            if last is not None and last.state == "succeeded":
                self._summarize(self._described(last))
                return Outcome(False, self._key, last.result)
            if last is not None and last.attempts >= self._attempts:
                raise AttemptsExhaustedError(
                    f"{self._name!r} with the key {self._key!r} has no attempt left: attempt {last.attempts} on"
                    f" {last.host} {'failed' if last.state == 'failed' else 'lost its lock'}."
                    " Allow more attempts, or call forget() of the job"
                )
            number = 1 if last is None else last.attempts + 1
            self._previous = None if record is None else record.value
            now = int(1000 * self._now())
            deadline = None if self._at_most is None else now + int(1000 * self._at_most)
            run = Run("running", number, socket.gethostname(), self._lease.token, now, deadline_ms=deadline)
            self._run = self._described(run)
            self._write(self._run.encoded().encode())
            self._summarize(self._run)
            self._began = steady()
            return None

    def _succeed(self) -> Outcome:
        if not self._lease.valid and self._lease._claim.validity.excess:
            self._fail()
            self._lease.check()
        value, result = self._returned[None], None
        try:
            if isinstance(value, _KEPT):
                result = _arguments.data("the job has succeeded, but its result", value, MAX_RESULT_BYTES)
        finally:
            # The work is done, even if its result cannot be kept.
            run = self._ended("succeeded", result)
            self._write_persistently(run.encoded().encode())
            if self._summary is not None:
                self._summary.update(run)
        return Outcome(True, self._key, result)

    def _ended(self, state: str, result: bytes | None) -> Run:
        assert self._run is not None
        duration_ms = int(1000 * (steady() - self._began))
        return dataclasses.replace(self._run, state=state, duration_ms=duration_ms, result=result, deadline_ms=None)

    def _write_persistently(self, value: bytes) -> None:
        deadline = steady() + _RECORDING_TIME
        while True:
            if self._share.is_closed and not self._lease.valid:
                raise closed()
            try:
                return self._write(value)
            except ClavigerError as failure:
                if isinstance(failure, LockLostError) or steady() >= deadline or not self._is_held_after(1):
                    raise

    def _is_held_after(self, seconds: float) -> bool:
        """Waits for a loss of the grant. The time limit is none, because the task has returned before it."""
        validity = self._lease._claim.validity
        if self._lease.lost.wait(seconds) and validity.held() > 0:
            self._lease._claim.ended.wait(seconds)
        return validity.held() > 0

    def _write(self, value: bytes | None) -> None:
        if self._lease._claim.validity.held() == 0:
            self._lease.check()
        store, guard = Store(self._share.transport), (self._name, self._lease.token)
        if value is None:
            store.delete(self._record_key, None, guard)
        else:
            store.put(self._record_key, value, self._retention, None, guard)


def _key_of(current: str | Occurrence) -> str:
    return current if isinstance(current, str) else current.key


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


def _is_unfinished(value: object) -> bool:
    return inspect.isawaitable(value) or inspect.isgenerator(value) or inspect.isasyncgen(value)


def _finished(value: object) -> None:
    """Refuses a value whose work has not run yet. It is recorded as a failure."""
    if _is_unfinished(value):
        raise TypeError(
            f"the task has returned a {type(value).__name__} instead of doing its work. Await it in run_async"
        )
