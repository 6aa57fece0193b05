"""The roles and limits of an access file."""

import hashlib
import pickle

import claviger
import pytest
from servers import LIMIT, Server

IDENTITIES = {
    "worker": "allow: {'jobs/*': [lock]}",
    "small": "allow: {'small/*': [lock, write]}\n  limits: {claims: 1, record-bytes: 1KiB}",
}


@pytest.fixture(scope="module")
def connect(tmp_path_factory):
    """Connects an identity, whose password is its name."""
    folder = tmp_path_factory.mktemp("permissions")
    with (folder / "access.yaml").open("w") as file:
        for name, rules in IDENTITIES.items():
            print(f"{name}:\n  passwords: ['sha256:{hashlib.sha256(name.encode()).hexdigest()}']\n  {rules}", file=file)
    with Server(folder, "--access-file", folder / "access.yaml") as server:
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


def test_a_pickled_lock_keeps_its_identity(connect):
    with connect("worker") as client:
        with pickle.loads(pickle.dumps(client.lock("jobs/pickled"))):
            assert client.lock("jobs/pickled").try_acquire() is None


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


def test_a_refused_password_is_read_again_from_its_file(connect, tmp_path):
    file = tmp_path / "password"
    file.write_text("outdated")
    with connect(None, password_file=file) as client:
        with pytest.raises(claviger.AccessDeniedError, match=f"refuses the password in {file}"):
            next(client.watch("jobs/a"))
        file.write_text("worker")
        assert next(client.watch("jobs/a")).holders == ()
