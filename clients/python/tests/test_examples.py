"""Runs examples/http, and the code blocks of docs/python.md."""

import os
import re
import subprocess

import pytest
from examples import FILES, blocks, prepare
from servers import LIMIT, PACKAGE, environment, recipe, reserved_port, until


@pytest.fixture(scope="module")
def example(request, server, tmp_path_factory):
    start = prepare(request.param, tmp_path_factory.mktemp("example"))
    return lambda url=server.url: start(url)


@pytest.mark.parametrize("example", FILES, indirect=True)
def test_an_example_waits_gets_a_token_and_releases(example, client, server):
    with client.lock("deploy") as earlier, example() as process:
        until(lambda: server.waiters("deploy"))
        earlier.release()
        output, errors = process.communicate("0\n", LIMIT)
    assert process.returncode == 0, errors
    assert int(output.split()[4]) > earlier.token and server.is_free("deploy")


@pytest.mark.parametrize("example", FILES, indirect=True)
def test_an_example_does_no_work_after_a_refusal(example, client):
    with client.lock("deploy", capacity=2), example() as process:
        output, _ = process.communicate("0\n", LIMIT)
    assert process.returncode != 0 and output == ""


@pytest.mark.parametrize("example", ["python", "go"], indirect=True)
def test_an_example_fails_and_releases_after_a_revocation(example, server):
    with example() as process:
        process.stdout.readline()
        server.revoke("deploy")
        _, errors = process.communicate(timeout=LIMIT)
    assert process.returncode != 0 and "lost the lock" in errors and server.is_free("deploy")


@pytest.mark.parametrize("example", ["sh"], indirect=True)
def test_the_script_releases_after_a_failure(example, server):
    with example() as process:
        process.stdout.readline()
        assert not server.is_free("deploy")
        process.communicate("3\n", LIMIT)
    assert process.returncode == 3 and server.is_free("deploy")


@pytest.mark.parametrize("example", ["sh"], indirect=True)
def test_the_script_repeats_a_call_without_an_answer(example, client, server, proxy):
    with client.lock("deploy") as earlier, example(proxy.url) as process:
        until(lambda: server.waiters("deploy"))
        proxy("cut")
        earlier.release()
        _, errors = process.communicate("0\n", LIMIT)
    assert process.returncode == 0 and server.is_free("deploy"), errors


def test_at_a_terminal_the_job_of_the_script_reads_an_answer_and_stops_at_ctrl_c(server, tmp_path):
    prepare("sh", tmp_path)
    child = 'trap "" TERM; read -r answer; echo "$answer"; sleep 100; echo finished'
    (tmp_path / "job.sh").write_text(f"#!/bin/sh\nsh -c '{child}'\necho finished\n")
    keyboard, terminal = os.openpty()
    command = ["env", "--default-signal=INT", "setsid", "--ctty", "sh", "lock.sh"]
    variables = environment(LOCKS=server.url)
    with subprocess.Popen(command, cwd=tmp_path, env=variables, stdin=terminal, stdout=subprocess.PIPE) as process:
        os.write(keyboard, b"yes\n")
        assert process.stdout.readline() == b"yes\n"
        os.write(keyboard, b"\x03")
        assert process.stdout.read() == b""
    os.close(keyboard)
    os.close(terminal)
    assert process.returncode == 1 and server.is_free("deploy")


@pytest.mark.parametrize("example", ["go"], indirect=True)
def test_an_example_says_why_it_has_no_answer_and_shows_no_secret(example):
    for wrong in "", "any:sesame@", "http://any:sesame@":
        with example(wrong) as process:
            _, errors = process.communicate(timeout=LIMIT)
        assert process.returncode == 1 and "set LOCKS" in errors and "sesame" not in errors
    with reserved_port() as closed, example(f"http://any:sesame@127.0.0.1:{closed.getsockname()[1]}") as process:
        line = process.stderr.readline()
    assert "refused" in line.lower() and "sesame" not in line and "requests/" not in line


def test_the_limit_and_the_semaphore(server, start):
    output, errors = start(recipe("partner.py"), CLAVIGER_URL=server.url).communicate(timeout=LIMIT)
    assert (output, errors) == ("one of twenty\na quarter of the permits\n", "")


def test_the_one_time_job(server, start):
    outputs = [start(blocks()[2], CLAVIGER_URL=server.url).communicate(timeout=LIMIT)[0] for _ in range(2)]
    assert outputs == ["migrated here\n", "migrated before\n"]


SHOP = """
import sys, types
sys.modules["shop"] = types.SimpleNamespace(report=lambda: (print("reporting"), input(), print("reported")))
"""


def test_the_handler_of_the_guide_lets_a_job_finish_and_ends_its_retries(proxy, start):
    code, replaced = re.subn('"day"', '"day", ttl=5', recipe("worker.py"))
    assert replaced == 1
    worker = start(code, first=SHOP, CLAVIGER_URL=proxy.url)
    assert worker.stdout.readline() == "reporting\n"
    proxy("refuse")
    proxy("cut")
    worker.terminate()
    output, _ = worker.communicate("\n", LIMIT)
    assert worker.returncode == 0 and output.startswith("reported\nno report: ")


def test_the_example_of_the_readme(server, start):
    (code,) = re.findall("```python\n(.*?)```", (PACKAGE / "README.md").read_text(encoding="utf-8"), re.DOTALL)
    code, replaced = re.subn('"http://[^"]*"', repr(server.url), code)
    assert replaced == 1 and int(start(code).communicate(timeout=LIMIT)[0]) > 0
