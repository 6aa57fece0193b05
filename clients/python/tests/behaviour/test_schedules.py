"""Scheduled jobs, their time limits, and what `claviger once check` learns about them."""

import asyncio
import json
import logging
import pickle
from datetime import datetime, timedelta, UTC
from urllib.parse import parse_qs, urlencode
from zoneinfo import ZoneInfo

import claviger
import freezegun
import pytest
from claviger._occurrences import of_period
from claviger._store import RecordStore
from servers import LIMIT, ROOT, until

BERLIN = ZoneInfo("Europe/Berlin")
EVENING = datetime(2026, 3, 30, 20, 30, tzinfo=BERLIN)
DAY = timedelta(days=1)


def nothing(attempt):
    pass


def test_O7_a_scheduled_time_has_one_run_in_any_zone(client, name, caplog):
    caplog.set_level(logging.DEBUG, "claviger")
    assert client.once_at(name, EVENING, EVENING + DAY).run(nothing).key == "2026-03-30T18:30Z"
    assert not client.once_at(name, EVENING.astimezone(UTC), EVENING + DAY).run(pytest.fail)
    assert "'2026-03-30T18:30Z' does not run" in caplog.text
    with freezegun.freeze_time(EVENING + timedelta(seconds=0.3)), pytest.raises(ValueError, match="current time.*planned_times"):
        client.once_at(name, datetime.now(UTC), EVENING + DAY)
    assert client.once_at(name, EVENING + timedelta(seconds=7.3), EVENING + DAY).key == "2026-03-30T18:30:07Z"


def test_wrong_times_and_limits_are_named(client, name):
    for scheduled, following, message in (
        (EVENING.replace(tzinfo=None), EVENING, "scheduled has no time zone"),
        (EVENING, None, "next must be a datetime"),
        (EVENING, EVENING, "next must be at least a second after"),
    ):
        with pytest.raises((TypeError, ValueError), match=message):
            client.once_at(name, scheduled, following)
    with pytest.raises(ValueError, match="at_most"):
        client.lock(name, at_most=0)


def test_O8_a_caller_gives_up_at_the_next_time_unless_its_run_has_succeeded(client, server, name):
    past = EVENING.replace(year=2020)
    job = client.once_at(name, past, past + timedelta(seconds=1))
    with server.connect() as other, other.lock(name), pytest.raises(claviger.LockBusyError):
        job.run(pytest.fail)
    client.once(name, job.key).run(nothing)
    with server.connect() as other, other.lock(name):
        assert not asyncio.run(job.run_async(pytest.fail))


def test_O9_another_period_warns_but_not_another_zone(client, name, caplog):
    for period, zone in ("month", "UTC"), ("month", "Europe/Berlin"), ("week", "UTC"):
        client.once_per(name, period, zone=ZoneInfo(zone)).run(nothing)
    until(lambda: "'week' in UTC here" in caplog.text)
    assert "Europe/Berlin here" not in caplog.text


def test_O10_the_limit_fails_a_task_whose_lock_is_renewed_until_it_returns(client, server, name):
    def hang(attempt):
        assert attempt.lease.lost.wait(LIMIT)
        validity = attempt.lease._claim.validity
        left = validity.held()
        until(lambda: validity.held() > left)
        assert not server.is_free(name)

    with pytest.raises(claviger.LockLostError, match="exceeded at_most of 2 s"):
        client.once(name, "v1", at_most=2, ttl=9).run(hang)
    assert "state=failed" in client.records.get(f".claviger/once/{name}/v1").text
    assert client.once(name, "v1", at_most=3600).run(lambda attempt: str(attempt.number)).text == "2"


def test_O10_a_block_and_a_pool_have_the_limit():
    with claviger.testing.MemoryServer() as server:
        client = server.connect()
        for lock in (client.lock("a", at_most=3600), client.pool("b", ["gpu"], at_most=3600)):
            with pytest.raises(claviger.LockLostError, match="at_most"), lock as lease:
                server.advance(3600)
                assert lease.lost and server.is_held(lease.name)
            assert not server.is_held(lease.name)


def test_O11_a_period_is_due_at_the_end_of_the_next_one():
    due = [of_period(period, EVENING - 2 * DAY, BERLIN).due for period in ("hour", "day", "week", "month")]
    times = [datetime.fromtimestamp(each, UTC).isoformat()[5:13] for each in due]
    assert times == ["03-28T21", "03-29T22", "04-05T22", "04-30T22"]


@pytest.mark.real
def test_O13_the_command_line_reads_the_summary(client, server, name):
    now = datetime.now(UTC).replace(microsecond=0)
    client.records.put(f".claviger/once/{name}/ ", b"\xff damaged")
    jobs = [client.once_at(name, now, now + DAY), client.once_at(name, now - 9 * DAY, now - 8 * DAY)]
    for job in jobs:
        assert job.run(nothing) and job.forget()
    (found,) = json.loads(server.command("once", "check", "--json", name).stdout)["jobs"]
    assert (found["state"], found["last_run"]["key"]) == ("ok", jobs[0].key)
    assert found["due"][:19] == (now + DAY + timedelta(minutes=5)).isoformat()[:19]
    assert client.once_per(name, "day", watched=False).run(nothing)
    assert [client.records.get(f".claviger/once/{name}/{spaces}") for spaces in (" ", "  ")] == [None, None]


def test_O13_a_summary_of_the_first_format_keeps_its_success(client, name):
    fixture = (ROOT / "claviger-testkit/src/test/resources/job-summary-1.txt").read_text().strip()
    client.records.put(f".claviger/once/{name}/ ", fixture)
    with pytest.raises(ZeroDivisionError):
        client.once_per(name, "day", zone=UTC).run(lambda attempt: 1 / 0)
    summary = parse_qs(client.records.get(f".claviger/once/{name}/ ").text)
    assert summary["success"] == parse_qs(fixture)["success"] and summary["run"] != parse_qs(fixture)["run"]


def test_O9_a_time_between_two_scheduled_times_warns(client, name, caplog):
    for late in (0, 137):
        client.once_at(name, EVENING + timedelta(seconds=late), EVENING + DAY).run(nothing)
    until(lambda: "18:32:17Z here" in caplog.text)


def test_O10_a_success_within_the_limit_is_recorded_after_it(monkeypatch):
    def refuse_once(*_):
        monkeypatch.undo()
        server.advance(3600)
        raise claviger.RejectedError("the disk is full")

    with claviger.testing.MemoryServer() as server:
        job = server.connect().once("job", "v1", at_most=3600)
        assert job.run(lambda attempt: monkeypatch.setattr(RecordStore, "put", refuse_once))
        assert not job.run(pytest.fail)


def test_O10_the_limit_cancels_a_coroutine_whose_lock_stays_until_it_ends():
    held = []

    async def hang(attempt):
        server.advance(3600)
        try:
            await asyncio.sleep(LIMIT)
        except asyncio.CancelledError:
            held.append(server.is_held("job"))
            raise

    with claviger.testing.MemoryServer() as server:
        job = server.connect().once("job", "v1", at_most=3600)
        with pytest.raises(claviger.LockLostError, match="at_most"):
            asyncio.run(job.run_async(hang))
        assert held == [True] and job.run(lambda attempt: str(attempt.number)).text == "2"


def stored(client, name, key):
    return {field: values[0] for field, values in parse_qs(client.records.get(f".claviger/once/{name}/{key}").text).items()}


def test_O24_a_tolerance_counts_from_the_expected_run(client, name):
    key = client.once_at(name, EVENING, EVENING + DAY, tolerance=timedelta(hours=1)).run(nothing).key
    assert int(stored(client, name, key)["due_ms"]) == 1000 * ((EVENING + DAY).timestamp() + 3600)
    key = client.once_per(name + "h", "hour", tolerance=60).run(nothing).key
    run = stored(client, name + "h", key)
    assert int(run["due_ms"]) - int(run["next_ms"]) == 3_660_000
    with pytest.raises(ValueError, match="tolerance"):
        client.once_per(name, "hour", tolerance=0)


def test_O19_a_start_that_never_gets_its_lock_makes_the_job_known(client, server, name):
    past = EVENING.replace(year=2026, month=1)
    with client.lock(name), pytest.raises(claviger.LockBusyError):
        client.once_at(name, past, past + DAY, timeout=0, watched=False).run(pytest.fail)
    assert client.records.list(f".claviger/once/{name}/") == []
    with client.lock(name), pytest.raises(claviger.LockBusyError):
        client.once_at(name, past, past + DAY, timeout=0).run(pytest.fail)
    assert stored(client, name, "  ")["key"] == "2026-01-30T19:30Z"
    if hasattr(server, "command"):
        jobs = json.loads(server.command("once", "check", "--json").stdout)["jobs"]
        assert [job["state"] for job in jobs if job["name"] == name] == ["overdue"]


def test_O18_the_fields_that_other_clients_write_are_limited(client, name, caplog):
    times = "started_ms=1&scheduled_ms=1&next_ms=2&due_ms=3"
    for day, length in enumerate((5000, 380_000)):
        copy = f"state=succeeded&host={length * 'h'}&schedule=day&zone=&{times}"
        client.records.put(f".claviger/once/{name}/ ", urlencode({"format": 1, "run_key": "a", "run": copy}))
        with pytest.raises(ZeroDivisionError):
            client.once_at(name, EVENING + day * DAY, EVENING + 9 * DAY).run(lambda _: 1 / 0)
    assert "success" not in stored(client, name, " ")
    until(lambda: "but its last run" in caplog.text)
    assert 256 * "h" not in caplog.text
    client.records.put(f".claviger/once/{name}/v1", f"format=1&state=failed&attempts=3&host={5000 * 'h'}&token=1&{times}")
    with pytest.raises(claviger.AttemptsExhaustedError, match=" on h{255} failed"):
        client.once(name, "v1").run(pytest.fail)


@pytest.mark.real
def test_a_job_is_pickled(client, name):
    for job in client.once(name, "v1"), client.once_per(name + "a", "month", zone=BERLIN), client.once_at(name, EVENING, EVENING + DAY):
        assert pickle.loads(pickle.dumps(job)).run(nothing) and not job.run(pytest.fail)
