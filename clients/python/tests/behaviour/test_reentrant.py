"""Nested locks, with and without reentrant=True."""

import asyncio
import concurrent.futures
import contextvars

import claviger
import pytest
from servers import LIMIT, until


def test_a_nested_block_shares_the_grant_and_leaves_it_held(client, server, name, caplog):
    lock = client.lock(name, reentrant=True)
    with client.lock(name) as outer:
        with lock as inner, lock as innermost:
            assert inner.valid and inner.token == innermost.token == outer.token
        assert outer.valid and not inner.valid and not inner.lost and not server.is_free(name)
    assert server.is_free(name) and not caplog.text


def test_decorated_calls_and_acquire_nest(client, server, name):
    lock = client.lock(name, reentrant=True, timeout=0)
    factorial = lock.skip_if_taken(lambda number: number * factorial(number - 1) if number else 1)
    assert factorial(5) == 120
    lock.acquire()
    lock.acquire()
    lock.release()
    assert not server.is_free(name)
    lock.release()
    assert server.is_free(name)


def test_a_task_can_take_the_lock_of_its_job(client, name, run):
    def task(attempt):
        with client.lock(name, reentrant=True, timeout=0) as lease:
            return str(lease.token == attempt.lease.token)

    assert run(client.once(name, "v1"), task).text == "True"


def test_S1_other_threads_tasks_and_requests_stay_out(client, name, threads):
    lock = client.lock(name, reentrant=True)

    async def with_a_child():
        async with lock, lock:
            return await asyncio.create_task(lock.try_acquire_async())

    assert asyncio.run(with_a_child()) is None
    with lock:
        assert threads.submit(contextvars.copy_context().run, lock.try_acquire).result(LIMIT) is None
    # A thread of a web server's pool serves each request in a context of its own.
    with contextvars.Context().run(lock.acquire):
        assert contextvars.Context().run(lock.try_acquire) is None


def as_asgiref(thread, context, call):
    """Calls in another thread with a copy of a context, and then writes the changes back, as `sync_to_async` does."""
    copy = context.copy()
    result = thread.submit(copy.run, call).result(LIMIT)
    for variable, value in copy.items():
        context.run(variable.set, value)
    return result


def test_a_holder_nests_after_another_thread_has_taken_a_lock_for_it(client, name, threads):
    context, lock = contextvars.Context(), client.lock(name, reentrant=True, timeout=0)
    with context.run(lock.acquire) as outer:
        for _ in range(20):
            as_asgiref(threads, context, client.lock(f"{name}/other")(lambda: None))
        with context.run(lock.acquire) as inner:
            assert inner.token == outer.token


def test_S1_two_tasks_that_call_through_one_thread_do_not_share_a_grant(client, name):
    parent, lock = contextvars.Context(), client.lock(name, reentrant=True)
    with concurrent.futures.ThreadPoolExecutor(1) as thread, as_asgiref(thread, parent, client.lock(f"{name}/other").acquire):
        first, second = parent.copy(), parent.copy()
        with as_asgiref(thread, first, lock.acquire):
            assert as_asgiref(thread, second, lock.try_acquire) is None


@pytest.mark.parametrize(
    "outer, inner, is_covered",
    [
        ({"mode": "write"}, {"mode": "read"}, True),
        ({"mode": "read"}, {"mode": "read"}, True),
        ({"mode": "read"}, {"mode": "write"}, False),
        ({"limit": 3}, {"limit": 3}, True),
        ({"limit": 3}, {}, False),
        ({"capacity": 4, "permits": 2}, {"capacity": 4, "permits": 3}, False),
    ],
)
def test_the_outer_lock_must_cover_the_inner_one(client, name, outer, inner, is_covered):
    with client.lock(name, **outer) as lease:
        if is_covered:
            with client.lock(name, reentrant=True, **inner) as nested:
                assert nested.token == lease.token
        else:
            with pytest.raises(claviger.RejectedError, match="holds it with another"):
                client.lock(name, reentrant=True, **inner).acquire()


def test_S7_a_loss_reaches_the_inner_lease(client, server, name):
    losses, outer = [], client.lock(name).acquire()
    inner = client.lock(name, reentrant=True, on_lost=losses.append).acquire()
    server.revoke(name)
    assert inner.lost.wait(LIMIT) and until(lambda: losses) == [inner]
    with pytest.raises(claviger.LockLostError):
        client.lock(name, reentrant=True).acquire()
    for lease in inner, outer:
        with pytest.raises(claviger.LockLostError):
            lease.release()


def test_an_inner_lease_ends_with_the_outer_one_or_at_its_own_limit(client, server, name):
    with client.lock(name) as outer:
        inner = client.lock(name, reentrant=True).acquire()
        with pytest.raises(claviger.LockLostError, match="at_most"), client.lock(name, reentrant=True, at_most=0.2) as short:
            short.lost.wait(LIMIT)
        assert outer.valid
    with pytest.raises(claviger.LockLostError, match="released first"):
        inner.release()
    assert server.is_free(name)


@pytest.mark.parametrize("outer, inner", [({}, {}), ({"mode": "read"}, {"mode": "write"}), ({"capacity": 3, "permits": 2},) * 2])
def test_O43_a_request_that_would_wait_for_its_own_block_is_refused(client, server, name, outer, inner):
    for enclosing in lambda: client.lock(name, **outer), client.lock(name, **outer).acquire:
        with enclosing() as lease:
            with pytest.raises(claviger.RejectedError, match="wait for itself.*reentrant=True") as refused:
                client.lock(name, **inner).acquire()
            with pytest.raises(claviger.LockBusyError):
                client.lock(name, timeout=0.01, **inner).acquire()
            assert refused.value.code == "deadlock" and lease.valid
    assert server.is_free(name)


def test_so_is_one_within_its_job_or_after_a_lease_that_nothing_else_can_release(client, name):
    for inner in client.lock(name).acquire, lambda: client.once(name, "v2").run(pytest.fail):
        with pytest.raises(claviger.RejectedError, match="wait for itself"):
            client.once(name, "v1").run(lambda _, inner=inner: inner())
    (lock := client.lock(name)).acquire()
    with pytest.raises(claviger.RejectedError, match="wait for itself"):
        lock.acquire()
    lock.release()


def test_a_request_that_can_be_granted_waits(client, server, name, threads):
    lock = client.lock(name)
    lease = lock.acquire()
    threads.submit(lambda: until(lambda: server.waiters(name)) and lease.release())
    lock.acquire().release()

    async def with_a_child():
        async with lock:
            child = asyncio.ensure_future(lock(asyncio.sleep)(0))
            await asyncio.to_thread(until, lambda: server.waiters(name))
        await child

    asyncio.run(with_a_child())
    for shared in client.lock(name, mode="read"), client.lock(name, limit=2):
        with shared, shared as inner:
            assert inner.valid
