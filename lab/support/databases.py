"""Databases on loopback."""

from collections.abc import Mapping
from pathlib import Path
from typing import Any, Self

from support.commands import ROOT, free_port, run
from support.programs import Program
from support.waiting import Failure, listens


class Database:
    """A server of a kind that lab/database runs, with that script's variables, such as FSYNC.

    Its `with` block starts it on a free port, and deletes its folder at the end. Without its programs, the start raises `Missing`.
    """

    def __init__(self, folder: Path, kind: str, variables: Mapping[str, str] | None = None) -> None:
        self.folder, self.kind, self._variables = folder, kind, variables
        self.url = ""  # for JDBC
        self.port = 0

    def __enter__(self) -> Self:
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        if (self.folder / "port").exists():
            self.command("stop")

    @property
    def pid(self) -> int:
        return int((self.folder / "pid").read_text())

    def start(self) -> None:
        self.url = run("lab/database", "start", self.kind, self.folder, variables=self._variables)
        self.port = int((self.folder / "port").read_text())

    def command(self, verb: str) -> None:
        """Runs a command of lab/database, such as `crash`."""
        run("lab/database", verb, self.folder, variables=self._variables)


class Postgres(Database):
    """Its superuser `test` needs no password. Other users must be able to reach the folder, as in a `temporary_folder`."""

    def __init__(self, folder: Path, variables: Mapping[str, str] | None = None) -> None:
        super().__init__(folder, "postgresql", variables)

    def psql(self, database: str = "postgres") -> list[object]:
        """Returns the command that runs the statements of its input."""
        return [self.folder / "bin/psql", "-XqAt", "-v", "ON_ERROR_STOP=1", f"postgresql://test@127.0.0.1:{self.port}/{database}"]

    def sql(self, statements: str) -> str:
        return run(*self.psql(), stdin=statements)


class MariaDb(Database):
    """MariaDB, or MySQL with the kind `mysql`. Its user `root` needs no password."""

    def __init__(self, folder: Path, kind: str = "mariadb", variables: Mapping[str, str] | None = None) -> None:
        super().__init__(folder, kind, variables)

    def client(self, program: str = "mariadb") -> list[object]:
        """Returns the command that connects a program, such as `mariadb-dump`."""
        return [program, "--no-defaults", "-h", "127.0.0.1", "-P", self.port, "-u", "root"]

    def create(self, database: str, tables: str = "") -> None:
        run(*self.client(), stdin=f"CREATE DATABASE {database}; USE {database};\n{tables}")


class DynamoDb(Program):
    """The emulator that lab/dynamodb fetches, by default on a free port. Raises `Missing` if it cannot be fetched."""

    def __init__(self, port: int = 0, **program: Any) -> None:
        run("lab/dynamodb", "fetch")
        self.port = port or free_port()
        self.endpoint = f"http://127.0.0.1:{self.port}"
        if listens(self.port):
            raise Failure(f"port {self.port} is in use")
        super().__init__(ROOT / "lab/target/dynamodb/dynoxide", "serve", "--host", "127.0.0.1", "--port", self.port, **program)

    def await_ready(self) -> None:
        self.await_ports(self.port)
