"""Turns Django's settings into those of the client."""

from __future__ import annotations

import functools
import os
from collections.abc import Mapping
from typing import Any

from django.conf import settings
from django.core import checks
from django.core.exceptions import ImproperlyConfigured
from django.db import DEFAULT_DB_ALIAS, connections

from .. import _arguments, _settings
from .._postgresql import drivers
from .._postgresql.settings import MAX_SESSION_TTL, SESSION_TTL, DatabaseAddress, DatabaseSettings, of_libpq

LOCAL = "local:"


def url() -> Any:
    return getattr(settings, "CLAVIGER_URL", None) or None


def check_deployment(**_: object) -> list[checks.CheckMessage]:
    if url() != LOCAL:
        return []
    message = f"CLAVIGER_URL is {LOCAL!r}, so each process has locks and jobs of its own."
    return [checks.Error(message, hint="Use PostgreSQL or a server in production.", id="claviger.E001")]


def read() -> _settings.Settings:
    if url() is not None:
        try:
            return _settings.read(url(), {"reconnect_timeout": _settings.RECONNECT_TIMEOUT}, variables={})
        except (ValueError, TypeError) as mistake:
            raise ImproperlyConfigured(f"the setting CLAVIGER_URL is wrong: {mistake}") from None
    if os.environ.get("CLAVIGER_URL", "").strip() and not getattr(settings, "CLAVIGER_DATABASE", None):
        raise ImproperlyConfigured(
            "the environment variable CLAVIGER_URL is set, which claviger.connect() and the command line follow, but Django"
            " would take its locks in the default database. In the settings, write CLAVIGER_URL = os.environ['CLAVIGER_URL'],"
            " or CLAVIGER_DATABASE = 'default' if the locks are meant to be apart"
        )
    alias, changes = _chosen_database()
    wrapper = _wrapper(alias, changes)
    if wrapper.vendor != "postgresql":
        raise ImproperlyConfigured(
            f"Claviger needs PostgreSQL, but the database {alias!r} is {wrapper.display_name}. Set CLAVIGER_DATABASE to"
            f" the alias of one that is, CLAVIGER_URL to a server, or for development CLAVIGER_URL = {LOCAL!r}"
        )
    drivers.load()
    database = DatabaseSettings(
        functools.partial(_parameters, alias, changes),
        session_ttl=_session_ttl(),
        ttl_option="the setting CLAVIGER_SESSION_TTL",
        role=wrapper.settings_dict["OPTIONS"].get("assume_role"),
        # `migrate` would not help if it has run already, or if it goes to another database than the locks.
        install_advice="manage.py claviger schema --install",
        pool_advice="Give the locks a pool of their own, and name it in the setting CLAVIGER_DATABASE",
    )
    address = DatabaseAddress(f"the database {wrapper.settings_dict['NAME'] or alias!r}", 0)
    return _settings.Settings(
        (address,), None, None, None, _settings.CONNECT_TIMEOUT, _settings.RECONNECT_TIMEOUT, database=database
    )


def _session_ttl() -> float:
    try:
        return _arguments.seconds("CLAVIGER_SESSION_TTL", getattr(settings, "CLAVIGER_SESSION_TTL", SESSION_TTL), 1, MAX_SESSION_TTL)
    except (ValueError, TypeError) as mistake:
        raise ImproperlyConfigured(str(mistake)) from None


def _chosen_database() -> tuple[str, Mapping[str, object]]:
    """A dict saves a further alias, which would cost each request a connection under ATOMIC_REQUESTS."""
    chosen = getattr(settings, "CLAVIGER_DATABASE", None) or DEFAULT_DB_ALIAS
    if isinstance(chosen, Mapping):
        if unknown := [key for key in chosen if key not in connections[DEFAULT_DB_ALIAS].settings_dict]:
            raise ImproperlyConfigured(f"CLAVIGER_DATABASE has the unknown key {unknown[0]!r}. Use those of DATABASES, such as 'NAME'")
        return DEFAULT_DB_ALIAS, chosen
    if not isinstance(chosen, str) or chosen not in settings.DATABASES:
        raise ImproperlyConfigured(
            f"CLAVIGER_DATABASE must be an alias of DATABASES ({', '.join(settings.DATABASES)}), or a dict of changes"
            " such as {'NAME': 'shop_locks'}"
        )
    return chosen, {}


def _wrapper(alias: str, changes: Mapping[str, object]) -> Any:
    """Returns a new object of the database's backend. It never connects."""
    wrapper = connections.create_connection(alias)
    return type(wrapper)({**wrapper.settings_dict, **changes}, alias)


def _parameters(alias: str, changes: Mapping[str, object]) -> dict[str, str]:
    return of_libpq(_wrapper(alias, changes).get_connection_params())
