"""Watches of records and locks."""

import asyncio
import itertools

import claviger
import pytest
from claviger import Record, _watch, _watch_targets
from claviger._connections import ConnectionPool
from claviger._memory import MemoryBackend
from claviger._response import Response
from claviger.changes import Ended, Granted, Holder, LockSnapshot, Put, RecordSnapshot, Removed
from claviger.testing import MemoryServer
from servers import LIMIT, recipe, until


@pytest.mark.http
def test_W1_a_snapshot_comes_first_and_then_each_change(client, name):
    records, name = client.records, name + " +&ä"
    first = Record(name, b"\xff", records.put(name, b"\xff"))
    below, exact = records.watch(name), records.watch_key(name)
    assert next(below) == next(exact) == RecordSnapshot((first,))
    records.put("other/" + name, "unseen")
    second = Record(name + "/b", b"b", records.put(name + "/b", "b", ttl=0.05))
    assert [next(below), next(below)] == [Put(second), Removed(second.key, expired=True)]
    records.delete(name)
    assert next(below) == next(exact) == Removed(name, expired=False)


@pytest.mark.http
def test_W1_a_watch_of_locks_shows_grants_and_their_ends(client, name):
    watches = [client.watch(name + "/a"), client.watch_prefix(name)]
    assert [next(each) for each in watches] == 2 * [LockSnapshot(())]
    with client.lock(name + "/a", capacity=3, permits=2, timeout=0) as lease:
        holder = Holder(lease.name, lease.token, 2, "the test")
        assert next(client.watch(lease.name)) == LockSnapshot((holder,))
    for watch in watches:
        granted, ended = next(watch), next(watch)
        assert (granted, ended.holder, ended.cause) == (Granted(holder), holder, "released")


@pytest.mark.http
def test_the_records_of_jobs_appear_only_on_request(client, name):
    general, own = client.records.watch("."), client.records.watch(".claviger/once/" + name)
    next(general), next(own)
    client.once(name, "v1").run(lambda _: None)
    client.records.put("." + name, "a")
    assert next(general).record.key == "." + name
    assert "state=running" in next(own).record.text


@pytest.mark.http
def test_a_cancelled_wait_loses_no_change(client, name):
    async def watched():
        texts = []
        async with client.records.watch(name) as watch:
            await watch.__anext__()
            for _ in range(2):
                with pytest.raises(asyncio.TimeoutError):
                    await asyncio.wait_for(watch.__anext__(), 0.05)
            for text in "abc":
                await client.records.put_async(name, text)
            async for change in watch:
                texts.append(change.record.text)
                if len(texts) == 3:
                    watch.close()
        return texts

    assert asyncio.run(watched()) == ["a", "b", "c"]


def test_a_waiting_loop_ends_with_its_watch_or_its_client(client, name, threads):
    watches, seen = [client.watch(name), client.records.watch(name)], []
    loops = [threads.submit(seen.extend, watch) for watch in watches]
    until(lambda: len(seen) == 2)
    for closed, loop in zip([watches[0], client], loops):
        assert not loop.done()
        closed.close()
        loop.result(LIMIT)
    with pytest.raises(claviger.RejectedError, match="closed"):
        client.watch(name)


@pytest.mark.real
def test_the_example_of_the_guide(server, client, start):
    output = start(recipe("settings.py"), CLAVIGER_URL=server.url).stdout
    assert output.readline() == "{}\n"
    client.records.put("config/mode", "quiet")
    assert output.readline() == "{'config/mode': 'quiet'}\n"
    client.records.delete("config/mode")
    assert output.readline() == "{}\n"


@pytest.mark.real
@pytest.mark.http
def test_a_snapshot_can_be_large_up_to_its_limit(client, name, caplog):
    for number in range(12):
        client.records.put(f"{name}/{number:02}", 380_000 * "a")
    assert len(next(client.records.watch(name + "/0")).records) == 10
    with pytest.raises(claviger.RejectedError, match="longer prefix"):
        next(client.records.watch(name))
    until(lambda: "The watch has ended" in caplog.text)
    for number in range(12):
        client.records.delete(f"{name}/{number:02}")


@pytest.mark.real
@pytest.mark.http
def test_W3_only_a_watch_that_has_begun_outlasts_an_outage(client, proxy, name, threads, caplog):
    with claviger.connect(proxy.url, reconnect_timeout=0.1) as cut_off:
        watch = cut_off.records.watch(name)
        next(watch)
        assert watch.is_current
        proxy("refuse")
        proxy("cut")
        change = threads.submit(next, watch)
        with pytest.raises(claviger.UnavailableError):
            next(cut_off.watch(name))
        until(lambda: "goes on trying" in caplog.text)
        assert not watch.is_current
        version = client.records.put(name, "a")
        proxy("heal")
        assert change.result(LIMIT) == Put(Record(name, b"a", version)) and watch.is_current


@pytest.mark.http
def test_the_events_have_the_fields_of_the_other_languages(client, name):
    locks, records = client.watch(name), client.records.watch(name)
    next(locks), next(records)
    with client.lock(name, capacity=2, actor="job-7", timeout=0), client.lock(name, capacity=2, timeout=0):
        client.records.put(name, "a", ttl=3600)
        client.records.put(name, "b")
    changes = [next(locks) for _ in range(4)]
    assert [each.holder.actor for each in changes] == ["job-7", None, None, "job-7"]
    assert [each.free for each in changes[2:]] == [False, True]
    last = changes[3]
    plain = Ended(Holder(name, last.holder.token, 1, last.holder.label), "released", last.held)
    assert last == plain and hash(last) == hash(plain)
    assert 3000 < next(records).record.time_left <= 3600 and next(records).record.time_left is None


def test_the_time_left_in_memory_does_not_depend_on_the_clock():
    with MemoryServer() as server, server.connect() as client:
        server.advance(1e6)  # A sum of floats rounds more as the clock grows.
        watch = client.records.watch("a")
        next(watch)
        for ttl in 3600.1, 3600.2, 3600.3, 3600.4:
            client.records.put("a", "b", ttl=ttl)
            assert next(watch).record.time_left == ttl


def test_a_record_in_memory_expires_at_its_ttl_on_a_coarse_clock(monkeypatch):
    monkeypatch.setattr(MemoryBackend, "_now", lambda backend: 2178.042 + backend.clock_offset)
    for ttl in 0.1, 0.3, 60, 3600:
        with MemoryServer() as server, server.connect() as client:
            client.records.put("a", "b", ttl=ttl)
            server.advance(ttl)
            assert not list(client.records.list("a"))
            assert client.records.get("a") is None


def test_the_time_left_in_memory_is_not_negative(monkeypatch):
    seconds = itertools.count()
    monkeypatch.setattr(MemoryBackend, "_now", lambda _: next(seconds))  # A record can expire between two readings.
    seen = []
    with MemoryServer() as server, server.connect() as client:
        for ttl in 0.5, 1.5, 2.5, 3.5, 4.5:
            client.records.put("a", "b", ttl=ttl)
            with client.records.watch("a") as watch:
                seen += [record.time_left for record in next(watch).records]
    assert seen and min(seen) >= 0


@pytest.mark.http
def test_W8_a_watch_is_current_while_its_loop_asks(client, name, monkeypatch):
    watch = client.records.watch(name)
    assert not watch.is_current
    next(watch)
    assert watch.is_current and not watch.is_partial
    for text in "ab":
        client.records.put(name, text)
    monkeypatch.setattr(_watch, "steady", lambda now=_watch.steady: now() + 11)
    assert not watch.is_current
    assert [(next(watch).record.text, watch.is_current) for _ in "ab"] == [("a", False), ("b", True)]
    watch.close()
    assert not watch.is_current


@pytest.mark.http
def test_a_prefix_that_outgrows_a_snapshot_gets_one_warning(client, name, monkeypatch, caplog):
    monkeypatch.setattr(_watch_targets, "_MAX_ENTRIES", 2)
    watch = client.records.watch(name)
    next(watch)
    for key in "aabcd":
        assert "has grown" not in caplog.text or key == "d"
        client.records.put(name + key, "")
        next(watch)
    until(lambda: caplog.text.count("has grown beyond") == 1)


@pytest.mark.real
@pytest.mark.http
def test_W7_a_closed_watch_ends_its_call_at_once(client, name, threads, monkeypatch):
    monkeypatch.setattr(_watch, "_WAIT", 25)
    watch = client.watch_prefix(name)
    next(watch)
    loop = threads.submit(list, watch)
    socket = until(lambda: watch._request and watch._request.canceller._socket)
    watch.close()
    assert loop.result(LIMIT) == [] and until(lambda: watch._request.canceller.is_cancelled)
    until(lambda: socket._raw.fileno() == -1)
    assert client._contexts.current().transport.outage is None


@pytest.mark.real
@pytest.mark.http
def test_W7_a_first_snapshot_waits_for_its_turn(server, name, monkeypatch):
    def overloaded(self, server, call, timeout, retried, exchange=ConnectionPool.exchange):
        response = exchange(self, server, call, timeout, retried)
        return Response(server, 503, b'{"code": "overloaded"}', "", response.sent, False) if next(refusals, 0) else response

    refusals = iter([1])
    monkeypatch.setattr(ConnectionPool, "exchange", overloaded)
    with server.connect(connect_timeout=0.001) as client:
        assert next(client.records.watch(name)) == RecordSnapshot(())


@pytest.mark.real
@pytest.mark.http
def test_W7_a_first_snapshot_that_breaks_off_is_repeated(client, proxy, name):
    client.records.put(name, 100_000 * "a")
    proxy("cutAfter", "TO_CLIENT", 50_000)
    with claviger.connect(proxy.url, connect_timeout=0.001) as cut_off:
        assert len(next(cut_off.records.watch(name)).records) == 1


@pytest.mark.real
@pytest.mark.http
def test_W8_a_watch_warns_if_the_server_refuses_only_its_waiting_calls(client, name, threads, monkeypatch, caplog):
    exchange = ConnectionPool.exchange

    def refuse_waits(self, server, call, timeout, repeated):
        if call.canceller is None or not call.wait:
            return exchange(self, server, call, timeout, repeated)
        return Response(server, 503, b'{"code": "overloaded", "message": "too many calls are waiting"}', "", None, False)

    monkeypatch.setattr(ConnectionPool, "exchange", refuse_waits)
    monkeypatch.setattr(_watch, "_WARN_AFTER", 0.05)
    with client.watch(name) as watch:
        threads.submit(list, watch)
        until(lambda: "too many calls are waiting" in caplog.text)
