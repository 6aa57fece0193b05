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
from servers import LIMIT, LONG_TTL, until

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


@pytest.fixture(params=["lock", "pool"])
def describe(request, name):
    """Describes a lock, or a pool of one item. Whatever is left of either blocks the next caller."""
    if request.param == "pool":
        return lambda client: client.pool(name, ["a"], ttl=LONG_TTL, timeout=LIMIT)
    return lambda client: client.lock(name, ttl=LONG_TTL, timeout=LIMIT)


async def cancelled(steps, moment, late=False):
    """Cancels the nth await of a coroutine, and every later one. Returns whether it got that far.

    With `late`, the awaited result has arrived before the cancellation.
    """
    with contextlib.suppress(asyncio.CancelledError):
        try:
            for _ in range(moment):
                await asyncio.wait([steps.send(None)])
            awaited = steps.send(None)
            if late:
                await asyncio.wait([awaited])
            while True:
                steps.throw(asyncio.CancelledError())
        except StopIteration:
            return False
    return True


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
def test_S9_an_interrupt_at_any_moment_of_a_block_leaves_nothing(client, server, describe, use):
    lock, kept = describe(client), []
    for moment, steps in moments(server):
        kept.append(interrupted(lambda: use(lock), moment, steps))
        block(lock)
        if not kept[-1]:
            break
    assert moment > 20


def test_S9_an_interrupt_at_any_line_of_acquire_leaves_nothing(name, describe):
    with MemoryServer() as server:
        lock = describe(server.connect())
        for moment in itertools.count():
            if not interrupted(lock.acquire, moment, ("call", "line")):
                break
            block(lock)
        assert moment > 50 and server.is_held(name)


def test_O1_an_interrupt_at_any_moment_of_a_job_never_repeats_a_success(client, server, name):
    for moment, steps in moments(server):
        job, runs = client.once(name, f"v{moment}", ttl=LONG_TTL, timeout=LIMIT), []
        interrupt = interrupted(lambda: job.run(runs.append), moment, steps)  # noqa: B023
        job.run(runs.append)
        assert len(runs) == 1
        if not interrupt:
            break
    assert moment > 20


def test_O1_repeated_cancellation_at_any_await_never_repeats_a_success(client, server, name):
    async def task(attempt):
        runs.append(attempt)

    for moment in range(6):
        for round in range(3):
            job, runs = client.once(name, f"v{moment}.{round}", ttl=LONG_TTL, timeout=LIMIT), []
            was_cancelled = asyncio.run(cancelled(job.run_async(task), moment, late=round == 2))
            job.run(runs.append)
            assert [attempt.number for attempt in runs] == [1]
    assert not was_cancelled


async def async_block(lock):
    async with lock:
        await asyncio.sleep(0.001)


async def release_of_the_lease(lock):
    lease = await lock.acquire_async()
    await lease.release_async()


async def release_of_the_lock(lock):
    await lock.acquire_async()
    await lock.release_async()


@pytest.mark.parametrize("use", [async_block, release_of_the_lease, release_of_the_lock])
def test_S9_repeated_cancellation_at_any_await_leaves_nothing(client, describe, use):
    lock, cancellations = describe(client), []
    for moment, late, _ in itertools.product(range(6), (False, True), range(2)):
        cancellations.append(asyncio.run(cancelled(use(lock), moment, late)))
        block(lock)
    assert any(cancellations) and not cancellations[-1]


@pytest.mark.parametrize("use", [async_block, release_of_the_lease])
def test_S9_repeated_cancellation_takes_a_waiter_out_of_the_queue(client, server, name, describe, use):
    async def main():
        waiter = asyncio.ensure_future(use(lock))
        await asyncio.to_thread(until, lambda: server.waiters(name))
        while waiter.cancel():
            await asyncio.sleep(0)
        assert waiter.cancelled()

    lock = describe(client)
    with lock:
        asyncio.run(main())
        until(lambda: not server.waiters(name))
    block(lock)


def test_S9_a_cancelled_search_for_an_item_returns_its_permit(client, server, name):
    async def main():
        searching = asyncio.ensure_future(async_block(pool))
        await asyncio.to_thread(until, lambda: not server.is_free(name))
        while searching.cancel():
            await asyncio.sleep(0)

    pool = client.pool(name, ["a"], ttl=LONG_TTL, timeout=2 * LIMIT)
    with client.lock(name + "/.item/a"):
        asyncio.run(main())
        until(lambda: server.is_free(name))
    block(pool)


@pytest.mark.parametrize("backend", ["asyncio", "trio"])
def test_O1_a_cancel_scope_neither_repeats_a_success_nor_leaves_a_lock(client, server, name, describe, backend):
    async def main():
        for number in range(10):
            job = client.once(name, f"v{number}", ttl=LONG_TTL, timeout=LIMIT)
            with anyio.CancelScope() as scope:

                async def task(_):
                    scope.cancel()

                await job.run_async(task)
            assert not await job.run_async(pytest.fail)
        async with describe(client):
            with anyio.move_on_after(0.05):
                await describe(client).acquire_async()
        with anyio.CancelScope() as scope:
            async with describe(client):
                scope.cancel()

    anyio.run(main, backend=backend)
    until(lambda: server.is_free(name))
