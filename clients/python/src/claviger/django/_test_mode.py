"""Keeps the locks and records of tests in memory, as Django does with mail.

In the test database, the success of a job would outlast the rollback of its test, and the open connection would block
the final DROP DATABASE. Nothing changes outside of tests.
"""

from __future__ import annotations

import functools
import os
import sys
from typing import NamedTuple

from django.db import DEFAULT_DB_ALIAS, connections

from .. import _django_internals
from .._process import ContextRegistry
from ..testing import MemoryServer


class Memory(NamedTuple):
    server: MemoryServer
    contexts: ContextRegistry

    @staticmethod
    def create() -> Memory:
        server = MemoryServer()
        return Memory(server, server.connect()._contexts)


_current: dict[None, Memory] = {}


def is_active() -> bool:
    """A shell can call `setup_test_environment` too, as in Django's tutorial. Its data is real, so its locks must be."""
    if not _django_internals.is_test_environment():
        return False
    has_runner = "django.test.runner" in sys.modules or "pytest_django" in sys.modules or "PYTEST_CURRENT_TEST" in os.environ
    return has_runner or _django_internals.is_test_database(connections[DEFAULT_DB_ALIAS])


def memory() -> Memory:
    """Returns the memory of the running test."""
    _reset_after_each_test()
    return _current.get(None) or _current.setdefault(None, Memory.create())


def reset() -> None:
    if used := _current.pop(None, None):
        used.server.close()


@functools.cache
def _reset_after_each_test() -> None:
    _django_internals.call_after_each_test(reset)
