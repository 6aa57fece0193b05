"""Starts PostgreSQL and PgBouncer through lab/database, on free ports of loopback."""

import contextlib
import sys
import tempfile
from pathlib import Path

import claviger
import pytest
from claviger._clock import steady
from claviger._postgresql import drivers
from servers import LIMIT, ROOT, Server, command

sys.path.append(str(ROOT / "lab"))
from support import Missing, run


class Database(Server):
    """PostgreSQL in the place of a server. `start` and `kill` restart and crash it."""

    password = None

    def __init__(self, kind="postgresql", primary=None):
        self._temporary = tempfile.TemporaryDirectory()
        Path(self._temporary.name).chmod(0o755)  # PostgreSQL does not run as root.
        self.folder, self.primary = Path(self._temporary.name, "database"), primary
        try:
            run("lab/database", "start", kind, self.folder, variables={"PRIMARY": str(primary.folder) if primary else ""})
        except Missing as missing:
            pytest.skip(str(missing))
        self.port = int((self.folder / "port").read_text())
        self.url = self.native_url = self.url_at(self.port)
        self._server = primary if kind == "pgbouncer" else self
        if primary is None:
            self.sql(claviger.schema_sql())

    def url_at(self, port, database="postgres", user="test"):
        return f"postgresql://{user}@127.0.0.1:{port}/{database}?sslmode=disable&gssencmode=disable"

    def control(self, verb):
        run("lab/database", verb, self.folder)

    def start(self):
        self._server.control("restart")

    def kill(self):
        self._server.control("crash")

    def ready(self):
        return self

    def __exit__(self, *_):
        self.control("stop")
        self._temporary.cleanup()

    def command(self, name, *arguments):
        return command(name, "--url", self.url, *arguments)

    def sql(self, statement, *values, database="postgres"):
        parameters = {"host": "127.0.0.1", "port": str(self._server.port), "user": "test", "dbname": database}
        with contextlib.closing(drivers.load()(parameters, steady() + LIMIT)) as connection:
            return [tuple(row) for row in connection.execute(statement, values, steady() + LIMIT)]

    def state(self, name):
        rows = self.sql("SELECT token, label, permits, kept, revoked FROM claviger.live WHERE name = $1 ORDER BY place", name.encode())
        claims = [
            {"token": token, "client": {"label": label.decode()}, "permits": permits, "kept": kept, "revoked": revoked}
            for token, label, permits, kept, revoked in rows
        ]
        return {"holders": [each for each in claims if each["token"]], "waiters": [each for each in claims if not each["token"]]}

    def revoke(self, name):
        self.sql("SELECT claviger.unlock($1, $2, $2)", name.encode(), self.state(name)["holders"][0]["token"])


@contextlib.contextmanager
def database_of(kind):
    """Starts `postgresql`, or `pgbouncer` in front of it."""
    with Database() as direct:
        if kind == "postgresql":
            yield direct
        else:
            with Database(kind, direct) as pooled:
                yield pooled
