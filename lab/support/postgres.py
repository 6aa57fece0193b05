"""A PostgreSQL server on loopback, which lab/database runs."""

from __future__ import annotations

from pathlib import Path

from support.programs import run


class Postgres:
    """Its superuser `test` needs no password. As a context manager, it starts the server, and deletes it at the end."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.url = ""  # for JDBC
        self.port = 0

    def __enter__(self) -> Postgres:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.command("stop")

    def start(self) -> None:
        self.url = run("lab/database", "start", "postgresql", self.folder)
        self.port = int((self.folder / "port").read_text())

    def command(self, verb: str) -> None:
        """Runs a command of lab/database, such as `crash`."""
        run("lab/database", verb, self.folder)

    def psql(self, database: str = "postgres") -> list[object]:
        """Returns the command that runs the statements of its input."""
        return [self.folder / "bin/psql", "-XqAt", "-v", "ON_ERROR_STOP=1", f"postgresql://test@127.0.0.1:{self.port}/{database}"]

    def sql(self, statements: str) -> str:
        return run(*self.psql(), stdin=statements)
