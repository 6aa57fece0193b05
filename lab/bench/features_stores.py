"""The stores of lab/bench/features. Each is behind a relay that counts round trips."""

import contextlib
import functools
import os
import re
import socket
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

LAB = Path(__file__).resolve().parents[1]
AWS = {"AWS_EC2_METADATA_DISABLED": "true", "AWS_ACCESS_KEY_ID": "x", "AWS_SECRET_ACCESS_KEY": "x", "AWS_REGION": "eu-west-1"}


class Relay:
    """Counts a round trip whenever a client sends on a connection whose server has sent last."""

    def __init__(self, port: int) -> None:
        self._listener, self._target = socket.create_server(("127.0.0.1", 0)), port
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"
        self.round_trips = 0
        self._mutex = threading.Lock()
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        while True:
            client, server = self._listener.accept()[0], socket.create_connection(("127.0.0.1", self._target))
            is_answered = [True]
            for source, target in (client, server), (server, client):
                source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                threading.Thread(target=self._copy, args=(source, target, source is client, is_answered), daemon=True).start()

    def _copy(self, source: socket.socket, target: socket.socket, is_request: bool, is_answered: list[bool]) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 18):
                with self._mutex:
                    self.round_trips += is_request and is_answered[0]
                    is_answered[0] = not is_request
                target.sendall(data)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)


class Store(NamedTuple):
    pid: int
    relays: list[Relay]
    url: str
    http_url: str = ""


def cpu_seconds(pid: int) -> float:
    """Returns the CPU time of a process and of its descendants, also of those that have ended."""
    try:
        ended = sum(map(int, Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[13:15]))
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        own = time.clock_gettime(~pid << 3 | 2)  # clock_getcpuclockid(3), which Python lacks
    except OSError:
        return 0
    return own + ended / os.sysconf("SC_CLK_TCK") + sum(cpu_seconds(int(child)) for child in children)


def _output(*command: str | Path, text: str = "") -> str:
    variables = {**os.environ, **AWS, "FSYNC": "on", "PGOPTIONS": "--client-min-messages=error"}
    return subprocess.run(command, input=text, env=variables, stdout=subprocess.PIPE, text=True, check=True).stdout


@contextlib.contextmanager
def _running(*command: str | Path) -> Iterator[subprocess.Popen[str]]:
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True) as process:
        try:
            yield process
        finally:
            process.terminate()


@contextlib.contextmanager
def _database(kind: str, folder: Path) -> Iterator[tuple[int, int]]:
    """Yields its process and its port."""
    _output(LAB / "database", "start", kind, folder)
    try:
        yield int((folder / "pid").read_text().split()[0]), int((folder / "port").read_text())
    finally:
        _output(LAB / "database", "stop", folder)


@contextlib.contextmanager
def server(claviger: Path, folder: Path) -> Iterator[Store]:
    ports = "--text-port", "0", "--http-port", "0", "--grpc-port", "off", "--ipc-socket", "off"
    with _running(claviger, "serve", "--data-dir", folder, *ports) as process:
        assert process.stdout
        lines = ""
        while (line := process.stdout.readline()) not in ("ready\n", ""):
            lines += line
        text, http = (Relay(int(re.findall(rf"{front} .*:(\d+)", lines)[0])) for front in ("text", "http"))
        yield Store(process.pid, [text, http], f"claviger://{text.address}", f"http://{http.address}")


@contextlib.contextmanager
def postgresql(claviger: Path, folder: Path) -> Iterator[Store]:
    with _database("postgresql", folder) as (pid, port):
        relay = Relay(port)
        url = f"postgresql://test@{relay.address}/postgres"
        _output(folder / "bin/psql", "-qX1", "-v", "ON_ERROR_STOP=1", url, text=_output(claviger, "schema"))
        yield Store(pid, [relay], url)


@contextlib.contextmanager
def _mysql(kind: str, claviger: Path, folder: Path) -> Iterator[Store]:
    with _database(kind, folder) as (pid, port):
        sql = "CREATE DATABASE IF NOT EXISTS test; USE test;\n" + _output(claviger, "schema", "--mysql")
        _output("mariadb", "--no-defaults", "-h", "127.0.0.1", "-P", str(port), "-u", "root", text=sql)
        relay = Relay(port)
        yield Store(pid, [relay], f"mysql://root@{relay.address}/test")


@contextlib.contextmanager
def dynamodb(claviger: Path, _: Path) -> Iterator[Store]:
    port = _output(LAB / "free-port").strip()
    with _running(LAB / "target/dynamodb/dynoxide", "serve", "--host", "127.0.0.1", "--port", port) as process:
        while process.poll() is None:
            with contextlib.suppress(ConnectionRefusedError), socket.create_connection(("127.0.0.1", int(port))):
                break
        relay = Relay(int(port))
        _output(claviger, "table", "create", "locks", "--endpoint-url", f"http://{relay.address}")
        yield Store(process.pid, [relay], f"dynamodb:locks?endpoint=http://{relay.address}")


STORES: dict[str, Callable[[Path, Path], contextlib.AbstractContextManager[Store]]] = {
    "server": server,
    "postgresql": postgresql,
    "mariadb": functools.partial(_mysql, "mariadb"),
    "mysql": functools.partial(_mysql, "mysql"),
    "dynamodb": dynamodb,
}
