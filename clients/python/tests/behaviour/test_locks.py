"""Locks in threads and coroutines."""

import asyncio
import datetime
import queue
import time
from concurrent.futures import ThreadPoolExecutor

import claviger
import pytest
from servers import LIMIT, LONG_TTL, until


def test_S1_S3_threads_that_share_a_lock_take_turns_with_rising_tokens(client, name, threads):
    lock, inside, tokens = client.lock(name), [], []

    def work(_):
        with lock as lease:
            inside.append(lease)
            time.sleep(0.005)
            tokens.append(lease.token)
            assert inside == [lease]
            inside.clear()

    list(threads.map(work, range(32)))
    assert tokens == sorted(set(tokens)) and len(tokens) == 32


def test_an_exception_releases_and_a_release_is_no_loss(client, server, name):
    with pytest.raises(KeyError), client.lock(name + " ü😀\n%+") as lease:
        assert lease.valid and not lease.lost and not server.is_free(lease.name)
        raise KeyError
    assert server.is_free(lease.name) and not lease.valid and not lease.lost.wait(0)
    lease.release()


def test_L5_a_try_and_a_timeout_leave_nothing(client, server, name):
    with client.lock(name):
        assert client.lock(name).try_acquire() is None
        with pytest.raises(claviger.LockBusyError, match="Held by 'the test'"):
            client.lock(name, timeout=0).acquire()
        began = time.monotonic()
        with pytest.raises(claviger.LockBusyError, match="after 0.3 s"):
            client.lock(name, timeout=datetime.timedelta(milliseconds=300)).acquire()
        assert time.monotonic() - began >= 0.3 and server.waiters(name) == 0
    assert server.is_free(name)


def test_S10_a_semaphore_counts_permits(client, name):
    with client.lock(name, capacity=3, permits=2), client.lock(name, capacity=3):
        assert client.lock(name, capacity=3).try_acquire() is None
        with pytest.raises(claviger.RejectedError) as refused:
            client.lock(name, capacity=4).acquire()
        assert refused.value.code == "other_capacity" and not refused.value.maybe_applied


@pytest.mark.parametrize("limit", [1, 2, 10])
def test_S21_an_agreed_limit_is_exact(client, name, limit):
    lock = client.lock(name, limit=limit)
    leases = [lock.try_acquire() for _ in range(limit)]
    assert all(leases) and lock.try_acquire() is None
    leases.pop().release()
    assert lock.try_acquire()


def test_S21_a_limit_changes_while_threads_coroutines_and_decorators_use_it(client, name):
    old, new = client.lock(name, limit=2), client.lock(name, limit=4)
    decorated = client.lock("{name}", limit=4, template=True).skip_if_taken(lambda name: "ran")

    async def two_new_holders():
        async with new, new:
            return await new.try_acquire_async(), decorated(name)

    with old:
        assert decorated(name) == "ran" and asyncio.run(two_new_holders()) == (None, None)
    with new, new, new:
        assert decorated(name) == "ran" and old.try_acquire() is None


@pytest.mark.parametrize(("limit", "permits"), [(1, 2147483646), (10, 214748364), (20, 107374182), (46_340, 46341)])
def test_S21_a_limit_takes_the_same_share_as_in_the_other_languages(client, name, limit, permits):
    with client.lock(name, limit=limit), client.watch(name) as watch:
        assert [holder.permits for holder in next(watch).holders] == [permits]
        assert client.lock(name, capacity=2147483646, permits=2147483646 - permits + 1).try_acquire() is None


def test_a_limit_and_a_capacity_refuse_each_other_and_name_the_remedy(client, name):
    for held, asked in ({"capacity": 3}, {"limit": 3}), ({"limit": 3}, {"capacity": 3}):
        with client.lock(name, **held), pytest.raises(claviger.RejectedError, match="Only limit= may differ"):
            client.lock(name, **asked).acquire()


def test_S11_readers_share_and_a_writer_is_alone(client, name):
    reader, writer = client.lock(name, mode="read"), client.lock(name, mode="write")
    with reader, reader:
        assert writer.try_acquire() is None
    with writer:
        assert reader.try_acquire() is None


def test_S15_a_minimum_time_outlasts_the_block(client, name):
    with client.lock(name, at_least=600):
        pass
    assert client.lock(name).try_acquire() is None


@pytest.mark.real
def test_a_revocation_is_an_event_a_callback_and_an_exception(client, server, name):
    told = queue.Queue()
    lock = client.lock(name, ttl=LONG_TTL, on_lost=told.put)
    with pytest.raises(claviger.LockLostError, match="has revoked it$"), lock as lease:
        lease.on_lost(lambda _: 1 / 0)
        lease.on_lost(told.put)
        server.revoke(name)
        # The first renewal is due after 20 s.
        assert lease.lost.wait(10) and not lease.valid
        assert [told.get(timeout=LIMIT), told.get(timeout=LIMIT)] == [lease, lease]
        assert client.lock(name).try_acquire() is None, "the block is still running"
    assert server.is_free(name)


def test_closing_withdraws_and_releases(client, server, name, threads):
    lease = client.lock(name).acquire()
    with server.connect() as other:
        waiting = threads.submit(other.lock(name).acquire)
        until(lambda: server.waiters(name))
    assert isinstance(waiting.exception(LIMIT), claviger.RejectedError) and server.waiters(name) == 0
    client.close()
    assert lease.lost and server.is_free(name)
    with pytest.raises(claviger.RejectedError, match="closed"):
        client.lock(name).acquire()


def test_many_waiting_coroutines_leave_the_loop_and_its_executor_free(client, server, name):
    lock, tokens = client.lock(name), []

    async def work():
        async with lock as lease:
            tokens.append(lease.token)

    async def main():
        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(1))
        async with lock:
            tasks = [asyncio.ensure_future(work()) for _ in range(50)]
            await asyncio.to_thread(until, lambda: server.waiters(name) == 50)
        await asyncio.gather(*tasks)

    asyncio.run(main())
    assert tokens == sorted(set(tokens)) and len(tokens) == 50


def test_S9_a_cancellation_at_any_moment_leaves_nothing(client, server, name):
    async def work():
        async with client.lock(name, ttl=LONG_TTL):
            await asyncio.sleep(LIMIT)

    async def cancel_after(event):
        task = asyncio.ensure_future(work())
        await event
        task.cancel()
        with pytest.raises(asyncio.CancelledError):
            await task

    async def main():
        async with client.lock(name):
            await cancel_after(asyncio.to_thread(until, lambda: server.waiters(name)))
            assert server.waiters(name) == 0
        for step in range(30):
            await cancel_after(asyncio.sleep(step * 0.0003))

    asyncio.run(main())
    until(lambda: server.is_free(name))


def test_renewals_continue_while_the_loop_computes(client, name):
    async def main():
        async with client.lock(name, ttl=3) as lease:
            end = time.monotonic() + 3.5
            while time.monotonic() < end:
                pass
            assert lease.valid and await client.lock(name).try_acquire_async() is None

    asyncio.run(main())


def test_a_coroutine_awaits_the_loss(client, name):
    async def main():
        async with client.lock(name) as lease:
            assert not await lease.lost.wait_async(0.01)
            asyncio.get_running_loop().call_soon(client.close, 0)
            await lease.lost

    with pytest.raises(claviger.LockLostError, match="closed"):
        asyncio.run(main())


def test_a_description_cannot_be_taken_for_a_held_lock_or_a_turn(client, name):
    with pytest.raises(TypeError, match="try_acquire"):
        bool(client.lock(name, timeout=0))
    for job in client.once(name, "v1"), client.once_per(name, "day"):
        with pytest.raises(TypeError, match=r"run\(task\)"):
            bool(job)


def test_a_lock_names_the_lease_for_the_methods_of_other_libraries(client, name):
    for attribute in "unlock", "lost", "token":
        with pytest.raises(AttributeError, match=r"lease = lock.acquire\(\)"):
            getattr(client.lock(name), attribute)
