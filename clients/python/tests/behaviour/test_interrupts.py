"""An interrupt or a cancellation at each possible moment."""

import asyncio
import contextlib
import itertools
import os
import sys

import anyio
import claviger
import pytest
from claviger.testing import MemoryServer
from servers import LIMIT, until

FINEST = "opcode" if os.environ.get("CLAVIGER_EFFORT") else "line"
SOURCE = os.path.dirname(claviger.__file__)


class Interrupt(KeyboardInterrupt):
    pass


def interrupted(call, moment, steps):
    """Raises in the package's code at its nth call, line or instruction. Returns whether the call got that far."""
    count = itertools.count()

    def trace(frame, event, _):
        if not frame.f_code.co_filename.startswith(SOURCE):
            return None
        frame.f_trace_opcodes = "opcode" in steps
        if event in steps and next(count) == moment:
            raise Interrupt
        return trace

    sys.settrace(trace)
    try:
        call()
    except Interrupt as interrupt:
        return interrupt  # It keeps its frames alive, as an error report does.
    finally:
        sys.settrace(None)
    return next(count) > moment


def moments(server):
    """Each line in memory, and each instruction with CLAVIGER_EFFORT. A real server takes too long for either."""
    if isinstance(server, MemoryServer):
        return ((moment, ("call", FINEST)) for moment in itertools.count())
    return ((moment, ("call",)) for moment in itertools.count())


def block(lock):
    with lock:
        pass


def decorated(lock):
    lock.skip_if_taken(lambda: None)()


def coroutine(lock):
    async def main():
        async with lock:
            pass

    asyncio.run(main())


@pytest.mark.parametrize("use", [block, decorated, coroutine])
def test_S9_an_interrupt_at_any_moment_of_a_block_leaves_nothing(client, server, name, use):
    lock, kept = client.lock(name, ttl=3600, timeout=LIMIT), []
    for moment, steps in moments(server):
        kept.append(interrupted(lambda: use(lock), moment, steps))
        block(lock)
        if not kept[-1]:
            break
    assert moment > 20


def test_S9_an_interrupt_at_any_line_of_acquire_leaves_nothing(name):
    with MemoryServer() as server:
        lock = server.connect().lock(name, timeout=LIMIT)
        for moment in itertools.count():
            if not interrupted(lock.acquire, moment, ("call", "line")):
                break
            block(lock)
        assert moment > 50 and server.is_held(name)


def test_O1_an_interrupt_at_any_moment_of_a_job_never_repeats_a_success(client, server, name):
    for moment, steps in moments(server):
        job, runs = client.once(name, f"v{moment}", ttl=3600, timeout=LIMIT), []
        interrupt = interrupted(lambda: job.run(runs.append), moment, steps)  # noqa: B023
        job.run(runs.append)
        assert len(runs) == 1
        if not interrupt:
            break
    assert moment > 20


def test_O1_repeated_cancellation_at_any_await_never_repeats_a_success(client, server, name):
    async def cancelled(job, runs, moment):
        """Cancels the nth await of a job, and every later one."""

        async def task(attempt):
            runs.append(attempt)

        steps = job.run_async(task)
        with contextlib.suppress(asyncio.CancelledError):
            try:
                for _ in range(moment):
                    await asyncio.wait([steps.send(None)])
                steps.send(None)
                while True:
                    steps.throw(asyncio.CancelledError())
            except StopIteration:
                return False
        return True

    for moment in range(6):
        for round in range(3):
            job, runs = client.once(name, f"v{moment}.{round}", ttl=3600, timeout=LIMIT), []
            was_cancelled = asyncio.run(cancelled(job, runs, moment))
            job.run(runs.append)
            assert [attempt.number for attempt in runs] == [1]
    assert not was_cancelled


@pytest.mark.parametrize("backend", ["asyncio", "trio"])
def test_O1_a_cancel_scope_neither_repeats_a_success_nor_leaves_a_lock(client, server, name, backend):
    async def main():
        for number in range(10):
            job = client.once(name, f"v{number}", ttl=3600, timeout=LIMIT)
            with anyio.CancelScope() as scope:

                async def task(_):
                    scope.cancel()

                await job.run_async(task)
            assert not await job.run_async(pytest.fail)
        async with client.lock(name, ttl=3600):
            with anyio.move_on_after(0.05):
                await client.lock(name, ttl=3600).acquire_async()
        with anyio.CancelScope() as scope:
            async with client.lock(name, ttl=3600, timeout=LIMIT):
                scope.cancel()

    anyio.run(main, backend=backend)
    until(lambda: server.is_free(name))
