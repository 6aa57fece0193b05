"""A PostgreSQL server for the fixtures of the schema."""
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from place import Place
from support import Postgres


class Database:
    def __init__(self, place: Place, server: Postgres) -> None:
        self.place, self.folder, self.port, self.jdbc_url = place, server.folder, server.port, server.url
        self.url = f"{server.url}&connect-timeout=60s"

    def _run(self, program: str, *options: object) -> str:
        return self.place.run(self.folder / "bin" / program, "-h", "127.0.0.1", "-p", self.port, "-U", "test", "-d", "postgres", *options)

    def psql(self, *options: object) -> str:
        return self._run("psql", "--no-psqlrc", "--single-transaction", "--set", "ON_ERROR_STOP=1", *options)

    def install_schema(self, *options: str, dist: Path | None = None) -> None:
        """Installs or upgrades the schema, as a user does."""
        script = self.place.folder / "schema.sql"
        printed = self.place.attempt_quickly(dist or self.place.dist, "schema", *options)
        script.write_text(printed.expect(0, "claviger schema"), "utf-8")
        self.psql("--file", script)

    def schema_version(self) -> int:
        return int(self.psql("--tuples-only", "--command", "SELECT version FROM claviger.schema_version()"))

    def pass_as_promoted(self) -> None:
        """Lets a loaded dump pass as a promoted standby. Since version 2, a restore ends the sessions even without a pause (P3)."""
        self.psql("--command", """DO $$ BEGIN IF to_regclass('claviger.origin') IS NOT NULL THEN
            SET LOCAL search_path = claviger;
            UPDATE setting SET lineage = replace(lineage(), '/00000001/', '/00000000/');
            UPDATE session SET tables = tableoid;
            PERFORM note_origin(0, '{}');
        END IF; END $$""")

    def dump(self, *selection: str) -> str:
        """Returns a schema or a table with its rows, without the commands that only newer versions of psql know."""
        lines = self._run("pg_dump", "--no-owner", *selection).split("\n")
        return "\n".join(line for line in lines if not line.startswith(("\\restrict ", "\\unrestrict ", "SET transaction_timeout ")))


@contextmanager
def started(place: Place) -> Iterator[Database]:
    """Runs an empty server on a free port."""
    place.folder.chmod(0o711)  # PostgreSQL does not run as root.
    with Postgres(place.folder / "database", place.env) as server:
        yield Database(place, server)
