"""A faulty network, a restart, and a failover, beyond clients/scenarios.txt."""

import asyncio
import contextlib
import datetime
import time

import claviger
import pytest
from claviger import _invocation, _patrol, _renewals
from claviger._store import RecordStore
from servers import LIMIT, Server, command, reserved_port, until


def test_S7_a_suspended_machine_finds_its_validity_ended(client, name, monkeypatch):
    lease, now = client.lock(name).acquire(), time.time
    with monkeypatch.context() as resumed:
        resumed.setattr(time, "time", lambda: now() + 31)
        assert lease.lost
    assert not lease.valid


def test_S7_after_a_suspension_all_of_many_locks_signal_their_loss(client, name, monkeypatch):
    monkeypatch.setattr(_patrol, "_CHECKS_PER_ROUND", 0)
    lost, now = [], time.time
    leases = [client.lock(f"{name}/{number}", ttl=30, on_lost=lost.append).acquire() for number in range(3)]
    patrol = client._contexts.current().patrol
    until(lambda: patrol._skew and len(patrol._checks) == len(leases))
    for each in list(patrol._checks):
        each.__self__._timer.cancel()  # As if it stood still.
    with monkeypatch.context() as resumed:
        resumed.setattr(time, "time", lambda: now() + 31)
        until(lambda: len(lost) == len(leases))


def test_a_lock_is_renewed_if_its_first_check_overtakes_the_start(client, name, monkeypatch):
    start = _renewals.LeaseRenewer.start
    monkeypatch.setattr(_renewals.LeaseRenewer, "start", lambda renewer: (renewer._check(), start(renewer)))
    with client.lock(name, timeout=LIMIT) as lease:
        assert lease.valid


def test_K4_an_error_says_whether_the_write_perhaps_happened(client, proxy, name):
    with claviger.connect(proxy.url, connect_timeout=0.2) as faulty:
        proxy("refuse")
        with pytest.raises(claviger.UnavailableError, match="refused.*Nothing was changed") as failed:
            faulty.records.put(name, "a")
        assert not failed.value.maybe_applied
        proxy("heal")
        proxy("hold", "TO_CLIENT")
        with pytest.raises(claviger.UnavailableError, match="perhaps") as failed:
            faulty.records.put(name, "b")
        assert failed.value.maybe_applied and until(lambda: client.records.get(name)).text == "b"


@pytest.mark.parametrize(("fault", "cause"), [(["refuse"], "connection refused"), (["hold", "TO_SERVER"], "no answer")])
def test_a_single_try_does_not_wait_for_a_server_that_has_gone(proxy, name, threads, fault, cause):
    with claviger.connect(proxy.url, connect_timeout=3600, reconnect_timeout=3600) as client:
        lock = client.lock(name)
        lock.acquire().release()
        proxy(*fault)
        if fault == ["refuse"]:
            proxy("cut")
        tries = [
            lock.try_acquire,
            lock.locked,
            lock.skip_if_taken(pytest.fail),
            lambda: asyncio.run(lock.try_acquire_async()),
            client.lock(name, timeout=0).acquire,
            client.pool(name, ["a"]).try_acquire,
            lambda: client.once(name, "v1", timeout=0).run(pytest.fail),
        ]
        for tried in [threads.submit(each) for each in tries]:
            with pytest.raises(claviger.UnavailableError, match=cause):
                tried.result(LIMIT)
        proxy("heal")


def test_L10_a_connection_that_died_in_silence_costs_no_call(server, proxy, name, threads):
    calls = [
        lambda client: client.lock(name + "a").try_acquire().release(),
        lambda client: client.lock(name + "b", timeout=1).acquire().release(),
        lambda client: client.lock(name + "c").locked(),
        lambda client: client.pool(name + "d", ["a"]).try_acquire().release(),
        lambda client: client.once(name + "e", "v1", timeout=0).run(lambda _: None),
    ]
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(claviger.connect(proxy.url, connect_timeout=LIMIT)) for _ in calls]
        for client in clients:
            client.records.get(name)
        proxy("dropIdle", 0)
        for called in [threads.submit(call, client) for call, client in zip(calls, clients)]:
            called.result(LIMIT)


@pytest.fixture
def away(proxy, monkeypatch):
    """A client with short default timeouts, whose server is not reachable."""
    monkeypatch.setattr("claviger._settings.CONNECT_TIMEOUT", 0.05)
    proxy("refuse")
    with claviger.connect(proxy.url) as client:
        yield client


def _times(gap):
    now = datetime.datetime.now(datetime.UTC).replace(microsecond=0)
    return now, now + datetime.timedelta(seconds=gap)


def test_O21_a_scheduled_start_outlasts_an_outage(away, proxy, name, threads, caplog):
    async def work(attempt):
        return attempt.key

    jobs = [away.once_at(name, *_times(3600)), away.once_per(name + "a", "month", zone=datetime.UTC)]
    runs = [threads.submit(jobs[0].run, lambda attempt: attempt.key), threads.submit(asyncio.run, jobs[1].run_async(work))]
    until(lambda: caplog.text.count("goes on trying") == 2)
    assert caplog.text.count("give the job timeout=") == 1
    proxy("heal")
    assert [each.result(LIMIT).text for each in runs] == [job.key for job in jobs]


def test_O21_a_start_gives_up_at_its_next_time_after_an_hour_or_at_a_limit(away, proxy, name, threads, monkeypatch):
    def fails(job, names_option=False):
        failure = threads.submit(job.run, pytest.fail).exception(LIMIT)
        assert isinstance(failure, claviger.UnavailableError)
        assert ("outlast_outages=True" in str(failure)) == names_option

    fails(away.once_at(name, *_times(1)))
    fails(away.once_per(name, "month", timeout=1), names_option=True)
    fails(away.once_at(name, *_times(1), timeout=3600, outlast_outages=True))
    fails(away.once(name, "v1"))
    monkeypatch.setattr(_invocation, "MAX_OUTAGE", 0.1)
    fails(away.once_at(name, *_times(3600)))
    fails(away.once(name, "v1", outlast_outages=True))


def test_O21_a_scheduled_time_and_the_option_outlast_an_outage_beyond_all_timeouts(client, proxy, name, run, threads, caplog):
    proxy("refuse")
    options = {"timeout": 0.01, "outlast_outages": True}
    with claviger.connect(proxy.url, connect_timeout=0.05) as away, client.lock(name):
        jobs = [away.once(name + "a", "k", **options), away.once_at(name + "b", *_times(3600), timeout=0.01)]
        calls = [threads.submit(run, job, lambda _: None) for job in jobs]
        busy = threads.submit(run, away.once(name, "k", **options), pytest.fail)
        until(lambda: caplog.text.count("goes on trying") == 3)
        proxy("heal")
        assert all(call.result(LIMIT).ran for call in calls)
        # The error names a time, so the outage has not used up the timeout.
        with pytest.raises(claviger.LockBusyError, match="taken after "):
            busy.result(LIMIT)


def test_a_shutdown_ends_a_start_that_waits_for_a_server(away, name, threads, caplog):
    waiting = threads.submit(away.once_at(name, *_times(3600)).run, pytest.fail)
    until(lambda: "goes on trying" in caplog.text)
    away.close()
    assert isinstance(waiting.exception(LIMIT), claviger.RejectedError)


def test_O3_an_outage_before_the_task_uses_no_attempt(client, name, monkeypatch):
    def unanswered(store, key, value, *more, put=RecordStore.put):
        version = put(store, key, value, *more)
        if value.startswith(b"format=1&state=running") and not failed:
            failed.append(key)
            fail()
        return version

    def fail(*_):
        raise claviger.UnavailableError("no answer", maybe_applied=True)

    failed = []
    monkeypatch.setattr(RecordStore, "put", unanswered)
    monkeypatch.setattr(RecordStore, "delete", fail)
    assert client.once_at(name, *_times(3600), attempts=1).run(lambda attempt: str(attempt.number)).text == "1" and failed


def test_O3_a_job_does_not_start_if_its_summary_shows_that_the_lock_is_lost(client, name, monkeypatch):
    def refusing(store, key, *more, put=RecordStore.put):
        if key.endswith("/ "):
            grants.add(more[-1])
        if key.endswith("/ ") and not events:
            events.append("refused")
            raise claviger.LockLostError("the guard is not held")
        return put(store, key, *more)

    events, grants = [], set()
    monkeypatch.setattr(RecordStore, "put", refusing)
    client.once_at(name, *_times(3600), attempts=1).run(lambda attempt: events.append((attempt.number, len(grants))))
    assert events == ["refused", (1, 2)]


def test_short_locks_open_no_connections_of_their_own(client, name, monkeypatch):
    opened = []
    connect = claviger._sockets.Socket.connect
    monkeypatch.setattr("claviger._sockets.Socket.connect", lambda *more: opened.append(1) or connect(*more))
    for _ in range(10):
        with client.lock(name):
            time.sleep(0.1)
    assert len(opened) < 8


def _survives(client, name, threads, server, fault, native_url):
    """A waiter of the Java client stands between two of this package."""

    def in_python():
        with client.lock(name) as following:
            return following.token

    def in_java():
        return int(command("run", "--url", native_url, name, "--", "printenv", "CLAVIGER_TOKEN").stdout)

    waiting = []
    with client.lock(name, ttl=120) as lease:
        for waiter in (in_python, in_java, in_python):
            waiting.append(threads.submit(waiter))
            until(lambda: server.waiters(name) == len(waiting))
        fault()
        client.records.put(name, "still held", guard=lease)
        assert not any(each.done() for each in waiting)
    tokens = [lease.token, *(each.result(LIMIT) for each in waiting)]
    assert tokens == sorted(set(tokens))


def test_H5_a_holder_and_the_queue_survive_a_restart(tmp_path, name, threads):
    with Server(tmp_path) as server, claviger.connect(server.url, connect_timeout=LIMIT) as client:
        _survives(client, name, threads, server, lambda: (server.kill(), server.start()), server.native_url)


def test_H5_H1_a_holder_and_the_queue_survive_the_death_of_the_leader(tmp_path, name, threads):
    with contextlib.ExitStack() as stack:
        ports = {node: stack.enter_context(reserved_port()).getsockname()[1] for node in "abc"}
        members = ",".join(f"{node}=127.0.0.1:{port}" for node, port in ports.items())
        nodes = {
            node: stack.enter_context(Server(tmp_path / node, "--node", node, "--cluster", members)) for node in ports
        }

        def leading():
            status = command("cluster", "status", "--url", nodes["a"].native_url).stdout
            return [nodes[line.split()[0]] for line in status.splitlines() if line.split()[2:3] == ["leads"]]

        for node in nodes.values():
            node.ready()
        leader = until(leading)[0]
        urls = [leader.url, *(node.url for node in nodes.values() if node is not leader)]
        client = stack.enter_context(claviger.connect(urls, connect_timeout=LIMIT))
        native_url = "claviger://" + ",".join(f"127.0.0.1:{node.native_port}" for node in nodes.values())
        _survives(client, name, threads, leader, leader.kill, native_url)
