"""The application's PostgreSQL."""

from __future__ import annotations

import secrets
from pathlib import Path

from record import Write
from support import Postgres, run

# As docs/fencing.md advises, a paused transaction blocks the next holder only for a limited time.
SCHEMA = """
CREATE TABLE claviger_fence (name text PRIMARY KEY, token bigint NOT NULL);
CREATE TABLE fenced_write (id bigserial, lock text NOT NULL, token bigint NOT NULL);
ALTER ROLE app SET idle_in_transaction_session_timeout = '10s';
"""


class Database(Postgres):
    """The database `app`. Its owner `app` needs a password, and the superuser `test` does not."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self._first = folder
        self._standbys = 0
        self.password = ""

    def start(self) -> None:
        super().start()
        access = self.folder / "data/pg_hba.conf"
        access.write_text("host all app 127.0.0.1/32 scram-sha-256\n" + access.read_text())
        super().sql("CREATE ROLE app LOGIN; CREATE DATABASE app OWNER app; SELECT pg_reload_conf()")
        self.change_password()
        self.sql(SCHEMA)

    def sql(self, statements: str) -> str:
        """Runs statements as the owner."""
        return run(*self.psql("app"), stdin="SET ROLE app;\n" + statements)

    def change_password(self) -> None:
        self.password = secrets.token_hex(16)
        self.sql(f"ALTER ROLE app PASSWORD '{self.password}'")

    def writes(self) -> list[Write]:
        rows = (row.rpartition("|") for row in self.sql("SELECT lock, token FROM fenced_write ORDER BY id").splitlines())
        return [Write(lock, int(token)) for lock, _, token in rows]

    def start_standby(self) -> Path:
        self._standbys += 1
        standby = self._first.with_name(f"{self._first.name}-{self._standbys}")
        run("lab/database", "start", "standby", standby, variables={"PRIMARY": str(self.folder)})
        return standby

    def switch_to(self, standby: Path) -> None:
        """Promotes a standby, which then takes the address of the primary."""
        self.command("shutdown")
        self.folder = standby
        self.command("promote")
        (standby / "port").write_text(str(self.port))
        self.command("restart")

    def close(self) -> None:
        for folder in self._first.parent.glob(self._first.name + "*"):
            run("lab/database", "crash", folder)
