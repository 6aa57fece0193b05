"""No error repeats a secret that was passed in the wrong place. All of them contain the word `sesame`."""

import contextlib

import claviger
import pytest
from claviger.testing import MemoryServer

KEY = "-----BEGIN PRIVATE KEY-----\nMIGHsesame/AgEA\n-----END PRIVATE KEY-----\n"
HANDLE = f"claviger-handle.{'sesame' * 13}.0badcafe"

each_secret = pytest.mark.parametrize("secret", [KEY, HANDLE, "sesame!", "sesame/2"], ids=["key", "handle", "word", "base64"])


@contextlib.contextmanager
def refused_without_the_secret():
    """It also reads the causes that a traceback leaves out, because an error tracker may show them."""
    with pytest.raises((TypeError, ValueError)) as refused:
        yield
    error = refused.value
    while error is not None:
        assert "sesame" not in f"{error} {error!r}"
        error = error.__cause__ or error.__context__


@each_secret
@pytest.mark.parametrize(
    "start",
    [
        *("", "127.0.0.1,", "http://127.0.0.1:", "http://me:", "127.0.0.1?"),
        *(f"127.0.0.1?{option}=" for option in ("password", "password-file", "ca", "tls", "connect-timeout")),
    ],
)
def test_in_the_url(start, secret):
    with refused_without_the_secret():
        claviger.connect(start + secret)


@each_secret
@pytest.mark.parametrize("argument", ["password_file", "tls", "tls_ca", "tls_cert", "tls_key", "connect_timeout"])
def test_in_an_argument_of_connect(argument, secret):
    with refused_without_the_secret():
        claviger.connect("127.0.0.1", **{argument: secret})


@each_secret
@pytest.mark.parametrize("variable", "URL HTTP_PORT PASSWORD_FILE TLS TLS_CA TLS_CERT TLS_KEY CONNECT_TIMEOUT".split())
def test_in_a_variable(variable, secret, monkeypatch):
    monkeypatch.setenv("CLAVIGER_URL", "127.0.0.1")
    monkeypatch.setenv(f"CLAVIGER_{variable}", secret)
    with refused_without_the_secret():
        claviger.connect()


@pytest.mark.parametrize("secret", [KEY, HANDLE], ids=["key", "handle"])
def test_in_another_argument(secret):
    with MemoryServer() as server:
        client = server.connect()
        for call in (
            lambda: client.lock("a", mode=secret),
            lambda: client.lock("a")(secret),
            lambda: client.once_per("a", secret),
            lambda: client.records.put("a", "b", guard=secret),
            lambda: client.records.put("a", "b", guard=("a", secret)),
        ):
            with refused_without_the_secret():
                call()


@pytest.mark.parametrize(
    ("label", "shown"),
    [(HANDLE, "(a key or a handle, which is not shown)"), ("##[error]\n::stop::", r"'##\x5berror]\n::stop::'")],
    ids=["handle", "command"],
)
def test_a_label_shows_no_secret_and_is_no_command_of_a_ci_runner(label, shown):
    with MemoryServer() as server, server.connect(label=label).lock("a"):
        with pytest.raises(claviger.LockBusyError) as busy:
            server.connect().lock("a", timeout=0).acquire()
    assert str(busy.value).endswith(f"Held by {shown}")


@pytest.mark.parametrize("encoding", ["utf-16", "latin-1"])
def test_in_a_password_file_that_is_not_utf_8(tmp_path, encoding):
    (tmp_path / "password").write_text("sesame ä", encoding)
    with refused_without_the_secret():
        claviger.connect("127.0.0.1", password_file=tmp_path / "password")
    with pytest.raises(ValueError, match="Save it as UTF-8"):
        claviger.connect("127.0.0.1", password_file=tmp_path / "password")
