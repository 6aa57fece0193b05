"""The entry point."""

from __future__ import annotations

import datetime
import ssl
from collections.abc import Callable, Sequence
from typing import Literal

from . import _arguments, _background, _runs, _settings
from ._arguments import Duration
from ._lease import Lease, check_callback
from ._lock import Lock
from ._once import DEFAULT_ATTEMPTS, Once
from ._process import Shares
from ._records import Records
from ._request import Terms
from ._values import FileName

DEFAULT_TTL = 30.0
MAX_TTL = 604_800
MAX_NAME_LENGTH = 65_536
_MAX_CAPACITY = 2**31 - 2


def connect(
    url: str | Sequence[str] | None = None,
    *,
    password: str | None = None,
    password_file: FileName | None = None,
    tls: bool | ssl.SSLContext | None = None,
    tls_ca: FileName | None = None,
    tls_cert: FileName | None = None,
    tls_key: FileName | None = None,
    label: str | None = None,
    connect_timeout: Duration | None = None,
    reconnect_timeout: Duration = _settings.RECONNECT_TIMEOUT,
) -> Client:
    """Returns a client. It does not block: the first call opens a connection.

    A setting that is None comes from the URL's options, or else from its variable, such as CLAVIGER_PASSWORD_FILE.

    url: `http://HOST:3145` or `https://…`, several of them in a list or with commas, or a URL of the command line.
    tls: True trusts the CAs of the system. `tls_ca` names other CAs, and `tls_cert` and `tls_key` a client certificate.
    label: how others see this client. The default names the user, the host, the process and the program.
    connect_timeout: how long calls are repeated until a server has answered for the first time. The default is 5 s.
    reconnect_timeout: how long they are repeated after that, for example during a restart.
    """
    arguments = {
        "password": password,
        "password_file": password_file,
        "tls": tls,
        "tls_ca": tls_ca,
        "tls_cert": tls_cert,
        "tls_key": tls_key,
        "label": label,
        "connect_timeout": connect_timeout,
        "reconnect_timeout": reconnect_timeout,
    }
    return Client(Shares(_settings.read(url, arguments)))


class Client:
    """A client of one server or cluster, from `connect`. Threads, event loops and forked processes can share it."""

    def __init__(self, shares: Shares) -> None:
        self._shares = shares

    @property
    def records(self) -> Records:
        """The key-value store."""
        return Records(self._shares)

    def lock(
        self,
        name: str,
        *,
        timeout: Duration | None = None,
        ttl: Duration = DEFAULT_TTL,
        at_least: Duration = 0,
        capacity: int | None = None,
        permits: int | None = None,
        mode: Literal["read", "write"] | None = None,
        actor: str | None = None,
        on_lost: Callable[[Lease], object] | None = None,
    ) -> Lock:
        """Describes a lock, for `with` and `async with`. Durations are seconds or timedeltas.

        timeout: how long to wait before LockBusyError. 0 is a single try, and None has no limit.
        ttl: how long the lock stays taken after its last renewal, from 1 s to 7 days.
        at_least: how long the lock stays taken after its grant, even if it is released earlier.
        capacity, permits: the permits of a semaphore, and the number to take, by default 1.
        mode: the side of a reader-writer lock.
        actor: the name of the job. The server refuses a request that would deadlock with other named jobs.
        on_lost: a callback, as for `Lease.on_lost`.
        """
        more = _kind(capacity, permits, mode)
        if minimum := _arguments.seconds("at_least", at_least, 0, MAX_TTL):
            more["at_least_seconds"] = round(minimum, 3)
        if actor is not None:
            more["actor"] = _arguments.text("actor", actor, _settings.MAX_LABEL_LENGTH)
        if on_lost is not None:
            check_callback(on_lost)
        name = _arguments.text("name", name, MAX_NAME_LENGTH)
        terms = Terms(name, round(_arguments.seconds("ttl", ttl, 1, MAX_TTL), 3), more)
        return Lock(self._shares, terms, _arguments.timeout(timeout), on_lost)

    def once(
        self,
        name: str,
        key: str,
        *,
        attempts: int = DEFAULT_ATTEMPTS,
        timeout: Duration | None = None,
        ttl: Duration = DEFAULT_TTL,
    ) -> Once:
        """Describes a job that succeeds once for a key, such as a version. All callers share the attempts.

        `timeout` and `ttl` are those of the job's lock, which has the job's name.
        """
        key = _arguments.text("key", key, MAX_NAME_LENGTH)
        return Once(self.lock(name, timeout=timeout, ttl=ttl), self.records, lambda: key, None, attempts)

    def once_per(
        self,
        name: str,
        period: Literal["hour", "day", "week", "month"],
        *,
        zone: datetime.tzinfo | None = None,
        attempts: int = DEFAULT_ATTEMPTS,
        timeout: Duration | None = None,
        ttl: Duration = DEFAULT_TTL,
    ) -> Once:
        """Like `once`, with the current period as the key. Hours are in UTC, the rest in `zone` or the host's."""
        unit = _arguments.text("period", period, MAX_NAME_LENGTH).strip().lower()
        if unit not in _runs.RETENTIONS:
            raise ValueError(f"period must be hour, day, week or month, but it is {period!r}")
        if zone is not None and not isinstance(zone, datetime.tzinfo):
            raise TypeError(f"zone must be a tzinfo such as ZoneInfo('Europe/Paris'), not {type(zone).__name__}")

        def key() -> str:
            return _runs.period_key(unit, datetime.datetime.now(datetime.timezone.utc).astimezone(zone))

        return Once(self.lock(name, timeout=timeout, ttl=ttl), self.records, key, _runs.RETENTIONS[unit], attempts)

    def close(self) -> None:
        """Withdraws this process's requests and releases its locks, whose holders see a loss. Blocks for at most 5 s.

        The exit of the interpreter does the same. A second call does nothing.
        """
        self._shares.close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self) -> Client:
        return self

    async def __aexit__(self, *_: object) -> None:
        await _background.start("close", self.close).result_async()

    def __reduce__(self) -> str:
        raise TypeError("a Client cannot be copied or pickled. Call claviger.connect() in the other process")

    def __repr__(self) -> str:
        return f"<Client of {', '.join(map(str, self._shares.settings.servers))}>"


def _kind(capacity: object, permits: object, mode: object) -> dict[str, object]:
    """Returns the fields that say which kind of lock a request takes."""
    if mode is not None:
        if mode not in ("read", "write"):
            raise ValueError(f"mode must be 'read' or 'write', but it is {mode!r}")
        if capacity is not None or permits is not None:
            raise ValueError("mode cannot be combined with capacity or permits")
        return {"mode": mode}
    if capacity is None:
        if permits is not None:
            raise ValueError("permits needs the capacity of the semaphore")
        return {}
    most = _arguments.count("capacity", capacity, _MAX_CAPACITY)
    return {"capacity": most, "permits": 1 if permits is None else _arguments.count("permits", permits, most)}
