"""Keeps a copy of each dict and list that SQLAlchemy has loaded or written.

The application can change such a value in place, and SQLAlchemy then no longer knows the value that the row had. Without a
copy, that change would look the same as another process's commit.
"""

from __future__ import annotations

import contextlib
import functools
import pickle
import sys
import weakref
from collections.abc import Iterable
from typing import Any

_copies: weakref.WeakKeyDictionary[Any, dict[str, bytes]] = weakref.WeakKeyDictionary()


@functools.lru_cache(maxsize=4096)
def _keys_of(mapper: Any) -> tuple[str, ...]:
    types = sys.modules["sqlalchemy"].types
    kinds = (types.Indexable, types.TypeDecorator)  # JSON and ARRAY are indexable.
    return tuple(each.key for each in mapper.column_attrs if isinstance(each.columns[0].type, kinds))


def remember(state: Any, keys: Iterable[str] | None = None) -> None:
    """Copies these attributes, or else all."""
    for key in _keys_of(state.mapper):
        if keys is None or key in keys:
            copies = _copies.setdefault(state, {})
            copies.pop(key, None)
            if isinstance(value := state.dict.get(key), (dict, list)):
                with contextlib.suppress(Exception):  # A type of the application can return anything.
                    copies[key] = pickle.dumps(value)


def remember_written(_: object, __: object, state: Any) -> None:
    remember(state, [key for key in _keys_of(state.mapper) if state.attrs[key].history.added])


def forget(state: Any, keys: Iterable[str] | None) -> None:
    if copies := _copies.get(state):
        for key in list(copies if keys is None else keys):
            copies.pop(key, None)


def loaded(state: Any, key: str) -> list[object]:
    """Returns the value that the row had, as the only item. The list is empty if there is no copy."""
    copy = _copies.get(state, {}).get(key)
    return [] if copy is None else [pickle.loads(copy)]


def is_changed_in_place(state: Any, key: str) -> bool:
    """A value that differs even from its own copy cannot be compared."""
    return bool(old := loaded(state, key)) and old != [state.dict[key]] and old == loaded(state, key)
