"""URLs, variables, TLS, passwords and wrong arguments."""

import base64
import datetime
import http.server
import math
import threading
import traceback

import claviger
import pytest
from servers import LIMIT, Server, command


@pytest.mark.parametrize(
    ("url", "servers"),
    [
        ("http://a:1, b:2/", "a:1, b:2"),
        (["https://a", "https://[::1]"], "a:443, [::1]:443"),
        ('\ufeff"claviger://a,b:7654?session-ttl=15s&connect-timeout=1m 30s"\r\n', "a:3145, b:3145"),
        ("claviger://a?eager-send=true", "a:3145"),
        ("a", "a:3145"),
    ],
)
def test_urls(url, servers):
    assert repr(claviger.connect(url)) == f"<Client of {servers}>"


def test_a_password_goes_to_another_host_in_plain_text_only_on_request():
    with pytest.raises(ValueError, match="the password would go to lock1 in plain text"):
        claviger.connect("localhost,lock1", password="secret")
    for url in ("lock1?tls=off", "lock1?tls=on", "http://lock1", "127.0.0.2,[::1],localhost"):
        claviger.connect(url, password="secret").close()


@pytest.mark.parametrize(
    ("url", "message"),
    [
        (None, "set CLAVIGER_URL"),
        ("", "not a server"),
        ("claviger://a:7000", "CLAVIGER_HTTP_PORT"),
        ("http://a:70000", "from 1 to 65535"),
        ("http://a,https://b", "same scheme"),
        ("http://me:secret@a", "must not contain a user"),
        ("http://a?password=secret", "not an option"),
        ("http://a?tls=on", "Write https://"),
        ("localhost?password-file=secret", "does not exist"),
        ("dynamodb:locks", "only in Java"),
    ],
)
def test_wrong_urls(url, message):
    with pytest.raises(ValueError, match=message) as refused:
        claviger.connect(url)
    assert "secret" not in str(refused.value)


@pytest.mark.parametrize(
    ("argument", "value"),
    [
        *(("ttl", value) for value in ("30", True, math.nan, math.inf, 0, None, 604_801, 10**400)),
        *(("name", value) for value in ("", b"a", None, "\ud800", "😀" * 32_769)),
        *(("timeout", value) for value in (-1, False, math.nan)),
        *(("limit", value) for value in (0, -1, 2.0, True, False, "10", 46_341)),
        *(("capacity", value) for value in (0, 2.0, True)),
        *(("permits", 2), ("mode", "shared"), ("at_least", "1m"), ("on_lost", 1)),
    ],
    ids=lambda value: ascii(value)[:12],
)
def test_a_wrong_argument_is_refused_by_name(client, argument, value):
    with pytest.raises((TypeError, ValueError), match=f"^{argument} "):
        client.lock(**{"name": "a", argument: value})


@pytest.mark.parametrize("other", [{"capacity": 3}, {"permits": 1}, {"mode": "read"}])
def test_a_limit_stands_alone(client, other):
    with pytest.raises(ValueError, match=r"^limit cannot be combined .* Pass either"):
        client.lock("a", limit=3, **other)


def test_a_server_without_a_port_keeps_its_meaning_and_gets_a_warning():
    with pytest.warns(UserWarning, match="a has no port in the URL, so it gets 443") as seen:
        assert repr(claviger.connect(["https://a", "https://[::1]:2"])) == "<Client of a:443, [::1]:2>"
    assert seen[0].filename == __file__


def test_the_url_of_the_command_line(server, name, monkeypatch):
    monkeypatch.setenv("CLAVIGER_URL", server.native_url)
    monkeypatch.setenv("CLAVIGER_HTTP_PORT", str(server.port))
    with claviger.connect() as client, client.lock(name):
        assert not server.is_free(name)


def test_tls_a_client_certificate_and_a_password(tmp_path, name, monkeypatch):
    assert command("certs", "init", "--dir", str(tmp_path), "127.0.0.1").returncode == 0
    (tmp_path / "secret").write_text("pä:ss\n", encoding="utf-8")
    files = {
        "tls-cert": "server.pem",
        "tls-key": "server-key.pem",
        "client-ca": "client.pem",
        "password-file": "secret",
    }
    with Server(tmp_path, *(f"--{option}={tmp_path / file}" for option, file in files.items())) as server:
        url = server.ready().url.replace("http", "https")

        def lock(**settings):
            with claviger.connect(url, **{"connect_timeout": LIMIT, **settings}) as client, client.lock(name) as lease:
                return lease.token

        for variable, file in {"CA": "ca.pem", "CERT": "client.pem", "KEY": "client-key.pem"}.items():
            monkeypatch.setenv(f"CLAVIGER_TLS_{variable}", str(tmp_path / file))
        monkeypatch.setenv("CLAVIGER_PASSWORD", "pä:ss\r")
        assert lock()
        monkeypatch.setenv("CLAVIGER_PASSWORD", "wrong-password")
        for encoding in ("utf-8-sig", "utf-8"):
            (tmp_path / "windows").write_bytes('"pä:ss" \r\nnotes\r\n'.encode(encoding))
            assert lock(password_file=tmp_path / "windows")
        with pytest.raises(claviger.AccessDeniedError) as denied:
            lock()
        assert "wrong-password" not in str(denied.value)
        with monkeypatch.context() as job:
            job.delenv("CLAVIGER_PASSWORD")
            job.setenv("CLAVIGER_LOCK", "nightly")
            with pytest.raises(claviger.AccessDeniedError, match=r"CLAVIGER_PASSWORD_FILE.*claviger run has removed"):
                lock()
        with pytest.raises(claviger.UnavailableError, match="not trusted"):
            lock(tls=True)
        with pytest.raises(claviger.UnavailableError, match="not trusted"):
            claviger.connect(url, tls=True).once_per(name, "month", zone=datetime.UTC).run(pytest.fail)
        with pytest.raises(claviger.UnavailableError, match="client certificate"):
            lock(tls_ca=tmp_path / "ca.pem", connect_timeout=0.5)


@pytest.fixture
def stranger():
    """Another HTTP server. It gives every call the same status, and quotes the call."""

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_PUT(self):
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            self.server.paths.append(self.path)
            secret = self.headers.get("Claviger-Request")
            self.server.secrets.append(secret)
            self.send_response(self.server.status)
            self.send_header("Location", self.server.url + "/elsewhere")
            self.end_headers()
            self.wfile.write(f'{{"code": "odd", "message": "{self.path} {secret} {self.headers["Authorization"]}"}}'.encode())

        do_GET = do_DELETE = do_PUT

    with http.server.HTTPServer(("127.0.0.1", 0), Handler) as started:
        started.url, started.paths, started.status = f"http://127.0.0.1:{started.server_port}", [], 200
        started.secrets = []
        threading.Thread(target=started.serve_forever, args=(0.01,)).start()
        yield started
        started.shutdown()


@pytest.mark.parametrize("status", [200, 202, 307, 404, 429])
def test_another_server_grants_nothing_and_no_error_shows_a_secret(stranger, status):
    stranger.status = status
    with claviger.connect(stranger.url, password="sesame") as client:
        with pytest.raises(claviger.RejectedError) as refused:
            client.lock("a").acquire()
        with pytest.raises(claviger.RejectedError):
            client.records.get("a")
    shown = "".join(traceback.format_exception(refused.type, refused.value, refused.tb))
    assert stranger.secrets[0] not in shown and "/elsewhere" not in stranger.paths
    assert base64.b64encode(b":sesame").decode() not in shown


def test_a_proxy_of_the_environment_gets_nothing(server, stranger, name, start):
    proxies = dict.fromkeys(("http_proxy", "HTTP_PROXY", "all_proxy"), stranger.url)
    holder = start(
        "claviger.connect(sys.argv[1]).lock(sys.argv[2]).acquire()", server.url, name, no_proxy="", **proxies
    )
    assert holder.wait(LIMIT) == 0 and not stranger.paths


def test_a_lazy_client_needs_its_settings_only_for_a_call(server, name, monkeypatch):
    with claviger.connect(lazy=True) as client:
        locked = client.lock(name)(lambda: repr(client))
        with pytest.raises(ValueError, match="CLAVIGER_URL"):
            locked()
        monkeypatch.setenv("CLAVIGER_URL", server.url)
        assert str(server.port) in locked()
