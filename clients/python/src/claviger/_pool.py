"""A pool of named items (I1 to I4). Java and `claviger run --one-of` use the same locks and the same record.

The pool's name is a semaphore with a permit for each item, which keeps the callers in order. Each item is a lock, and
that alone keeps two holders apart.
"""

from __future__ import annotations

import functools
import math
import unicodedata
import urllib.parse
from collections.abc import Callable, Iterable
from typing import Any, NamedTuple, cast

from . import _arguments, _holds, _native, _transactions
from ._claim import Claim
from ._clock import steady
from ._errors import ClavigerError, ConflictError, LockBusyError, LockLostError, RejectedError
from ._lease import Lease
from ._lock import Lockable
from ._process import RELEASE_TIMEOUT, ContextRegistry, ProcessContext
from ._request import LockRequest, LockSpec, withdrawn
from ._store import MAX_KEY_LENGTH, RecordStore

MAX_ITEMS = 256
MAX_ITEM_LENGTH = 128

_PREFIX = ".claviger/pool/"
_FORMAT = "1"
_OTHER_ITEMS = "other_items"
_SEARCH_PAUSE = 0.25
_EARLY_CHECK_DELAY = 0.1


class PoolLease(Lease):
    """The lease of one item of a pool. Its name and its token are those of the item's own lock."""

    @property
    def item(self) -> str:
        return cast("_PoolRequest", self._claim).item


class Pool(Lockable[PoolLease]):
    """The description of a pool, from `Client.pool`. It works like a `Lock`, and each holder gets one item."""

    def __init__(
        self,
        contexts: ContextRegistry,
        spec: LockSpec,
        timeout: float,
        on_lost: Callable[[Any], object] | None,
        items: object,
    ) -> None:
        super().__init__(contexts, spec, timeout, on_lost)
        _arguments.text("name", spec.name, MAX_KEY_LENGTH - len(_PREFIX))
        self._items = _checked(items)

    @property
    def items(self) -> tuple[str, ...]:
        """The items, in the order in which this caller prefers them."""
        return self._items

    def _request(self, context: ProcessContext, timeout: float, retry_timeout: float) -> Claim:
        if timeout == math.inf and self._spec.until == "commit" and _transactions.can_deadlock(is_keepable=True):
            timeout = _holds.MAX_WAIT
        return _PoolRequest(context, self._spec, self._items, timeout, retry_timeout)

    def _handle(self, claim: Claim) -> PoolLease:
        if self._spec.until == "commit":
            _transactions.protect(claim, claim, always=True)
        return PoolLease(claim)


def _checked(items: object) -> tuple[str, ...]:
    if isinstance(items, (str, bytes)) or not isinstance(items, Iterable):
        raise TypeError(f"items must be a list of str, such as ['gpu0', 'gpu1'], not {type(items).__name__}")
    checked: dict[str, None] = {}
    for number, each in enumerate(items, 1):
        item = _arguments.text(f"item {number}", each, MAX_ITEM_LENGTH)
        if item.isspace() or any(unicodedata.category(character) == "Cc" for character in item):
            raise ValueError(f"item {number} is blank or has a control character: {item!r}")
        if item in checked:
            raise ValueError(f"the item {item!r} is named twice. Name each item once")
        if number > MAX_ITEMS:
            raise ValueError(f"a pool has at most {MAX_ITEMS} items")
        checked[item] = None
    if not checked:
        raise ValueError("a pool needs at least one item")
    return tuple(checked)


class _PoolRequest(Claim):
    """Takes a permit, and then the first free item. An item can outlast its permit, after a loss or for `at_least`."""

    item: str

    def __init__(
        self, context: ProcessContext, spec: LockSpec, items: tuple[str, ...], timeout: float, retry_timeout: float
    ) -> None:
        super().__init__(context)
        self.name, self.expires = spec.name, spec.until == "ttl"
        self._spec, self._items, self._timeout, self._retry_timeout = spec, items, timeout, retry_timeout
        self._deadline = steady() + context.clock_offset() + timeout
        self._record = _PoolRecord(RecordStore(context.transport, timeout or retry_timeout), spec.name, items)
        actor = {key: value for key, value in spec.more.items() if key == "actor"}
        permit_spec = LockSpec(spec.name, spec.ttl, {"capacity": len(items), "permits": 1, **actor})
        self._permit = LockRequest(context, permit_spec, timeout, retry_timeout)
        self._permit.parent = self
        self._item_request: LockRequest | None = None
        self._mutex = _native.mutex()

    def start(self) -> None:
        self._permit.decided.then(functools.partial(self._step, self._admitted))
        self.submit(self._permit.start)
        # A caller with other items should not wait for a permit to learn that.
        early_check = self.workers.after(_EARLY_CHECK_DELAY, lambda: self.context.records.run(self._check_early))
        self._permit.decided.then(early_check.cancel)

    def refuse(self) -> None:
        self._fail(withdrawn(self._spec.name))

    def renew(self) -> None:
        """The client renews the permit by itself, for as long as the item lasts."""
        cast("LockRequest", self._item_request).renew()

    def end(self, unused: bool = False) -> None:
        with self._mutex:
            if self.is_ending:
                return
            self.is_ending = True
        self._permit.ended.then(self.ended.set if self._item_request is None else self._end_with_item)
        if self._item_request is None:
            self._permit.withdraw()
        else:
            # The item comes first, so that the next caller finds it free.
            self._item_request.ended.then(self._permit.end)
            self._item_request.end(unused)

    def _end_with_item(self) -> None:
        cast("LockRequest", self._item_request).ended.then(self.ended.set)

    def _check_early(self) -> None:
        try:
            self._record.read()
        except ClavigerError as failure:
            # The request for the permit reports any other cause.
            if isinstance(failure, RejectedError) and failure.code == _OTHER_ITEMS:
                self._fail(failure)

    def _step(self, step: Callable[[], None]) -> None:
        def guarded() -> None:
            try:
                if not self.is_ending:
                    step()
            except Exception as failure:
                self._fail(failure)

        self.context.pools.run(guarded)

    def _fail(self, failure: Exception) -> None:
        with self._mutex:
            if self.decided.is_done:
                return
            self.decided.set(failure=failure)
        self.submit(self.withdraw)

    def _admitted(self) -> None:
        try:
            self._permit.decided.outcome()
        except LockBusyError:
            self._record.read()
            raise self._busy() from None
        except RejectedError as rejection:
            if rejection.code != "other_capacity":
                raise
            self._record.read()
            raise RejectedError(
                f"{self._spec.name!r} is in use, but not as a pool of {len(self._items)} items. Name the same items as"
                " its other callers, or give the pool another name",
                code=rejection.code,
            ) from None
        self._record.confirm(self._permit.token)
        self._search()

    def _search(self) -> None:
        more = {key: value for key, value in self._spec.more.items() if key != "actor"}
        # Other callers can move from item to item behind a search, so it goes round twice.
        for item in 2 * self._items:
            if self._permit.validity.remaining() == 0:
                cause = self._permit.validity.loss() or "it was released"
                raise LockLostError(f"lost the place in the pool {self._spec.name!r}: {cause}")
            name = f"{self._spec.name}/.item/{item.replace('%', '%25').replace('/', '%2F')}"
            retry_timeout = self._retry_timeout if self._timeout < math.inf else math.inf
            request = LockRequest(
                self.context, LockSpec(name, self._spec.ttl, more, self._spec.at_most, self._spec.until), 0, retry_timeout
            )
            request.parent = self
            with self._mutex:
                if self.is_ending:
                    return
                self._item_request = request
            self.submit(request.start)
            try:
                request.decided.result()
            except LockBusyError:
                request.ended.wait(RELEASE_TIMEOUT)
            else:
                return self._deliver(item, request)
        left = self._deadline - steady() - self.context.clock_offset()
        if left <= 0:
            raise self._busy()
        self.workers.after(min(left, _SEARCH_PAUSE), functools.partial(self._step, self._search))

    def _deliver(self, item: str, request: LockRequest) -> None:
        self.item, self.name, self.token, self.validity = item, request.name, request.token, request.validity
        self.granted_at = request.granted_at
        request.is_reachable = lambda: self.is_reachable()
        self._permit.validity.signal.then(self._permit_is_lost)
        # The next caller can have the permit now. It waits until an item is free.
        request.validity.signal.then(self._permit.end)
        with self._mutex:
            self.decided.set()

    def _permit_is_lost(self) -> None:
        self.validity.lose(self._permit.validity.loss() or "")
        self.validity.notify()

    def _busy(self) -> LockBusyError:
        waited = f" after {self._timeout:g} s" if self._timeout else ""
        return LockBusyError(f"all items of the pool {self._spec.name!r} are taken{waited}")


class _StoredItems(NamedTuple):
    items: list[str]
    token: int
    version: int


class _PoolRecord:
    """Makes the callers of a pool agree on its items (I4).

    The record has the items, and the greatest token of a permit whose holder has confirmed them. The pool is in use with
    these items while a permit up to that token is held.
    """

    def __init__(self, store: RecordStore, pool: str, items: tuple[str, ...]) -> None:
        self._store, self._pool, self._items = store, pool, items
        self._key = _PREFIX + pool

    def read(self) -> _StoredItems | None:
        """Raises RejectedError if the pool is in use with other items."""
        record = self._store.get(self._key)
        if record is None:
            return None
        try:
            fields = urllib.parse.parse_qs(record.text, keep_blank_values=True, strict_parsing=True)
            if fields["format"][0] != _FORMAT:
                raise ValueError
            stored = _StoredItems(fields.get("item", []), int(fields["token"][0]), record.version)
        except (KeyError, ValueError):
            raise RejectedError(
                f"the record {self._key!r} is damaged or comes from a newer version. Upgrade Claviger, or delete it"
            ) from None
        if not self._agrees(stored) and any(token <= stored.token for token in self._store.tokens(self._pool)):
            raise RejectedError(
                f"the pool {self._pool!r} is in use with the items {_listed(stored.items)}, but this caller names"
                f" {_listed(self._items)}. Name the same items, or change them while the pool is idle",
                code=_OTHER_ITEMS,
            )
        return stored

    def confirm(self, token: int) -> None:
        """Like `read`, and records that the holder of a permit uses these items."""
        value = urllib.parse.urlencode({"format": _FORMAT, "token": token, "item": self._items}, doseq=True).encode()
        # The retries end: each follows a write of another holder, and the first with a later permit decides.
        while (stored := self.read()) is None or not self._agrees(stored) or stored.token < token:
            try:
                self._store.put(self._key, value, None, 0 if stored is None else stored.version, (self._pool, token))
                return
            except ConflictError:
                pass

    def _agrees(self, stored: _StoredItems) -> bool:
        return set(stored.items) == set(self._items)


def _listed(items: list[str] | tuple[str, ...]) -> str:
    return ",".join(items[:12]) + (f" and {len(items) - 12} more" if len(items) > 12 else "")
