"""The roles and limits of an access file."""

import pickle
from multiprocessing.reduction import ForkingPickler
from datetime import datetime, timedelta, UTC

import claviger
import pytest
from servers import LIMIT, Server, access_file

IDENTITIES = {
    "worker": "allow: {'jobs/*': [lock]}",
    "writer": "allow: {'jobs/*': [lock, write]}",
    "small": "allow: {'small/*': [lock, write]}\n  limits: {claims: 1, record-bytes: 1KiB}",
}


@pytest.fixture(scope="module")
def connect(tmp_path_factory):
    """Connects an identity, whose password is its name."""
    folder = tmp_path_factory.mktemp("permissions")
    with Server(folder, *access_file(folder, IDENTITIES)) as server:
        yield lambda name, **more: claviger.connect(server.ready().url, password=name, connect_timeout=LIMIT, **more)


def test_S14_a_missing_role_is_never_busy_or_absent(connect):
    with connect("worker") as client:
        for call in (
            client.lock("other").acquire,
            client.lock("other").try_acquire,
            lambda: client.once("other", "v1").run(lambda _: pytest.fail("the task must not run")),
            lambda: client.records.get("jobs/a"),
            lambda: client.records.put("jobs/a", "1"),
            lambda: client.records.delete("jobs/a"),
        ):
            with pytest.raises(claviger.AccessDeniedError, match="worker may not .* Add the role") as denied:
                call()
            assert (denied.value.code, denied.value.maybe_applied) == ("not_allowed", False)


def test_a_pickled_lock_has_its_readers_password_unless_multiprocessing_sends_it(connect, monkeypatch):
    with connect("worker") as client:
        lock = client.lock("jobs/pickled")
        assert b"worker" not in (data := pickle.dumps(lock))
        with pytest.raises(claviger.AccessDeniedError):
            pickle.loads(data).acquire()
        with pickle.loads(ForkingPickler.dumps(lock)):
            assert lock.try_acquire() is None
        monkeypatch.setenv("CLAVIGER_PASSWORD", "worker")
        with pickle.loads(data):
            assert lock.try_acquire() is None


def test_S14_the_role_lock_is_enough_for_a_job(connect):
    with connect("worker") as client:
        assert [client.once("jobs/a", "v1").run(lambda _, each=each: each).result for each in "12"] == [b"1", b"1"]


def test_A5_a_limit_is_never_busy(connect):
    with connect("small") as client, client.lock("small/a"):
        for call in (
            client.lock("small/b").acquire,
            client.lock("small/b").try_acquire,
            lambda: client.records.put("small/a", "x" * 2000),
        ):
            with pytest.raises(claviger.RejectedError) as refused:
                call()
            assert (refused.value.code, refused.value.maybe_applied) == ("limit_reached", False)


def test_O13_the_role_lock_is_enough_for_the_summary_of_a_job(connect):
    with connect("worker") as client:
        client.once_per("jobs/daily", "day").run(lambda _: None)
        assert "succeeded" in client.records.get(".claviger/once/jobs/daily/ ").text


def _at(client, name, **options):
    scheduled = datetime(2020, 1, 1, tzinfo=UTC)
    return client.once_at(name, scheduled, scheduled + timedelta(days=1), **options)


@pytest.mark.parametrize("identity", ["worker", "writer"])
def test_O19_an_unwatched_call_deletes_the_note_of_a_start(connect, identity):
    name = f"jobs/noted-{identity}"
    note = f".claviger/once/{name}/.item/check/  "
    with connect("worker") as worker, connect(identity) as client:
        with client.lock(name), pytest.raises(claviger.LockBusyError):
            _at(worker, name, timeout=0).run(pytest.fail)
        assert "key=2020-01-01" in worker.records.get(note).text
        for watched in True, False:
            _at(client, name, watched=watched).run(lambda _: None)
        assert worker.records.get(note) is None and not worker.lock(f"{name}/.item/check").locked()


def test_O19_a_note_that_cannot_be_written_changes_no_outcome(connect, monkeypatch):
    monkeypatch.setattr("claviger._notes._MAX_WAIT", 0.01)
    with connect("worker") as client, client.lock("jobs/busy"), client.lock("jobs/busy/.item/check"):
        with pytest.raises(claviger.LockBusyError, match="'jobs/busy' is taken"):
            _at(client, "jobs/busy", timeout=0).run(pytest.fail)


def test_a_refused_password_is_read_again_from_its_file(connect, tmp_path):
    file = tmp_path / "password"
    file.write_text("outdated")
    with connect(None, password_file=file) as client:
        with pytest.raises(claviger.AccessDeniedError, match=f"refuses the password in {file}"):
            next(client.watch("jobs/a"))
        file.write_text("worker")
        assert next(client.watch("jobs/a")).holders == ()
