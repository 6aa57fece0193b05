"""A block ends its own lease, and no other."""

import asyncio
import contextlib
import gc
from concurrent.futures import ThreadPoolExecutor

import claviger
import pytest
from servers import LIMIT, until


class Wrapper:
    def __init__(self, lock):
        self.lock = lock

    def __enter__(self):
        return self.lock.__enter__()

    def __exit__(self, *failure):
        return self.lock.__exit__(*failure)

    async def __aenter__(self):
        return await self.lock.__aenter__()

    async def __aexit__(self, *failure):
        return await self.lock.__aexit__(*failure)


def statement(lock):
    with lock as lease:
        yield lease


def wrapped(lock):
    yield from statement(Wrapper(lock))


def long_statement(lock):
    """Instructions in a long block have a prefix."""
    scope = {}
    exec("def block(lock):\n with lock as lease:\n" + "  len('')\n" * 200 + "  yield lease", scope)
    return scope["block"](lock)


def long_wrapped(lock):
    return long_statement(Wrapper(lock))


def stacked(lock):
    with contextlib.ExitStack() as stack:
        yield stack.enter_context(lock)


def by_hand(lock):
    yield lock.__enter__()
    lock.__exit__(None, None, None)


def released(lock):
    yield lock.acquire()
    lock.release()


def tried(lock):
    yield lock.try_acquire()
    lock.release()


BLOCKS = [statement, wrapped, long_statement, long_wrapped, stacked, by_hand, released, tried]


@pytest.mark.parametrize("block", BLOCKS)
def test_S1_generators_of_one_thread_end_in_any_order(client, name, block):
    lock = client.lock(name, capacity=3)
    blocks = [block(lock) for _ in range(3)]
    leases = [next(each) for each in blocks]
    for ending, held in (1, [True, False, True]), (0, [False, False, True]), (2, [False] * 3):
        next(blocks[ending], None)
        assert [lease.valid for lease in leases] == held


@pytest.mark.parametrize("block", BLOCKS)
def test_S1_a_block_ends_in_the_thread_that_has_begun_another(client, name, block):
    lock = client.lock(name, capacity=2)
    first, second = block(lock), block(lock)
    with ThreadPoolExecutor(1) as thread:
        old, new = next(first), thread.submit(next, second).result()
        thread.submit(next, first, None).result()
    assert not old.valid and new.valid


@pytest.mark.parametrize("kind", ["statement", "wrapper", "stack", "release"])
def test_S1_asynchronous_generators_end_in_other_tasks(client, name, kind):
    lock = client.lock(name, capacity=2)

    async def block():
        if kind == "stack":
            async with contextlib.AsyncExitStack() as stack:
                yield await stack.enter_async_context(lock)
        elif kind == "release":
            yield await lock.try_acquire_async()
            await lock.release_async()
        else:
            async with Wrapper(lock) if kind == "wrapper" else lock as lease:
                yield lease

    async def main():
        first, second = block(), block()
        old, new = await asyncio.ensure_future(first.__anext__()), await second.__anext__()
        assert [each async for each in first] == [] and not old.valid and new.valid
        assert [each async for each in second] == [] and not new.valid

    asyncio.run(main())


def test_S1_a_generator_without_a_lease_releases_none_of_another(client, name):
    def careless(lock):
        try:
            yield lock.acquire(timeout=0)
        finally:
            lock.release()

    lock = client.lock(name)
    first = careless(lock)
    lease = next(first)
    with pytest.raises(RuntimeError, match="has not acquired"):
        next(careless(lock))
    assert lease.valid
    client.close()
    with pytest.raises(claviger.LockLostError):
        next(first)


def test_S1_the_end_of_a_lost_block_leaves_the_next_holder_alone(client, server, name):
    lock = client.lock(name, ttl=3)
    first, second = statement(lock), statement(lock)
    old = next(first)
    server.revoke(name)
    assert old.lost.wait(LIMIT)
    new = next(second)
    with pytest.raises(claviger.LockLostError):
        next(first)
    assert new.valid and lock.try_acquire() is None


def test_nested_wrappers_end_from_the_inside(client, name):
    lock = Wrapper(client.lock(name, mode="read"))
    with lock as outer:
        with lock as inner:
            pass
        assert outer.valid and not inner.valid


def test_S1_an_ambiguous_exit_releases_nothing_until_the_last(client, server, name, caplog):
    lock = client.lock(name, capacity=3)
    with ThreadPoolExecutor(1) as thread, lock as known:
        leases = [thread.submit(lock.__enter__).result() for _ in range(2)]
        thread.submit(lock.__exit__, None, None, None).result()
        assert all(lease.valid for lease in leases) and "cannot tell which block" in caplog.text
        lock.__exit__(None, None, None)
        assert not any(lease.valid for lease in leases) and known.valid
        with pytest.raises(RuntimeError, match="no open block"):
            lock.__exit__(None, None, None)
    assert server.is_free(name)


def test_a_collected_generator_cleans_up_under_its_lock(client, server, name):
    seen = []

    def block(cycle):
        with client.lock(name) as lease:
            try:
                yield
            finally:
                seen.append(lease.lost.wait(0.2) or lease.valid)

    cycle = []
    cycle.append(block(cycle))
    next(cycle[0])
    del cycle
    gc.collect()
    until(lambda: server.is_free(name))
    assert seen == [True]


def test_a_forgotten_lease_gets_a_warning_and_stays_renewed(client, server, name, caplog):
    ways = {
        name + "/acquire": lambda lock: lock.acquire(),
        name + "/try": lambda lock: lock.try_acquire(),
        name + "/stack": lambda lock: contextlib.ExitStack().enter_context(lock),
    }
    lost = []
    for each, forget in ways.items():
        forget(client.lock(each, ttl=4, on_lost=lost.append))
    gc.collect()
    until(lambda: all(f"{each!r} was not released" in caplog.text for each in ways))
    server.advance(4.5)
    assert not lost and not any(map(server.is_free, ways))


def test_a_lease_is_not_forgotten_while_its_thread_can_release_it(client, name, caplog):
    lock, other = client.lock(name), client.lock(name + "/other")
    lock.acquire()
    with ThreadPoolExecutor(1) as thread:
        thread.submit(lambda: bool(other.acquire())).result()
    until(lambda: f"{other.name!r} was not released" in caplog.text)
    assert repr(name) not in caplog.text
    assert lock.try_acquire() is None
