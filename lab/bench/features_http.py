"""usage: features_http.py URL. The features of the HTTP API, through http.client; see features_driver.py."""

import http.client
import json
import math
import sys
import threading
import time
import uuid
from typing import Any

from features_program import VALUE, contend, expect, serve

_own = threading.local()


def call(method: str, path: str, status: int, body: str | None = None) -> bytes:
    # The server closes a connection that has been idle while the other interfaces had their turns.
    if time.monotonic() - getattr(_own, "last_call", -math.inf) > 10:
        _own.connection = http.client.HTTPConnection(sys.argv[1].removeprefix("http://"))
    _own.last_call = time.monotonic()
    _own.connection.request(method, f"/api/v1/{path}", body and body.encode(), {"Content-Type": "application/json"})
    response = _own.connection.getresponse()
    content: bytes = response.read()
    if response.status == 429:  # A call that has waited for a lock must be repeated.
        return call(method, path, status, body)
    expect(response.status, status)
    return content


def acquire(name: str, **fields: int) -> str:
    path = f"requests/{uuid.uuid4()}"
    call("PUT", path, 200, json.dumps({"name": name, **fields}))
    return path


def release(path: str) -> None:
    call("DELETE", path, 204)


def get(path: str) -> Any:
    return json.loads(call("GET", path, 200))


def put(key: str) -> None:
    call("PUT", f"record?key={key}", 204, VALUE)


def read(count: int, name: str) -> None:
    for _ in range(count):
        call("GET", f"record?key={name}", 404)


def lock(count: int, name: str) -> None:
    for number in range(count):
        release(acquire(f"{name}/{number}"))


def held(count: int, name: str) -> None:
    for path in [acquire(f"{name}/{number}") for number in range(count)]:
        release(path)


def contended(count: int, name: str) -> None:
    contend(count, lambda: release(acquire(name, wait_seconds=30)))


def limit(count: int, name: str) -> None:
    for _ in range(count):
        release(acquire(name, limit=3))


def record(count: int, name: str) -> None:
    for number in range(count):
        put(f"{name}/{number}")
        expect(call("GET", f"record?key={name}/{number}", 200), VALUE.encode())


def listing(count: int, name: str) -> None:
    listed: list[Any] = []
    while len(listed) < count:
        listed += get(f"records?q={name}/&values=1000&after={listed[-1]['key'] if listed else ''}")["records"]
    expect(len(listed), count)


def watch(count: int, name: str) -> None:
    path = f"changes?of=records&prefix={name}/"
    position = get(path)["position"]
    for number in range(count):
        put(f"{name}/{number}")
    expect(len(get(f"{path}&after={position}")["changes"]), count)


serve(read, lock, held, contended, limit, record, listing, watch)
