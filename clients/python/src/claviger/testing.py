"""A server in memory, for the tests of an application. It needs neither Java nor a socket.

    server = claviger.testing.MemoryServer()
    client = server.connect()

pytest finds the fixtures `claviger_server` and `claviger_client` by itself.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator

from . import _arguments, _settings, _url
from ._client import Client
from ._connections import Network
from ._lease import Lease
from ._memory import MemoryBackend
from ._process import RELEASE_TIMEOUT, ContextRegistry
from ._request import LockRequest

__all__ = ["MemoryServer"]


class _MemoryContextRegistry(ContextRegistry):
    def __init__(self, memory: MemoryBackend, label: str | None) -> None:
        servers = (_url.Server("memory", 0),)
        super().__init__(
            _settings.Settings(servers, None, None, label, _settings.CONNECT_TIMEOUT, _settings.RECONNECT_TIMEOUT)
        )
        self._memory = memory
        self.clock_offset = lambda: memory.clock_offset

    def network(self) -> Network:
        return self._memory

    def requests(self) -> list[LockRequest]:
        contexts = [context for workers, context in self._by_workers.copy().items() if not workers.inherited]
        return [each for context in contexts for each in context.operations.copy() if isinstance(each, LockRequest)]


class MemoryServer:
    """Locks, pools, records, watches and jobs that the clients of one process share. Thread-safe.

    It has no roles and no limits, and a forked child gets a copy of its own. As a context manager, it closes its clients.
    """

    def __init__(self) -> None:
        self._memory = MemoryBackend()
        self._registries: list[_MemoryContextRegistry] = []

    def connect(self, *, label: str | None = None) -> Client:
        """Returns a new client. Each one stands for a process of the application."""
        checked = None if label is None else _arguments.text("label", label, _settings.MAX_LABEL_LENGTH)
        contexts = _MemoryContextRegistry(self._memory, checked)
        self._registries.append(contexts)
        return Client(contexts)

    def advance(self, seconds: _arguments.Duration) -> None:
        """Moves the clock forward, which also runs by itself.

        That ends the `ttl` of records, `at_least`, `at_most`, the `timeout` of waiting calls, and the periods of
        `once_per`. Held locks stay held, because their clients renew them. One with `until="ttl"` expires.
        """
        passed, requests = _arguments.seconds("seconds", seconds), self._requests()
        expiring = [each for each in requests if each.expires and each.decided.has_succeeded]
        self._memory.advance(passed)
        for request in expiring:
            request.validity.pass_time(passed)
            if request.validity.age >= request.spec.ttl:
                request.submit(request.root.end)
                request.root.ended.wait(RELEASE_TIMEOUT)
        for request in requests:
            request.submit(request.check_deadline)

    def lose(self, lock: str | Lease) -> None:
        """Takes a lock from all its holders, or ends one lease, as after a long pause. The lock is free at once.

        The callbacks of `on_lost` run in this thread. Raises ValueError if the lock is not held.
        """
        name = lock.name if isinstance(lock, Lease) else _arguments.text("lock", lock, _arguments.MAX_NAME_LENGTH)
        tokens = [token for token in self._memory.holders(name) if not isinstance(lock, Lease) or token == lock.token]
        if not tokens:
            raise ValueError(f"cannot lose the lock {name!r}, because it is not held")
        for request in self._requests():
            if request.name == name and getattr(request, "token", None) in tokens:
                request.validity.lose_in_this_thread("the test has taken it away")
        self._memory.revoke(name, tokens)

    def is_held(self, name: str) -> bool:
        """Returns whether a client holds the lock."""
        return bool(self._memory.holders(name))

    def waiters(self, name: str) -> int:
        """Returns the number of requests in the lock's queue. A client has at most 64 there."""
        return self._memory.waiters(name)

    def close(self) -> None:
        """Closes all clients at once. Their holders see a loss."""
        for closing in [contexts.abort() for contexts in self._registries]:
            if closing is not None:
                closing.wait(RELEASE_TIMEOUT)

    def __enter__(self) -> MemoryServer:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _requests(self) -> list[LockRequest]:
        return [request for contexts in self._registries for request in contexts.requests()]


def _claviger_server() -> Iterator[MemoryServer]:
    """A new claviger.testing.MemoryServer."""
    with MemoryServer() as server:
        yield server


def _claviger_client(claviger_server: MemoryServer) -> Client:
    """A client of the fixture claviger_server."""
    return claviger_server.connect()


def pytest_runtest_logfinish() -> None:
    """A hook of pytest. It clears the memory of `claviger.django` after a test that is no test case of Django."""
    if test_mode := sys.modules.get("claviger.django._test_mode"):
        test_mode.reset()


if "pytest" in sys.modules:
    claviger_server = sys.modules["pytest"].fixture(_claviger_server, name="claviger_server")
    claviger_client = sys.modules["pytest"].fixture(_claviger_client, name="claviger_client")
