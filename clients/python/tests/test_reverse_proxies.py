"""Runs the examples and the configurations of docs/security.md with nginx and HAProxy."""

import contextlib
import http.client
import itertools
import json
import shutil
import socket
import subprocess
import uuid

import claviger
import pytest
from examples import prepare
from servers import LIMIT, ROOT, Server, reserved_port, until

PROGRAMS = "nginx", "haproxy"
PASSWORD = "open/sesame"
pytestmark = [pytest.mark.skipif(not shutil.which(each), reason=f"there is no {each}") for each in PROGRAMS]


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with Server(tmp_path_factory.mktemp("server"), "--password", PASSWORD, "--trusted-proxy", "127.0.0.1") as started:
        yield started.ready()


def is_open(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


@pytest.fixture(scope="module")
def ports(server, tmp_path_factory):
    """The port of each proxy, by its program and its configuration."""
    found = {}
    with contextlib.ExitStack() as stack:
        for kind in itertools.product(PROGRAMS, ("manual", "defaults")):
            found[kind] = stack.enter_context(reserved_port()).getsockname()[1]
            words = ROOT / "lab/reverse-proxy", *kind, found[kind], server.port, tmp_path_factory.mktemp("proxy")
            stack.callback(stack.enter_context(subprocess.Popen(list(map(str, words)))).kill)
        until(lambda: all(map(is_open, found.values())))
        yield found


def call(port, method, path, body=None):
    """Calls from 127.0.0.2, and claims another address."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=LIMIT, source_address=("127.0.0.2", 0))
    with contextlib.closing(connection):
        headers = {"Authorization": "Basic Om9wZW4vc2VzYW1l", "X-Forwarded-For": "192.0.2.1"}
        connection.request(method, "/locks" + path, body and json.dumps(body), headers)
        response = connection.getresponse()
        return response, response.read().decode()


@pytest.mark.parametrize("program", PROGRAMS)
def test_H8_the_configuration_of_the_manual_names_the_client_and_keeps_the_prefix(ports, program):
    port = ports[program, "manual"]
    call(port, "PUT", f"/api/v1/requests/{uuid.uuid4()}", {"name": program})
    assert "HTTP client at 127.0.0.2" in call(port, "GET", f"/api/v1/lock?name={program}")[1]
    assert call(port, "GET", "")[0].headers["Location"].endswith("/locks/")
    assert "; Path=/locks/;" in call(port, "POST", "/session")[0].headers["Set-Cookie"]


def test_H7_holders_and_waiters_go_on_through_a_restart(server, ports, tmp_path_factory, monkeypatch):
    monkeypatch.setenv("CLAVIGER_PASSWORD", PASSWORD)
    nginx, haproxy = ports["nginx", "defaults"], ports["haproxy", "defaults"]
    examples = {language: prepare(language, tmp_path_factory.mktemp("example")) for language in ("sh", "go")}
    with contextlib.ExitStack() as stack:
        clients = [stack.enter_context(claviger.connect(f"http://127.0.0.1:{port}/locks/")) for port in ports.values()]
        names = "deploy", "second", "third", "fourth"
        held = [stack.enter_context(client.lock(name, ttl=600)) for client, name in zip(clients, names)]
        waiters = {
            (language, port): stack.enter_context(examples[language](f"http://a:open%2Fsesame@127.0.0.1:{port}/locks/"))
            for language in examples
            for port in (nginx, haproxy)
        }
        for process in waiters.values():
            print(0, file=process.stdin, flush=True)
        until(lambda: len(json.loads(call(nginx, "GET", "/api/v1/lock?name=deploy")[1])["lock"]["waiters"]) == 4)
        server.kill()
        assert any("502" in line for line in waiters["go", nginx].stderr)
        server.start()
        server.ready()
        for lease in held:
            assert lease.valid
            lease.release()
        for process in waiters.values():
            output, errors = process.communicate(timeout=2 * LIMIT)
            assert process.returncode == 0 and int(output.split()[4]) > held[0].token, errors
