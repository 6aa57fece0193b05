"""A server or a proxy that limits the connections of its clients."""

import asyncio
import contextlib
import http.client
import http.server
import threading

import claviger
import pytest
from servers import LIMIT, Server, until

REFUSALS = {
    "server": (503, b'{"code": "overloaded", "message": "too many connections"}'),
    "proxy": (503, b""),
    "closed": None,
}


class ScriptedServer(http.server.ThreadingHTTPServer):
    """Gives its first responses, of which None closes the connection. Then it calls everything taken."""

    request_queue_size = 64

    def __init__(self, *first):
        super().__init__(("127.0.0.1", 0), ScriptedHandler)
        self.first, self.open, self.together = list(first), set(), threading.Barrier(1)
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class ScriptedHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def handle(self):
        self.server.open.add(self)
        super().handle()
        self.server.open.remove(self)

    def do_PUT(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.server.together.wait(LIMIT)
        self.respond(self.server.first.pop() if self.server.first else (423, b"{}"))

    def respond(self, response):
        if response is None:
            self.close_connection = True
            return
        self.send_response_only(response[0])
        self.send_header("Content-Length", str(len(response[1])))
        self.end_headers()
        self.wfile.write(response[1])


def burst(client, locks=0, records=0):
    async def calls():
        tries = [client.lock(str(number)).try_acquire_async() for number in range(locks)]
        writes = [client.records.put_async(str(number), "a") for number in range(records)]
        return await asyncio.gather(*tries, *writes, return_exceptions=True)

    return asyncio.run(calls())


def test_a_call_that_a_full_server_refuses_has_no_effect_and_is_retried_within_its_timeout(tmp_path, threads, name):
    # With so few files, a server has 64 slots.
    with Server(tmp_path, wrapper=("prlimit", "--nofile=320")) as full, contextlib.ExitStack() as stack:
        full.ready()
        for _ in range(64):
            other = stack.enter_context(contextlib.closing(http.client.HTTPConnection("127.0.0.1", full.port, LIMIT)))
            other.request("GET", "/api/v1/server")
            other.getresponse().read()
        client = stack.enter_context(full.connect(connect_timeout=LIMIT))
        impatient = stack.enter_context(full.connect(connect_timeout=0.1))
        calls = [
            threads.submit(client.lock(name, timeout=LIMIT).acquire),
            threads.submit(asyncio.run, client.records.put_async(name, "a")),
        ]
        refused = [threads.submit(client.lock(name).try_acquire), threads.submit(impatient.records.put, name, "b")]
        refused.append(threads.submit(stack.enter_context(full.connect()).records.put, name, "c"))
        failures = [each.exception(LIMIT) for each in refused]
        other.close()
        lease, _ = (each.result(LIMIT) for each in calls)
        lease.release()
        assert client.records.get(name).value == b"a"
        for failure in failures:
            assert "too many connections" in str(failure)
            assert not failure.maybe_applied


@pytest.mark.parametrize("kind", REFUSALS)
def test_after_a_refusal_a_burst_needs_few_connections(kind):
    with ScriptedServer(REFUSALS[kind]) as scripted, claviger.connect(scripted.url) as client:
        burst(client, records=1)
        scripted.together = threading.Barrier(8)
        assert burst(client, locks=32) == [None] * 32
        assert len(scripted.open) == 8


def test_the_extra_connections_of_a_burst_close_without_a_further_call():
    with ScriptedServer() as scripted, claviger.connect(scripted.url) as client:
        scripted.together = threading.Barrier(32)
        assert burst(client, locks=16, records=16)[:16] == [None] * 16
        until(lambda: len(scripted.open) == 16)
