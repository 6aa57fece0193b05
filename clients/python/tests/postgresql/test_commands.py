"""python -m claviger"""

import json
import subprocess
import sys

import claviger
import pytest
from servers import LIMIT, PACKAGE, environment, until


@pytest.fixture
def command(server):
    def run(*arguments, url=server.url):
        variables = environment(PYTHONPATH=str(PACKAGE / "src"), CLAVIGER_URL=url, PATH="")
        words = [sys.executable, "-m", "claviger", *arguments]
        return subprocess.run(words, env=variables, capture_output=True, text=True, timeout=LIMIT)

    return run


def test_the_schema_is_printed_without_a_database_and_installed_in_one(command, server, name):
    assert command("schema", url="").stdout.strip() == claviger.schema_sql().strip()
    url = server.url + "&schema=installed"
    refused = command("ls", url=url)
    assert refused.returncode == 123 and "schema --install" in refused.stderr
    assert command("schema", "--install", "--grant", "test", url=url).returncode == 0
    with claviger.connect(url) as client, client.lock(name):
        assert command("schema", "--install", url=url).returncode == 0 and client.lock(name).locked()


def test_a_lock_is_listed_and_revoked(command, client, server, name, threads):
    name += "\x1b[2J"
    lease = client.lock(name).acquire()
    waiter = threads.submit(client.lock(name).acquire)
    until(lambda: server.waiters(name))
    _, holder, waiting = (line.split() for line in command("ls", name).stdout.splitlines())
    assert holder[:3] == [name.replace("\x1b", "\\x1b"), "holds", str(lease.token)] and holder[-2:] == ["the", "test"]
    assert waiting[1:3] == ["waits", "-"]
    assert command("unlock", name, "--all").returncode == 0 and lease.lost.wait(LIMIT)
    with pytest.raises(claviger.LockLostError, match="revoked"):
        lease.release()
    waiter.result(LIMIT).release()
    assert command("unlock", name, "--all").returncode == 1


def test_the_text_of_a_job_is_no_command_of_a_pipeline(command, server, name):
    name, script = "::error::" + name, "echo 'error: ##vso[task.complete]' >&2; exit 1"
    server.command("run", "--once-per", "day", "--keep-output", "--literal", name, "--", "sh", "-c", script)
    line = command("once", "check", name).stdout.splitlines()[1]
    assert line.startswith("\\x3a:error::") and "error: ##vso\\x5btask.complete]" in line


def test_O13_a_job_is_checked_and_forgotten(command, client, name):
    def task(_):
        refused = command("once", "forget", name, "--all")
        assert refused.returncode == 123 and "is running" in refused.stderr
        raise KeyError

    job = client.once_per(name, "hour")
    client.once(name + "/other", "v1").run(lambda _: None)
    with pytest.raises(KeyError):
        job.run(task)
    checked = command("once", "check", name)
    assert checked.returncode == 1 and checked.stdout.splitlines()[1].split()[:3] == [name, "failed", "-"]
    assert command("once", "forget", name, "--all").returncode == 0
    assert [each.state for each in client.check_jobs(name, name + "/other")] == ["missing", "ok"]
    assert command("once", "check", name + "/other").returncode == 0
    assert [command("once", "forget", name + "/other", "v1").returncode for _ in range(2)] == [0, 1]


def test_O39_forgetting_a_run_removes_its_failed_attempts(command, client, server, name):
    def attempts():
        return [(each["key"], each["reason"]) for each in json.loads(server.command("once", "log", "--json", name).stdout)["attempts"]]

    def seconds_left():
        return server.sql("SELECT left_nanos FROM claviger.records($1, $1, 1)", record.encode())[0][0] / 1e9

    long_key, record = 254 * "k" + "\U0001f511", f".claviger/once/{name}/     "
    for key in "a&1.key=b", long_key, "a&1.key=b", "c":
        failed = server.command("run", "--once", key, "--keep-output", name, "--", "sh", "-c", "echo 'error: * ~ é' >&2; exit 3")
        assert failed.returncode == 3, failed.stderr
    newest, _, of_long_key, _ = attempts()
    assert [job.state for job in client.check_jobs(name)] == ["failed"] and name in [job.name for job in client.check_jobs()]
    client.records.put(record, client.records.get(record).value, ttl=3600)

    assert command("once", "forget", name, "a&1.key=b").returncode == 0
    assert attempts() == [newest, of_long_key] and 3000 < seconds_left() <= 3600
    client.once(name, long_key).forget()  # It leaves the attempts, as an older client does.
    assert command("once", "forget", name, long_key).returncode == 1 and attempts() == [newest]
    kept = client.records.get(record).value
    assert command("once", "forget", name, "c").returncode == 0 and client.records.get(record) is None

    client.records.put(record, newer := kept.replace(b"format=1", b"format=2"))
    assert command("once", "forget", name, "c").returncode == 1 and client.records.get(record).value == newer
    assert command("once", "forget", name, "--all").returncode == 0 and client.records.get(record) is None


def test_wrong_usage_and_an_outage_have_their_own_statuses(command, proxy):
    assert "no server is named" in (unnamed := command("ls", url="")).stderr and unnamed.returncode == 2
    assert "needs PostgreSQL" in command("ls", url="http://127.0.0.1:1").stderr
    proxy("refuse")
    assert command("ls", url=proxy.url).returncode == 125


def test_a_key_that_an_earlier_release_has_accepted_can_be_forgotten(command, client, name):
    client.records.put(f".claviger/once/{name}/daily", "format=1&state=succeeded&attempts=1&host=a&token=1&started_ms=1")
    assert command("once", "forget", name, "daily").returncode == 0
