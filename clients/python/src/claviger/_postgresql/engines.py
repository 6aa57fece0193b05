"""Takes the settings of a connection from an engine of SQLAlchemy, with its `connect_args` and `do_connect` listeners."""

from __future__ import annotations

import functools
import sys
import threading
from typing import Any

from . import settings

_asking = threading.local()


class _Parameters(Exception):
    """Ends the attempt to connect, before the driver is called."""


def is_engine(candidate: object) -> bool:
    return hasattr(candidate, "dialect") and hasattr(candidate, "pool")


def read(given: Any) -> settings.DatabaseSettings:
    """Each connection asks the engine again, because a listener may fetch a token for each login."""
    engine, event = getattr(given, "sync_engine", given), sys.modules["sqlalchemy.event"]
    if engine.dialect.name != "postgresql":
        raise ValueError(f"Claviger needs PostgreSQL, but the engine is for {engine.dialect.name}. Pass the URL of a server instead")
    if not event.contains(engine, "do_connect", _intercept):
        event.listen(engine, "do_connect", _intercept)
    return settings.DatabaseSettings(functools.partial(_parameters, engine), has_engine=True)


def _intercept(dialect: object, record: object, arguments: list[object], keywords: dict[str, object]) -> None:
    if getattr(_asking, "is_on", False):
        raise _Parameters(dict(keywords))


def _parameters(engine: Any) -> dict[str, str]:
    _asking.is_on = True
    try:
        engine.pool.recreate().connect().invalidate()
    except _Parameters as found:
        return _for_libpq(found.args[0])
    finally:
        _asking.is_on = False
    raise ValueError("the engine makes its connections by itself, as with creator=. Pass a URL with sslmode to connect() instead")


def _for_libpq(keywords: dict[str, object]) -> dict[str, str]:
    """asyncpg and pg8000 have names of their own."""
    if "database" in keywords:
        keywords["dbname"] = keywords.pop("database")
    if isinstance(ssl := keywords.get("ssl"), (str, bool)):
        keywords["sslmode"] = {True: "verify-full", False: "disable"}[ssl] if isinstance(ssl, bool) else ssl
    elif ssl is not None or keywords.get("ssl_context") is not None:
        raise ValueError("libpq cannot use the engine's SSLContext. Pass a URL with sslmode and sslrootcert to connect() instead")
    for name in "host", "port":
        if isinstance(values := keywords.get(name), (list, tuple)):
            keywords[name] = ",".join(map(str, values))
    return settings.of_libpq(keywords)
