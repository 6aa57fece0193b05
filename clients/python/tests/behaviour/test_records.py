"""Records, and the run-once jobs that are stored in them."""

import asyncio
import datetime

import claviger
import pytest
from claviger._occurrences import of_period
from servers import LIMIT, LONG_TTL, until


def test_K2_conditions(client, name):
    records, key = client.records, name + "/../ü +%&?#"
    assert records.get(key) is None and not records.delete(key)
    first = records.put(key, bytes(range(256)), if_absent=True)
    assert records.get(key) == claviger.Record(key, bytes(range(256)), first)
    second = records.put(key, "", if_version=first)
    for condition in ({"if_absent": True}, {"if_version": first}):
        with pytest.raises(claviger.ConflictError) as conflict:
            records.put(key, "no", **condition)
        assert str(conflict.value).count("Nothing was changed") == 1
    with pytest.raises(claviger.ConflictError):
        records.delete(key, if_version=first)
    assert asyncio.run(records.get_async(key)).value == b""
    assert asyncio.run(records.delete_async(key, if_version=second))


def test_K5_a_record_expires(client, name):
    asyncio.run(client.records.put_async(name, "a", ttl=0.1))
    until(lambda: client.records.get(name) is None)


@pytest.mark.real
def test_K3_the_server_checks_a_guard(client, server, proxy, name):
    with claviger.connect(proxy.url) as cut_off:
        lease = cut_off.lock(name + " ü=&,", ttl=LONG_TTL).acquire()
        client.records.put(name, "a", guard=lease)
        proxy("hold", "TO_CLIENT")
        server.command("unlock", lease.name, "--all", "--now")
        with pytest.raises(claviger.LockLostError, match="Nothing was changed"):
            client.records.put(name, "b", guard=lease)
        proxy("heal")
    assert client.records.get(name).text == "a"


def test_O1_one_caller_runs_and_all_get_the_result(client, name, threads):
    outcomes = list(threads.map(lambda _: client.once(name, "v42").run(lambda attempt: f"ü{attempt.number}"), range(6)))
    assert sum(outcome.ran for outcome in outcomes) == 1 and {outcome.text for outcome in outcomes} == {"ü1"}


@pytest.mark.real
def test_O2_python_and_the_command_share_attempts_and_successes(client, server, name):
    key = "v/4%2 ü"
    with pytest.raises(ZeroDivisionError):
        client.once(name, key).run(lambda attempt: 1 / 0)
    ran = server.command("run", "--once", key, name, "--", "sh", "-c", "echo $CLAVIGER_ATTEMPT; exit 3")
    assert (ran.returncode, ran.stdout) == (3, "2\n")
    with pytest.raises(claviger.AttemptsExhaustedError, match="attempt 2 .* failed"):
        client.once(name, key, attempts=2).run(pytest.fail)
    assert client.once(name, key).run(lambda attempt: bytes([255, attempt.number])).result == b"\xff\x03"
    ran = server.command("run", "--once", key, name, "--", "echo", "again")
    assert (ran.returncode, ran.stdout) == (0, "")


@pytest.mark.real
def test_O5_python_and_the_command_share_a_period(client, server, name):
    job = client.once_per(name, "month")
    assert server.command("run", "--once-per", "month", name, "--", "echo", "ran").stdout == "ran\n"
    assert not job.run(pytest.fail)


def test_O5_the_keys_of_periods():
    time = datetime.datetime.fromisoformat("2027-01-01T00:30+05:45")
    keys = [of_period(period, time, time.tzinfo).key for period in ("hour", "day", "week", "month")]
    assert keys == ["2026-12-31T18Z", "2027-01-01", "2026-W53", "2027-01"]


@pytest.mark.real
def test_O4_a_task_that_lost_its_lock_records_no_success(client, server, name):
    def task(attempt):
        server.command("unlock", name, "--all", "--now")
        assert attempt.lease.lost.wait(LIMIT)

    with pytest.raises(claviger.LockLostError):
        client.once(name, "v1").run(task)
    assert client.once(name, "v1").run(lambda attempt: str(attempt.number)).text == "2"


def test_a_task_that_cannot_do_its_work_uses_no_attempt(client, name):
    async def task(attempt):
        return str(attempt.number)

    job = client.once(name, "v1")
    for wrong in (task, lambda: None, None):
        with pytest.raises(TypeError):
            job.run(wrong)
    assert asyncio.run(job.run_async(task)).text == "1"


def test_an_oversized_result_does_not_repeat_the_job(client, name):
    with pytest.raises(ValueError, match="has succeeded"):
        client.once(name, "v1").run(lambda attempt: bytes(65537))
    assert client.once(name, "v1").run(pytest.fail).result is None


@pytest.mark.parametrize("value", [b"", b"\xff", "format=2&state=failed&attempts=1&host=a&token=1&started_ms=1"])
def test_a_damaged_or_newer_run_stops_the_job(client, name, value):
    client.records.put(f".claviger/once/{name}/v1", value)
    with pytest.raises(claviger.RejectedError, match="damaged or comes from a newer version"):
        client.once(name, "v1").run(pytest.fail)


def test_a_success_is_not_retried_after_the_client_has_ended(client, name, threads):
    running = threads.submit(client.once(name, "v1").run, lambda attempt: client._contexts.abort().result())
    # The retries would last a minute.
    assert isinstance(running.exception(30), claviger.RejectedError)
