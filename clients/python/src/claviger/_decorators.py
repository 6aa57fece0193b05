"""Wraps a function so that each of its calls holds a lock."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Generator
from typing import Any

from ._errors import LockBusyError


def locked(lock: Any, function: Any, *, skip: bool) -> Callable[..., Any]:
    """With `skip`, a call returns None if the lock is busy. A LockBusyError of the function itself is raised."""
    _check(function)
    skipped = LockBusyError if skip else ()

    def call(*arguments: object, **keywords: object) -> object:
        has_begun = False
        try:
            with lock:
                has_begun = True
                return _finished(function, function(*arguments, **keywords))
        except skipped:
            if has_begun:
                raise
        return None

    async def call_async(*arguments: object, **keywords: object) -> object:
        has_begun = False
        try:
            async with lock:
                has_begun = True
                return await function(*arguments, **keywords)
        except skipped:
            if has_begun:
                raise
        return None

    def generate(*arguments: object, **keywords: object) -> Generator[object, object, object]:
        has_begun = False
        try:
            with lock:
                has_begun = True
                return (yield from function(*arguments, **keywords))
        except skipped:
            if has_begun:
                raise
        return None

    if inspect.iscoroutinefunction(function):
        return functools.wraps(function)(call_async)
    return functools.wraps(function)(generate if inspect.isgeneratorfunction(function) else call)


def _check(function: object) -> None:
    if isinstance(function, (type, staticmethod, classmethod)) or not callable(function):
        raise TypeError(f"a lock decorates a function, not {function!r}. Write it directly above the 'def'")
    if hasattr(function, "apply_async"):
        raise TypeError("Celery would run this task without the lock. Write the lock below @app.task")
    if inspect.isasyncgenfunction(function):
        raise TypeError("a lock cannot decorate an asynchronous generator. Use 'async with lock' inside of it")
    if inspect.isgeneratorfunction(original := inspect.unwrap(function)) or inspect.isasyncgenfunction(original):
        if not inspect.isgeneratorfunction(function) and not inspect.iscoroutinefunction(function):
            raise TypeError("the generator would run after the release. Write the lock directly above the 'def'")


def _finished(function: object, value: object) -> object:
    if inspect.iscoroutine(value):
        value.close()
        raise TypeError(
            f"{getattr(function, '__name__', 'the function')} has returned a coroutine, which would run after the"
            " release of the lock. Write the lock directly above the 'async def'"
        )
    return value
