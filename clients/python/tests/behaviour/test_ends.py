"""When a lock ends: `until`, forgotten leases, and a release in another thread or task."""

import asyncio
import concurrent.futures
import contextlib
import gc
import time

import claviger
import pytest
from claviger import _holds
from claviger.testing import MemoryServer
from servers import LIMIT, until

KINDS = {
    "lock": lambda client, name, **options: client.lock(name, **options),
    "limit": lambda client, name, **options: client.lock(name, limit=2, **options),
    "reader": lambda client, name, **options: client.lock(name, mode="read", **options),
    "pool": lambda client, name, **options: client.pool(name, ["a"], **options),
}
each_kind = pytest.mark.parametrize("describe", KINDS.values(), ids=KINDS)


@each_kind
def test_E1_returned_work_keeps_a_lock_unless_it_ends_with_its_block(client, server, name, describe):
    work = describe(client, name)(lambda: concurrent.futures.Future())()
    assert not server.is_free(name)
    work.set_result(None)
    until(lambda: server.is_free(name))
    for end in "block", "ttl":
        assert not describe(client, name, until=end)(lambda: concurrent.futures.Future())().done()
        assert server.is_free(name)
    with pytest.raises(ValueError, match="until must be"):
        describe(client, name, until="end")


def test_E3_a_lease_that_ends_with_its_ttl_needs_no_release(client, server, name, caplog):
    names = [f"{name}/{kind}" for kind in KINDS]
    leases = [describe(client, each, ttl=2, until="ttl").acquire() for each, describe in zip(names, KINDS.values())]
    assert client.lock(name, ttl=2, until="ttl").try_acquire()  # Its lease is garbage at once.
    assert client.lock(name, ttl=2, until="ttl").acquire()  # So its own thread waits for it, as in a throttle.
    until(lambda: all(map(server.is_free, names)))
    for lease in leases:
        for call in lease.check, lease.renew, lease.release:
            with pytest.raises(claviger.LockLostError, match="its ttl has passed"):
                call()
    assert name not in caplog.text


@each_kind
def test_E3_only_renew_extends_such_a_lease(describe):
    with MemoryServer() as memory:
        lease = describe(memory.connect(), "a", ttl=600, until="ttl").acquire()
        for renew in lease.renew, lambda: asyncio.run(lease.renew_async()):
            memory.advance(400)
            assert 0 < lease.remaining < 200
            renew()
            assert lease.remaining > 400
        memory.advance(599)
        assert not lease.valid and memory.is_held("a")  # The holder's margin does not shorten the lock.
        memory.advance(1)
        assert not memory.is_held("a")


def test_E3_renew_reaches_the_server_and_shows_a_revocation(client, server, name):
    for lease in client.lock(name, ttl=12, until="ttl").acquire(), client.pool(name + "/pool", ["a"], ttl=12, until="ttl").acquire():
        time.sleep(1.1)  # A database relies on a heartbeat of a twelfth of the ttl ago.
        before = lease.remaining
        lease.renew()
        assert lease.remaining > before
        server.revoke(lease.name)
        with pytest.raises(claviger.LockLostError):
            until(lease.renew)
    with client.lock(name + "/plain") as outer, client.lock(outer.name, reentrant=True) as inner:
        inner.renew()
    with pytest.raises(claviger.LockLostError, match="released"):
        outer.renew()


@pytest.mark.real
def test_E3_such_a_lease_outlasts_its_client_and_its_process(server, start, name):
    code = """
        client, name = claviger.connect(sys.argv[1]), sys.argv[2]
        client.lock(name + "/exit", ttl=LONG_TTL, until="ttl").acquire()
        client.pool(name + "/pool", ["a"], ttl=LONG_TTL, until="ttl").acquire()
        with claviger.connect(sys.argv[1]) as closed:
            kept, released = (closed.lock(name + each, ttl=LONG_TTL, until="ttl").acquire() for each in ("/close", "/released"))
        kept.check()
        released.release()
        """
    assert start(code, server.url, name).communicate(timeout=LIMIT) == ("", "")
    assert [server.is_free(name + each) for each in ("/exit", "/pool/.item/a", "/close", "/released")] == [False, False, False, True]


def test_E4_a_lease_ends_once_it_is_both_garbage_and_past_its_limit(client, server, name):
    slow = client.lock(name + "/slow", ttl=3, at_most=0.01).acquire()
    client.lock(name + "/daemon", ttl=3).acquire()
    client.lock(name + "/early", ttl=3, at_most=600).acquire()
    client.lock(name, ttl=3, at_most=0.3).acquire()
    client.pool(name + "/pool", ["a"], ttl=3, at_most=0.3).acquire()
    gc.collect()
    until(lambda: server.is_free(name) and server.is_free(name + "/pool"))
    assert not any(server.is_free(name + each) for each in ("/slow", "/daemon", "/early"))
    del slow
    until(lambda: server.is_free(name + "/slow"))


def test_a_thread_or_task_releases_the_lease_of_the_task_that_has_started_it(client, server, name):
    lock, inside = client.lock(name), []

    async def work(acquire, release):
        await acquire()
        inside.append(None)
        await asyncio.sleep(0.01)
        assert len(inside) == 1
        inside.pop()
        await release()

    async def main():
        await work(lock.acquire_async, lambda: asyncio.to_thread(lock.release))
        await work(lock.acquire_async, lambda: asyncio.ensure_future(lock.release_async()))

    asyncio.run(main())
    assert server.is_free(name)


def test_S1_a_release_without_a_grant_leaves_the_holder_alone(client, server, name, threads):
    lock = client.lock(name)
    lock.acquire().release()
    other = threads.submit(lock.acquire).result(LIMIT)
    with pytest.raises(RuntimeError, match=r"lease\.release\(\)"):
        lock.release()

    async def failing():
        try:
            await asyncio.to_thread(lock.acquire, timeout=0)
        finally:
            await asyncio.to_thread(lock.release)

    with concurrent.futures.ThreadPoolExecutor(1) as stranger:
        assert isinstance(stranger.submit(lock.release).exception(LIMIT), RuntimeError)
        assert isinstance(stranger.submit(asyncio.run, failing()).exception(LIMIT), RuntimeError)
        limit = client.lock(name + "/limit", limit=2)
        leases = [limit.acquire(), limit.acquire(), other]
        assert isinstance(stranger.submit(limit.release).exception(LIMIT), RuntimeError)
    for lease in leases:
        lease.check()
        lease.release()


def test_O43_a_nested_lock_behind_a_wrapper_is_refused_at_once(client, server, name):
    @contextlib.contextmanager
    def with_a_block():
        with client.lock(name):
            yield

    @contextlib.contextmanager
    def with_a_lease():
        lease = client.lock(name).acquire()
        try:
            yield
        finally:
            lease.release()

    class Advisory:
        def __enter__(self):
            self.lock = client.lock(name)
            self.lock.__enter__()

        def __exit__(self, *failure):
            self.lock.__exit__(*failure)

    @contextlib.asynccontextmanager
    async def asynchronous():
        async with client.lock(name):
            yield

    async def nest():
        async with asynchronous(), asynchronous():
            pass

    for wrapper in with_a_block, with_a_lease, Advisory:
        with pytest.raises(claviger.RejectedError, match="reentrant=True"), wrapper(), wrapper():
            pass
        with pytest.raises(claviger.RejectedError, match="reentrant=True"), contextlib.ExitStack() as stack:
            stack.enter_context(wrapper()), stack.enter_context(wrapper())
    for nested in with_a_block()(with_a_block()(print)), lambda: asyncio.run(nest()):
        with pytest.raises(claviger.RejectedError, match="reentrant=True"):
            nested()
    assert server.is_free(name)


def test_a_long_wait_for_the_callers_own_lease_is_reported(client, name, threads, caplog, monkeypatch):
    monkeypatch.setattr(_holds, "MAX_WAIT", 0.05)
    lease = client.lock(name).acquire()
    threads.submit(lambda: until(lambda: "reentrant=True" in caplog.text) and lease.release())
    client.lock(name).acquire().release()
