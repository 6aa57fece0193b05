"""Watches of records and locks."""

import asyncio

import claviger
import pytest
from claviger import Record
from claviger._connections import Connections
from claviger.changes import Granted, Holder, LockSnapshot, Put, RecordSnapshot, Removed
from servers import LIMIT, recipe, until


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


def test_W1_a_watch_of_locks_shows_grants_and_their_ends(client, name):
    watches = [client.watch(name + "/a"), client.watch_prefix(name)]
    assert [next(each) for each in watches] == 2 * [LockSnapshot(())]
    with client.lock(name + "/a", capacity=3, permits=2, timeout=0) as lease:
        holder = Holder(lease.name, lease.token, 2, "the test")
        assert next(client.watch(lease.name)) == LockSnapshot((holder,))
    for watch in watches:
        granted, ended = next(watch), next(watch)
        assert (granted, ended.holder, ended.cause) == (Granted(holder), holder, "released")


def test_the_records_of_jobs_appear_only_on_request(client, name):
    general, own = client.records.watch("."), client.records.watch(".claviger/once/" + name)
    next(general), next(own)
    client.once(name, "v1").run(lambda _: None)
    client.records.put("." + name, "a")
    assert next(general).record.key == "." + name
    assert "state=running" in next(own).record.text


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
def test_a_snapshot_can_be_large_up_to_its_limit(client, name):
    for number in range(12):
        client.records.put(f"{name}/{number:02}", 380_000 * "a")
    assert len(next(client.records.watch(name + "/0")).records) == 10
    with pytest.raises(claviger.RejectedError, match="longer prefix"):
        next(client.records.watch(name))
    for number in range(12):
        client.records.delete(f"{name}/{number:02}")


@pytest.mark.real
def test_W3_only_a_watch_that_has_begun_outlasts_an_outage(client, proxy, name, threads, caplog):
    with claviger.connect(proxy.url, reconnect_timeout=0.1) as cut_off:
        watch = cut_off.records.watch(name)
        next(watch)
        proxy("refuse")
        proxy("cut")
        change = threads.submit(next, watch)
        with pytest.raises(claviger.UnavailableError):
            next(cut_off.watch(name))
        until(lambda: "goes on trying" in caplog.text)
        version = client.records.put(name, "a")
        proxy("heal")
        assert change.result(LIMIT) == Put(Record(name, b"a", version))


@pytest.mark.real
def test_W1_on_an_older_server_each_difference_gives_a_snapshot(client, name, monkeypatch):
    def without_watches(self, server, call, *more, exchange=Connections.exchange):
        return exchange(self, server, call._replace(path=call.path.replace("changes?", "unknown?")), *more)

    monkeypatch.setattr(Connections, "exchange", without_watches)
    key = name + "/a"
    watches = [client.records.watch(name), client.watch_prefix(name), client.records.watch_key(key), client.watch(key)]
    assert [next(each) for each in watches] == 2 * [RecordSnapshot(()), LockSnapshot(())]
    record = Record(key, b"a", client.records.put(key, "a"))
    with client.lock(key) as lease:
        holder = Holder(key, lease.token, 1, "the test")
        assert [next(each) for each in watches] == 2 * [RecordSnapshot((record,)), LockSnapshot((holder,))]
