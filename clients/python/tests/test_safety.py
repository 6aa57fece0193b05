"""Answers that are slow, missing or about another grant. None may let a holder rely on a lock that it has lost."""

import contextlib
import http.client
import http.server
import json
import signal
import threading

import claviger
import pytest
from examples import prepare
from servers import LIMIT, until


@contextlib.contextmanager
def _gateway(server, handle, inspect=lambda request: None):
    """Connects through a reverse proxy. `handle(is_about_grant, forward)` returns a status and a body."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def answer(self):
            sent, headers = self.rfile.read(int(self.headers.get("Content-Length", 0))), {}

            inspect(self)

            def forward():
                with contextlib.closing(http.client.HTTPConnection("127.0.0.1", server.port, timeout=LIMIT)) as real:
                    real.request(self.command, self.path, sent, dict(self.headers))
                    response = real.getresponse()
                    headers["ETag"] = response.getheader("ETag", "")
                    return response.status, response.read()

            status, body = handle(self.path.endswith("/renew") or (self.command == "GET" and "wait=" in self.path), forward)
            with contextlib.suppress(ConnectionError):
                self.send_response(status)
                for header in {**headers, "Content-Length": len(body), "Connection": "close"}.items():
                    self.send_header(*header)
                self.end_headers()
                self.wfile.write(body)

        do_GET = do_PUT = do_POST = do_DELETE = answer

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as listener:
        threading.Thread(target=listener.serve_forever, args=[0.02], daemon=True).start()
        try:
            with claviger.connect(f"http://127.0.0.1:{listener.server_port}", connect_timeout=LIMIT) as client:
                yield client
        finally:
            listener.shutdown()


def test_S7_a_renewal_counts_from_its_sending(proxy, name):
    ttl, delay = 6, 0.6
    proxy("delay", "TO_CLIENT", int(1000 * delay))
    with claviger.connect(proxy.url, connect_timeout=LIMIT) as slow:
        lease = slow.lock(name, ttl=ttl).acquire()
        left = [lease.remaining]
        until(lambda: left.append(lease.remaining) or left[-1] > left[-2] or lease.lost)
        proxy("heal")
    assert max(left) <= ttl - delay


def test_H4_an_answer_with_another_token_is_a_loss(server, name):
    grant, answers = {}, []

    def handle(is_about_grant, forward):
        if is_about_grant:
            answers.append({**grant, "token": grant["token"] + 1})
            return 200, json.dumps(answers[-1]).encode()
        status, body = forward()
        grant.update(json.loads(body or "{}"))
        return status, body

    with _gateway(server, handle) as client:
        lease = client.lock(name, ttl=3600).acquire()
        until(lambda: lease.lost or len(answers) > 2)
        assert lease.lost.wait(0)


def test_O4_a_holder_that_does_not_know_of_its_loss_spares_the_success_of_the_next_one(client, server, name):
    def task(attempt):
        assert server.command("unlock", name, "--all", "--now").returncode == 0
        assert client.once(name, "v1").run(lambda attempt: "done").ran
        raise ZeroDivisionError

    with _gateway(server, lambda is_about_grant, forward: (503, b"") if is_about_grant else forward()) as unaware:
        with pytest.raises((ZeroDivisionError, claviger.LockLostError)):
            unaware.once(name, "v1", ttl=3600).run(task)
    assert client.once(name, "v1").run(lambda attempt: "twice").text == "done"


def test_H11_the_id_of_a_request_is_never_in_its_url(server, name):
    paths = []

    def inspect(request):
        paths.append(request.path.partition("requests/")[2].partition("?")[0])

    with _gateway(server, lambda _, forward: forward(), inspect) as client, client.lock(name, ttl=3):
        until(lambda: "-/renew" in paths)
    assert set(paths) == {"-", "-/renew"} and server.is_free(name)


def test_the_example_in_go_renews_for_cancelled_work_and_repeats_its_release(server, tmp_path):
    calls, slow_to_stop = [], {"\t\treturn nil\n\t})": "\t\tfmt.Scanln()\n\t\treturn nil\n\t})"}
    start = prepare("go", tmp_path, slow_to_stop)

    def fail_the_first_release(_, forward):
        return (500, b"") if calls[-1] == "DELETE" and calls.count("DELETE") == 1 else forward()

    with _gateway(server, fail_the_first_release, lambda request: calls.append(request.command)) as client:
        with start("http://{0.host}:{0.port}".format(client._contexts.settings.servers[0])) as process:
            process.stdout.readline()
            process.send_signal(signal.SIGINT)
            before = calls.count("POST")
            until(lambda: calls.count("POST") > before + 1)
            process.communicate("\n", LIMIT)
    assert calls.count("DELETE") == 2 and server.is_free("deploy")
