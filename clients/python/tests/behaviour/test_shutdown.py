"""`close()` and running work."""

import asyncio
import os
import signal
import threading

import claviger
import pytest
from servers import LIMIT, LONG_TTL, until


class Gate:
    """Keeps work running until the test lets it go on."""

    def __init__(self):
        self.reached, self.opened = threading.Event(), threading.Event()

    def stay(self):
        self.reached.set()
        assert self.opened.wait(LIMIT)


def begin_closing(client, threads, timeout=None):
    closing = threads.submit(client.close, timeout)
    until(lambda: client._contexts.is_closed)
    return closing


def test_a_running_job_takes_locks_and_succeeds_while_stand_bys_leave(client, server, name, threads, caplog):
    def row():
        with client.lock(name + "/row") as lease, client.pool(name + "/pool", ["a"]):
            client.records.put(name, "a", guard=lease)

    def task(attempt):
        gate.stay()
        row()
        threads.submit(row).result(LIMIT)
        assert attempt.lease.valid
        return client.once(name + "/nested", "v1").run(lambda _: "done").text

    gate, job = Gate(), client.once(name, "v1")
    running = threads.submit(job.run, task)
    assert gate.reached.wait(LIMIT)
    stand_by = threads.submit(job.run, pytest.fail)
    until(lambda: server.waiters(name))
    closing = begin_closing(client, threads)
    assert isinstance(stand_by.exception(LIMIT), claviger.RejectedError)
    with pytest.raises(claviger.RejectedError, match="closed"):
        client.once(name + "/new", "v1").run(pytest.fail)
    assert not closing.done()
    gate.opened.set()
    assert running.result(LIMIT).text == "done" and closing.result(LIMIT) is None
    assert server.is_free(name) and "lost" not in caplog.text
    with pytest.raises(claviger.RejectedError, match="closed"):
        row()


def in_a_block(lock, work):
    with lock:
        work()


def in_the_block_of_a_lease(lock, work):
    with lock.acquire():
        work()


def decorated(lock, work):
    lock(work)()


def by_hand(lock, work):
    lock.acquire()
    work()
    lock.release()


USES = [in_a_block, in_the_block_of_a_lease, decorated, by_hand]


@pytest.mark.parametrize("use", USES)
@pytest.mark.parametrize("kind", ["lock", "pool"])
def test_work_keeps_its_lock_and_a_waiter_never_begins(client, server, name, threads, use, kind):
    gate, lock = Gate(), client.lock(name) if kind == "lock" else client.pool(name, ["a"])
    running = threads.submit(use, lock, gate.stay)
    assert gate.reached.wait(LIMIT)
    waiter = threads.submit(in_a_block, lock, pytest.fail)
    until(lambda: server.waiters(name))
    closing = begin_closing(client, threads)
    assert not server.is_free(name)
    gate.opened.set()
    running.result(LIMIT), closing.result(LIMIT)
    assert isinstance(waiter.exception(LIMIT), claviger.RejectedError)
    until(lambda: server.is_free(name))


@pytest.mark.parametrize("use", USES)
def test_a_signal_handler_does_not_wait_for_the_work_that_it_interrupts(client, server, name, use):
    def work():
        os.kill(os.getpid(), signal.SIGUSR1)
        until(lambda: client._contexts.is_closed)
        with client.lock(name + "/row"):
            assert not server.is_free(name)

    before = signal.signal(signal.SIGUSR1, lambda *_: client.close(timeout=None))
    try:
        use(client.lock(name), work)
    finally:
        signal.signal(signal.SIGUSR1, before)
    assert server.is_free(name)


@pytest.mark.parametrize("looks", [False, True])
def test_after_the_timeout_only_work_that_has_heard_the_request_to_stop_fails(client, server, name, threads, caplog, looks):
    def task(attempt):
        gate.stay()
        client.records.put(name, "a", guard=attempt.lease)
        assert not looks or attempt.lease.lost

    gate = Gate()
    running = threads.submit(client.once(name, "v1").run, task)
    assert gate.reached.wait(LIMIT)
    client.close(timeout=0)
    until(lambda: "still runs 0 s after close()" in caplog.text)
    assert not server.is_free(name)
    gate.opened.set()
    assert isinstance(running.exception(LIMIT), claviger.LockLostError if looks else type(None))
    with server.connect() as other:
        assert other.once(name, "v1").run(lambda _: None).ran == looks


def test_after_the_timeout_the_lease_of_a_thread_that_has_ended_is_released(client, server, name, threads):
    lease = threads.submit(client.lock(name).acquire).result(LIMIT)
    threads.shutdown()
    client.close(timeout=0)
    assert lease.lost and server.is_free(name)


@pytest.mark.parametrize("awaits", [True, False])
def test_the_tasks_of_a_loop_finish(client, server, name, awaits):
    async def nested(_):
        async with client.lock(name + "/row"):
            return "done"

    async def task(_):
        began.append(True)
        await asyncio.to_thread(until, lambda: client._contexts.is_closed)
        return (await asyncio.ensure_future(client.once(name + "/nested", "v1").run_async(nested))).text

    async def main():
        running = asyncio.ensure_future(client.once(name, "v1").run_async(task))
        await asyncio.to_thread(until, lambda: began)
        if awaits:
            await client.close_async(timeout=None)
            assert server.is_free(name)
        else:
            client.close(timeout=None)
        return (await running).text

    began = []
    assert asyncio.run(main()) == "done"


def test_a_handler_that_uninstalls_itself_leaves_the_interrupted_work_its_lease(server, client, name):
    before = signal.signal(signal.SIGUSR1, lambda *_: (signal.signal(signal.SIGUSR1, before), client.close(LIMIT)))
    lease = client.lock(name).acquire()
    signal.raise_signal(signal.SIGUSR1)
    assert not server.is_free(name)
    lease.release()


def test_a_lease_whose_thread_still_works_outlasts_the_timeout(server, client, name, threads, caplog):
    lease = client.lock(name, ttl=LONG_TTL).acquire()
    threads.submit(client.close, 0).result(LIMIT)
    until(lambda: any(repr(name) in each and "release it before close()" in each for each in caplog.messages))
    assert not server.is_free(name)
    assert lease.lost
    with pytest.raises(claviger.LockLostError, match="timeout of close"):
        lease.release()
    assert server.is_free(name)


@pytest.mark.real
def test_S1_such_a_lease_is_renewed_until_its_thread_ends(server, client, name, threads):
    lease = threads.submit(client.lock(name, ttl=3).acquire).result(LIMIT)
    client.close(0)
    with server.connect() as other, pytest.raises(claviger.LockBusyError):
        other.lock(name).acquire(timeout=4)
    threads.shutdown()
    until(lambda: server.is_free(name))
    assert lease.lost
