"""Decorators, the methods of other libraries, pools, listings and warnings."""

import asyncio
import copy
import inspect
import json
import time

import claviger
import pytest
from claviger.testing import MemoryServer
from servers import LIMIT, until


def test_a_decorator_holds_the_lock_for_the_work_of_each_call(client, server, name):
    lock = client.lock(name)

    @lock
    def plain(number: int):
        return number, server.is_free(name)

    @lock
    async def coroutine():
        return server.is_free(name)

    @lock
    def generator():
        yield server.is_free(name)

    assert (plain(1), asyncio.run(coroutine()), list(generator())) == ((1, False), False, [False])
    assert list(inspect.signature(plain).parameters) == ["number"] and server.is_free(name)
    with pytest.raises(TypeError, match="after the release"):
        lock(lambda: coroutine())()


def test_a_call_is_skipped_only_for_its_own_lock(client, name):
    async def coroutine():
        return 1

    skipping = client.lock(name).skip_if_taken
    with client.lock(name):
        assert skipping(pytest.fail)() is None and asyncio.run(skipping(coroutine)()) is None
    assert asyncio.run(skipping(coroutine)()) == 1
    with pytest.raises(claviger.LockBusyError):
        skipping(lambda: client.lock(name, timeout=0).acquire())()


def test_release_is_for_the_thread_or_task_that_has_acquired(client, name, threads):
    lock = client.lock(name)
    assert not lock.locked() and lock.acquire(blocking=False) and lock.locked()
    assert threads.submit(lock.acquire, blocking=False).result() is None
    assert isinstance(threads.submit(lock.acquire, timeout=0.01).exception(), claviger.LockBusyError)
    for stranger in threads.submit(lock.release), threads.submit(copy.deepcopy(lock).release):
        assert isinstance(stranger.exception(), RuntimeError)
    lock.release()
    with pytest.raises(RuntimeError, match="has not acquired"):
        lock.release()

    async def main():
        await lock.acquire_async()
        await lock.release_async()
        return await lock.locked_async()

    assert not asyncio.run(main())


def test_K3_a_name_and_a_token_are_a_guard(client, name):
    with client.lock(name + " ü=&") as lease:
        guard = json.loads(json.dumps((lease.name, lease.token)))
        client.records.put(name, "a", guard=guard)
    with pytest.raises(claviger.LockLostError):
        client.records.delete(name, guard=guard)
    with pytest.raises(TypeError, match="lease.name, lease.token"):
        client.records.put(name, "b", guard=lease.token)


def test_K7_a_listing_has_all_pages_in_order(client, name):
    keys = sorted(f"{name}/{number} +&%ü\n😀" for number in range(55))
    for key in [*keys, name]:
        client.records.put(key, key)
    assert [(each.key, each.text) for each in client.records.list(name + "/")] == list(zip(keys, keys))
    assert [each.key for each in asyncio.run(client.records.list_async(name, after=keys[3], limit=2))] == keys[4:6]


def test_O6_a_run_is_forgotten_unless_it_is_running(client, name):
    job = client.once(name, "v1")

    def task(attempt):
        with pytest.raises(claviger.RejectedError, match="is running"):
            job.forget()
        return str(attempt.number)

    assert not job.forget() and job.run(task) and asyncio.run(job.forget_async())
    assert job.run(task) == claviger.Outcome(True, "v1", b"1")


def test_S15_K5_time_ends_a_minimum_time_a_record_and_a_wait(client, server, name, threads):
    client.records.put(name, "a", ttl=0.3)
    client.lock(name, at_least=0.3).acquire().release()
    with client.lock(name + "/busy"):
        waiting = threads.submit(client.lock(name + "/busy", timeout=0.3).acquire)
        server.advance(0.4)
        assert isinstance(waiting.exception(LIMIT), claviger.LockBusyError)
    assert client.records.get(name) is None and client.lock(name, timeout=LIMIT).acquire()


@pytest.mark.http
def test_a_deadlock_of_actors_is_refused(client, server, name, threads):
    with client.lock(name + "a", actor=name + "1"), client.lock(name + "b", actor=name + "2") as second:
        waiting = threads.submit(client.lock(name + "b", actor=name + "1").acquire)
        until(lambda: server.waiters(name + "b"))
        with pytest.raises(claviger.RejectedError) as refused:
            client.lock(name + "a", actor=name + "2").acquire()
        second.release()
        assert refused.value.code == "deadlock" and waiting.result(LIMIT)


def test_I1_each_holder_of_a_pool_has_its_own_item(client, server, name, threads):
    pool, inside = client.pool(name, ["a/1", "b"]), set()

    def work(_):
        with pool as lease:
            assert lease.item not in inside
            inside.add(lease.item)
            time.sleep(0.005)
            inside.remove(lease.item)

    list(threads.map(work, range(16)))
    with pool as first, pool as second:
        assert (first.item, first.name, second.item) == ("a/1", f"{name}/.item/a%2F1", "b")
        assert pool.try_acquire() is None
    assert server.is_free(name) and server.is_free(first.name)


def test_I1_each_coroutine_of_a_pool_has_its_own_item(client, server, name):
    pool, inside = client.pool(name, ["a", "b"]), set()

    async def work():
        async with pool as lease:
            assert lease.item not in inside
            inside.add(lease.item)
            await asyncio.sleep(0.005)
            inside.remove(lease.item)

    async def main():
        await asyncio.gather(*(work() for _ in range(16)))
        async with pool as first, await pool.acquire_async() as second:
            assert (first.item, second.item, await pool.try_acquire_async()) == ("a", "b", None)

    asyncio.run(main())
    assert server.is_free(name)


def test_I4_a_pool_changes_its_items_only_while_it_is_idle(client, name):
    with client.pool(name, ["a", "b"]):
        with client.pool(name, ["b", "a"]) as lease:
            assert lease.item == "b"
        for items in ["a", "c"], ["a"]:
            with pytest.raises(claviger.RejectedError, match="in use with the items b,a"):
                client.pool(name, items).acquire()
    with client.pool(name, ["c"]) as lease:
        assert lease.item == "c"


def test_I1_an_item_outlasts_its_permit(client, server, name):
    with pytest.raises(claviger.LockLostError), client.pool(name, ["a"], at_least=600) as lease:
        server.revoke(name)
        assert lease.lost.wait(LIMIT)
    with pytest.raises(claviger.LockBusyError, match="all items"):
        client.pool(name, ["a"], timeout=0.3).acquire()
    until(lambda: server.is_free(name))


@pytest.mark.real
def test_I1_python_and_the_command_share_a_pool(client, server, name):
    with client.pool(name, ["a/ü", "b"]):
        assert server.command("run", "--one-of", "a/ü,b", name, "--", "printenv", "CLAVIGER_SLOT").stdout == "b\n"
        assert server.command("run", "--one-of", "a/ü,c", name, "--", "true").returncode == 123
        with client.pool(name, ["a/ü", "b"]) as second:
            assert second.item == "b"


def test_O44_a_key_that_cannot_identify_a_run_is_refused_but_one_from_data_is_not(recwarn):
    client = MemoryServer().connect()
    for key in "day", "Weekly", "0 3 * * *", "0 0 3 ? * MON", "@daily", "${VERSION}", "None", f"invoice {object()}":
        with pytest.raises(ValueError, match="of the job 'migrate'"):
            client.once("migrate", key)
    with pytest.raises(ValueError, match="not set or replaced"):
        client.once("migrate", "{version}")
    for key in "$x", "null", "None of them", "daily/7", "@emily", "1 2 3 4 5", "3 * 4 = 12", "50%OFF%", "{version}".upper(), "price ${x}".upper():
        assert client.once("migrate", key).key == key
    assert not recwarn


@pytest.mark.parametrize("key", ["v42\n", "\ufeffv42", "b'v42'"])
def test_an_odd_key_gets_a_warning_and_keeps_its_meaning(key):
    with pytest.warns(UserWarning, match="of the job 'migrate'") as seen:
        assert MemoryServer().connect().once("migrate", key).key == key
    assert seen[0].filename == __file__


def test_a_result_that_is_not_kept_gets_a_warning(client, name, caplog):
    assert client.once(name, "v1").run(lambda _: {"rows": 1}).result is None
    assert "has returned a dict" in caplog.text
