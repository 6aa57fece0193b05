"""The write of a success in an outage or on a full store, and runs that expire."""

import asyncio
import itertools
import pickle
import threading
from datetime import datetime, timedelta, UTC

import claviger
import pytest
from claviger._store import RecordStore
from claviger.testing import MemoryServer
from servers import LIMIT, Server, until

OUTAGE = claviger.UnavailableError("no server is available")
DAY = timedelta(days=1)
RUN = ".claviger/once/job/k"


def refusal(code):
    return claviger.RejectedError(code, code=code)


class Refusals:
    """Refuses each write of a success with `failure`, or only those that have the text `only`."""

    def __init__(self, monkeypatch):
        self.failure, self.only, self.count = None, b"", 0

        def refusing(store, key, value, *more, put=RecordStore.put):
            if (failure := self.failure) and value.startswith(b"format=1&state=succeeded") and self.only in value:
                self.count += 1
                raise failure
            return put(store, key, value, *more)

        monkeypatch.setattr(RecordStore, "put", refusing)

    def wait_for_more(self, call):
        count = self.count
        until(lambda: self.count > count + 3 or call.done())
        assert not call.done(), call.exception()


@pytest.fixture
def server():
    with MemoryServer() as started:
        yield started


@pytest.fixture
def refusals(monkeypatch):
    monkeypatch.setattr("claviger._success._PAUSE", 0.005)
    return Refusals(monkeypatch)


@pytest.fixture
def late(refusals, monkeypatch):
    """Like `refusals`, after the first minute."""
    monkeypatch.setattr("claviger._success._RECORDING_TIME", 0)
    return refusals


def periodic(client, name="job", **options):
    now = datetime.now(UTC).replace(microsecond=0)
    return client.once_at(name, now, now + DAY, **options)


def test_O28_only_the_server_decides_whether_a_success_is_too_late(client, server, refusals, threads):
    refusals.failure, leases = OUTAGE, []
    call = threads.submit(client.once("job", "k").run, lambda attempt: leases.append(attempt.lease))
    refusals.wait_for_more(call)
    leases[0]._claim.validity.lose("no renewal was confirmed in time")
    refusals.wait_for_more(call)
    assert server.is_held("job")
    refusals.failure = None
    assert call.result(LIMIT).ran and not client.once("job", "k").run(pytest.fail)


def test_O28_a_task_that_returns_after_a_loss_has_not_succeeded(client):
    with pytest.raises(claviger.LockLostError):
        client.once("job", "k").run(lambda attempt: attempt.lease._claim.validity.lose("no renewal was confirmed"))
    assert "state=running" in client.records.get(RUN).text


@pytest.mark.parametrize("failure", [OUTAGE, *map(refusal, ["disk_full", "memory_full", "limit_reached"])], ids=str)
def test_O28_a_periodic_success_is_tried_beyond_the_minute(client, late, threads, caplog, failure):
    late.failure, job = failure, periodic(client)
    call = threads.submit(job.run, lambda _: None)
    late.wait_for_more(call)
    late.failure = None
    assert call.result(LIMIT).ran and not job.run(pytest.fail)
    assert until(lambda: caplog.text.count(f"{failure}. The job 'job'")) == 1


def test_O28_the_option_gives_any_job_the_longer_tries(client, late, run, threads):
    late.failure = refusal("disk_full")
    with pytest.raises(claviger.RejectedError, match="outlast_outages=True") as raised:
        run(client.once_per("limited", "month", timeout=0), lambda _: None)
    assert raised.value.code == "disk_full"
    call = threads.submit(run, client.once("job", "k", timeout=60, outlast_outages=True), lambda _: None)
    late.wait_for_more(call)
    late.failure = None
    assert call.result(LIMIT).ran


def test_O28_other_calls_and_other_refusals_keep_the_minute(client, late, monkeypatch):
    def fails(job, failure):
        late.failure, late.count = failure, 0
        with pytest.raises(type(failure)):
            job.run(lambda _: "a result")
        assert late.count == 1

    fails(client.once("keyed", "k"), OUTAGE)
    fails(client.once_per("limited", "month", timeout=0), refusal("disk_full"))
    fails(periodic(client, "denied"), claviger.AccessDeniedError("no role", code="not_allowed"))
    fails(periodic(client, "lost"), claviger.LockLostError("the guard is not held"))
    monkeypatch.setattr("claviger._invocation.MAX_OUTAGE", 0)
    fails(periodic(client, "after an hour"), OUTAGE)


@pytest.mark.parametrize("end", ["close", "exit"])
def test_O28_a_shutdown_ends_the_longer_tries(client, late, threads, monkeypatch, end):
    late.failure = OUTAGE
    call = threads.submit(periodic(client).run, lambda _: None)
    late.wait_for_more(call)
    if end == "close":
        client.close(timeout=None)
    else:
        monkeypatch.setattr(threading, "_SHUTTING_DOWN", True)
    assert call.exception(LIMIT) is OUTAGE


@pytest.mark.parametrize("signal", [KeyboardInterrupt, SystemExit])
def test_O28_a_main_thread_that_waits_after_a_signal_ends_the_longer_tries(client, late, threads, signal):
    late.failure = OUTAGE
    call = threads.submit(periodic(client).run, lambda _: None)
    late.wait_for_more(call)
    with pytest.raises(signal):
        try:
            raise signal
        finally:
            assert call.exception(LIMIT) is OUTAGE


def test_O28_a_closing_client_gives_up_with_its_lease(client, refusals, threads):
    refusals.failure, leases = OUTAGE, []
    call = threads.submit(periodic(client).run, lambda attempt: leases.append(attempt.lease))
    refusals.wait_for_more(call)
    with client.lock("other work"):
        client.close(timeout=None)
        refusals.wait_for_more(call)
        leases[0]._claim.validity.lose("no renewal was confirmed in time")
        assert isinstance(call.exception(30), (claviger.UnavailableError, claviger.LockLostError))


def test_O28_a_cancellation_ends_the_longer_tries(client, server, late):
    async def main():
        call = asyncio.ensure_future(periodic(client).run_async(lambda _: asyncio.sleep(0)))
        await asyncio.to_thread(late.wait_for_more, call)
        call.cancel()
        await asyncio.wait([call])

    late.failure = OUTAGE
    asyncio.run(main())
    until(lambda: not server.is_held("job"))


def test_O28_the_longer_tries_delay_no_other_job(client, late, threads, caplog):
    late.failure, late.only = refusal("disk_full"), b"schedule="

    async def main():
        await asyncio.gather(*(periodic(client, f"job{each}").run_async(lambda _: asyncio.sleep(0)) for each in range(9)))

    calls = threads.submit(asyncio.run, main())
    until(lambda: caplog.text.count("tries to record") >= 8)
    assert threads.submit(client.once("keyed", "k").run, lambda _: None).result(LIMIT).ran
    late.failure = None
    calls.result(LIMIT)


def test_O28_a_result_without_room_is_dropped_only_after_the_minute(client, refusals, threads, monkeypatch):
    refusals.failure, refusals.only = refusal("memory_full"), b"result="
    call = threads.submit(client.once("job", "k").run, lambda _: "a result")
    refusals.wait_for_more(call)
    monkeypatch.setattr("claviger._success._RECORDING_TIME", 0)
    with pytest.raises(ValueError, match="has succeeded, but its result is too large"):
        call.result(LIMIT)
    assert client.once("job", "k").run(pytest.fail).result is None


def test_O28_a_full_server_takes_a_success_without_its_result_and_refuses_new_work(tmp_path, monkeypatch):
    def fill(_):
        for size in 384 * 1024, 16 * 1024, 512:
            with pytest.raises(claviger.RejectedError):
                for number in itertools.count():
                    client.records.put(f"{size}/{number}", bytes(size))
        with pytest.raises(claviger.RejectedError):
            for size in itertools.count(0, 8):
                client.records.put("last bytes", bytes(size))
        return 100 * "x"

    monkeypatch.setattr("claviger._success._RECORDING_TIME", 0)
    with Server(tmp_path) as server, server.ready().connect(connect_timeout=LIMIT) as client:
        client.records.put("last bytes", "")
        job = client.once("job", "k", keep=36_500 * DAY)
        with pytest.raises(ValueError, match="has succeeded"):
            job.run(fill)
        assert not job.run(pytest.fail)
        with pytest.raises(claviger.RejectedError):
            client.once("job", "next").run(pytest.fail)


def test_O28_only_the_record_of_a_running_attempt_has_padding(client):
    def padded():
        return "".join(each.text[-79:] for each in client.records.list(".claviger/once/job/") if "padding" in each.text)

    assert periodic(client).run(lambda _: padded()).text == "&padding=" + 70 * "_"
    assert padded() == ""


def test_O29_a_success_and_a_failure_expire_after_their_end(client, server):
    def slow(_):
        server.advance(2 * DAY)
        assert "state=running" in client.records.get(RUN).text

    job = client.once("job", "k", keep=DAY, attempts=1)
    with pytest.raises(ZeroDivisionError):
        job.run(lambda _: 1 / 0)
    for reason in "&reason=ZeroDivisionError", "":
        server.advance(DAY / 2)
        assert client.records.get(RUN).text.endswith("&keep_ms=86400000" + reason)
        server.advance(DAY / 2)
        assert job.run(slow)


def test_O29_the_run_of_a_periodic_job_does_not_get_the_time(client, server):
    job = periodic(client)
    with pytest.raises(ZeroDivisionError):
        job.run(lambda _: 1 / 0)
    assert client.once("job", job.key, keep=timedelta(minutes=1)).run(lambda _: None)
    server.advance(60)
    assert not job.run(pytest.fail)
    assert job.forget() and client.once("job", job.key, keep=timedelta(minutes=1)).run(lambda _: None)
    server.advance(60)
    assert not job.run(pytest.fail)


def test_O29_a_number_that_begins_with_a_year_is_no_period(client, server):
    assert periodic(client).run(lambda _: None)
    job = client.once("job", "2026-0042", keep=DAY)
    assert job.run(lambda _: None)
    server.advance(DAY)
    assert job.run(lambda _: None)


def test_K4_a_later_refusal_does_not_deny_an_unanswered_write_of_a_success(client, refusals, threads):
    refusals.failure = claviger.UnavailableError("no response", maybe_applied=True)
    call = threads.submit(client.once("job", "k").run, lambda _: None)
    refusals.wait_for_more(call)
    refusals.failure = claviger.LockLostError("the guard is not held")
    assert call.exception(LIMIT).maybe_applied


def test_O29_a_rollback_restores_the_time_of_an_ended_attempt(client, server, monkeypatch):
    previous = "format=1&state=failed&attempts=1&host=a&token=99&started_ms=1&keep_ms=60000&watched=false"
    client.records.put(RUN, previous)
    monkeypatch.setattr("claviger._once._AttemptRunner.perform", lambda *_: 1 / 0)
    with pytest.raises(ZeroDivisionError):
        client.once("job", "k").run(pytest.fail)
    assert client.records.get(RUN).text == previous
    server.advance(60)
    assert client.records.get(RUN) is None


def test_O29_a_wrong_time_is_refused_and_a_likely_mistake_warns(client):
    for wrong in 0, -1, 36_501 * DAY, "90d", True:
        with pytest.raises((TypeError, ValueError), match="keep must be"):
            client.once("job", "k", keep=wrong)
    with pytest.raises(TypeError, match="keep"):
        client.once_per("job", "hour", keep=DAY)
    with pytest.warns(UserWarning, match=r"after 90 seconds.*timedelta\(days=90\)"):
        client.once("job", "k", keep=90)


def test_O29_a_pickle_keeps_the_time():
    remote = claviger.connect("http://127.0.0.1:1")
    assert pickle.loads(pickle.dumps(remote.once("job", "k", keep=DAY)))._keep_ms == 86_400_000
