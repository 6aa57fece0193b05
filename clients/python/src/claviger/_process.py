"""Keeps the connections and requests of each process apart, and ends the requests when the interpreter exits."""

from __future__ import annotations

import atexit
import functools
import getpass
import os
import socket
import sys
import weakref
from collections.abc import Callable
from typing import TYPE_CHECKING, Protocol, TypeVar

from . import _background, _native
from ._background import Lane
from ._clock import steady
from ._connections import Connections, Network
from ._errors import RejectedError
from ._pending import Pending
from ._settings import MAX_LABEL_LENGTH, Settings
from ._shutdown import CAUSE, Shutdown
from ._transport import Transport
from ._waiters import Waiters

if TYPE_CHECKING:
    from ._claim import Claim

T = TypeVar("T")

RELEASE_TIMEOUT = 5.0
"""The longest time for which a caller waits for the confirmation of a release."""
_LOG_TIMEOUT = 5.0


class Member(Protocol):
    """A request or a watch that ends with its client."""

    ended: Pending[None]

    @property
    def whole(self) -> Claim | None:
        """The request that the application sees. A watch has none."""

    def abort(self, cause: str) -> None: ...


class Share:
    """The part of a client that belongs to one process."""

    def __init__(self, shares: Shares) -> None:
        self.workers = workers = _background.workers()
        self.transport = Transport(shares.settings, shares.network())
        self.skipped = shares.skipped
        self.label = shares.settings.label or _default_label()
        # Each kind of call has its own lane, so that waiters cannot delay a holder (L6).
        self.first_calls = Lane(workers, 8)
        self.renewals = Lane(workers, 8)
        self.watches = Lane(workers, 32)
        self.releases = Lane(workers, 8)
        self.withdrawals = Lane(workers, 4)
        self.records = Lane(workers, 16)
        self.jobs = Lane(workers, 8)
        self.pools = Lane(workers, 4)
        self.waiters = Waiters(workers, self.transport, self.first_calls)
        self.members: set[Member] = set()
        self.holding: dict[str, Claim] = {}
        """The newest grant of each name. It only serves warnings and retries."""
        self.shutdown: Shutdown | None = None
        self.is_closed = False
        _shares.add(self)
        weakref.finalize(self, _close_unused, workers, self.transport.network).atexit = False

    def call(self, lane: Lane, call: Callable[[], T]) -> Pending[T]:
        """Starts a call that blocks."""
        pending: Pending[T] = Pending(self.workers)
        lane.submit(functools.partial(pending.run, call))
        return pending

    def admit(self, member: Member) -> bool:
        """Adds a request, and returns whether the client is still open."""
        self.members.add(member)
        return not self.is_closed

    def close(self, cause: str) -> Pending[None]:
        """Starts to end all requests."""
        return self.call(Lane(self.workers, 1), functools.partial(self._close, cause))

    def _close(self, cause: str) -> None:
        deadline = steady() + RELEASE_TIMEOUT
        self.is_closed = True
        members = self.members.copy()
        for member in members:
            self.workers.submit(functools.partial(member.abort, cause))
        for member in members:
            member.ended.wait(deadline - steady())
        self.transport.network.close()


class Shares:
    """Gives each process that uses a client a share of its own. So a forked child starts without locks and sockets."""

    def __init__(self, settings: Settings | Callable[[], Settings]) -> None:
        self._settings = settings
        self.skipped: Callable[[], float] = float
        """Returns the seconds by which a test has advanced the clock: 0, except in `claviger.testing`."""
        self._by_workers: dict[_background.Workers, Share] = {}
        self._closed = False

    @property
    def settings(self) -> Settings:
        """A lazy client reads them at their first use."""
        settings = self._settings
        if not isinstance(settings, Settings):
            settings = self._settings = settings()
        return settings

    @property
    def has_settings(self) -> bool:
        return isinstance(self._settings, Settings)

    def network(self) -> Network:
        return Connections(self.settings)

    def current(self) -> Share:
        self.check_open()
        workers = _background.workers()
        share = self._by_workers.get(workers) or self._by_workers.setdefault(workers, Share(self))
        if share.is_closed and _native.thread_id() in _exiting and not self._closed:
            # An exit handler of the application runs after that of the package.
            share = self._by_workers[workers] = Share(self)
        return share

    @property
    def is_closed(self) -> bool:
        return self._closed

    def check_open(self) -> None:
        """Raises RejectedError after `close`, unless running work may still need the client."""
        if self._closed:
            share = self._own()
            if share is None or share.shutdown is None or not share.shutdown.admits():
                raise closed()

    def close(self, timeout: float, *, blocks_thread: bool) -> Pending[None] | None:
        """Begins the shutdown. Returns its end, if the caller can wait for that."""
        share = self._own()
        if share is not None and share.shutdown is None:
            share.shutdown = Shutdown(share, timeout)
        self._closed = True
        shutdown = None if share is None else share.shutdown
        return shutdown.done if shutdown is not None and shutdown.join(blocks_thread=blocks_thread) else None

    def abort(self) -> Pending[None] | None:
        """Closes without regard to running work."""
        self._closed = True
        share = self._own()
        return None if share is None else share.close(CAUSE)

    def _own(self) -> Share | None:
        return next((share for workers, share in self._by_workers.copy().items() if not workers.inherited), None)

    def __deepcopy__(self, _: object) -> Shares:
        return self

    def __reduce__(self) -> tuple[type[Shares], tuple[Settings]]:
        if self.settings.tls is not None or type(self) is not Shares:
            raise TypeError(
                "this object cannot be pickled, because its client uses TLS or is in memory."
                " Pass the name instead, and call claviger.connect() in the other process"
            )
        return Shares, (self.settings,)


def _default_label() -> str:
    """Returns a label in the form of the Java client's, such as `ada@db1 pid 4711 backup.py`."""
    try:
        user = "_".join(getpass.getuser().split()) + "@"
    except (ImportError, KeyError, OSError):
        user = ""  # A container may run under a user without a name.
    program = os.path.basename(sys.argv[0]) if sys.argv and sys.argv[0] not in ("", "-", "-c") else "python"
    label = f"{user}{socket.gethostname()} pid {os.getpid()} {program}"
    return label.encode("utf-16-le", "replace")[: 2 * MAX_LABEL_LENGTH].decode("utf-16-le", "ignore")


def _close_unused(workers: _background.Workers, network: Network) -> None:
    workers.submit(network.close)


def closed() -> RejectedError:
    return RejectedError("the client is closed. Nothing was changed")


_shares: weakref.WeakSet[Share] = weakref.WeakSet()
_exiting: list[int] = []


def _after_fork() -> None:
    for share in list(_shares):
        share.transport.network.forget_after_fork()
    _shares.clear()


@atexit.register
def _at_exit() -> None:
    _exiting.append(_native.thread_id())
    deadline = steady() + RELEASE_TIMEOUT
    own = [share for share in list(_shares) if not share.workers.inherited]
    for closing in [share.close("the interpreter exits") for share in own]:
        closing.wait(deadline - steady())
    for share in own[:1]:
        # The interpreter aborts if it ends while a worker writes to stderr.
        if _native.green_library() is None:
            share.call(share.workers.log_lane, share.workers.warnings.write).wait(_LOG_TIMEOUT)
        else:
            share.workers.warnings.write()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
