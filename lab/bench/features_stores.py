"""The stores of lab/bench/features. Each is behind a relay that counts round trips."""

import contextlib
import functools
import os
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

from support import DynamoDb, MariaDb, Postgres, Relay, Server, run

REGION = {"AWS_REGION": "eu-west-1"}
DURABLE = {"FSYNC": "on"}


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


@contextlib.contextmanager
def server(claviger: Path, folder: Path) -> Iterator[Store]:
    with Server(claviger, "--data-dir", folder, "--http-port", 0, log=folder.with_suffix(".log")) as running:
        with Relay(running.ports["text"]) as text, Relay(running.ports["http"]) as http:
            yield Store(running.pid, [text, http], f"claviger://{text.address}", f"http://{http.address}")


@contextlib.contextmanager
def postgresql(claviger: Path, folder: Path) -> Iterator[Store]:
    with Postgres(folder, DURABLE) as database, Relay(database.port) as relay:
        database.sql(run(claviger, "schema"))
        yield Store(database.pid, [relay], f"postgresql://test@{relay.address}/postgres")


@contextlib.contextmanager
def _mysql(kind: str, claviger: Path, folder: Path) -> Iterator[Store]:
    with MariaDb(folder, kind, DURABLE) as database, Relay(database.port) as relay:
        database.create("test", run(claviger, "schema", "--mysql"))
        yield Store(database.pid, [relay], f"mysql://root@{relay.address}/test")


@contextlib.contextmanager
def dynamodb(claviger: Path, folder: Path) -> Iterator[Store]:
    with DynamoDb(log=folder.with_suffix(".log")) as emulator, Relay(emulator.port) as relay:
        run(claviger, "table", "create", "locks", "--endpoint-url", emulator.endpoint, variables=REGION)
        yield Store(emulator.pid, [relay], f"dynamodb:locks?endpoint=http://{relay.address}")


STORES: dict[str, Callable[[Path, Path], contextlib.AbstractContextManager[Store]]] = {
    "server": server,
    "postgresql": postgresql,
    "mariadb": functools.partial(_mysql, "mariadb"),
    "mysql": functools.partial(_mysql, "mysql"),
    "dynamodb": dynamodb,
}
