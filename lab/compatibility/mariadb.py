"""A MariaDB server for the tables of claviger-mysql."""
import uuid
from collections.abc import Iterator
from contextlib import contextmanager

from place import Place
from support import databases


class MariaDb:
    def __init__(self, place: Place, server: databases.MariaDb) -> None:
        self.place, self.server, self.port = place, server, server.port
        self.url = f"mysql://root@127.0.0.1:{self.port}/shop?ssl-mode=DISABLED&connect-timeout=60s"
        self.jdbc_url = f"jdbc:mariadb://127.0.0.1:{self.port}/shop?user=root"

    def run(self, program: str, *options: object) -> str:
        return self.place.run(*self.server.client(program), *options)

    def sql(self, statements: str) -> str:
        return self.run("mariadb", f"--execute={statements}", "shop")

    def install_schema(self) -> None:
        self.sql(self.place.quickly("schema", "--mysql"))

    def dump(self) -> str:
        """Returns all tables, without the command that only newer versions of the client know."""
        lines = self.run("mariadb-dump", "--hex-blob", "--skip-comments", "--skip-extended-insert", "shop").split("\n")
        return "\n".join(line for line in lines if "enable the sandbox mode" not in line)

    def skip_pause(self) -> None:
        """A restored dump would pause for its longest session, although no holder of a fixture is left."""
        self.sql("UPDATE claviger_control SET paused_until = TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))")

    def postpone(self, seconds: int) -> None:
        """Moves all expiries, which go by the wall clock. In format 1, those of a lock count from its first eight bytes."""
        micros = seconds * 1_000_000
        self.sql(f"""UPDATE claviger SET due = due + {micros};
            UPDATE claviger SET state = CONCAT(
                UNHEX(LPAD(HEX(CAST(CONV(HEX(LEFT(state, 8)), 16, 10) AS UNSIGNED) + {micros}), 16, '0')), SUBSTRING(state, 9))
            WHERE id LIKE 'L%'""")


@contextmanager
def started(place: Place) -> Iterator[MariaDb]:
    """Runs a server with the empty database `shop` on a free port."""
    with databases.MariaDb(place.folder / f"mariadb-{uuid.uuid4().hex[:8]}", variables=place.env) as server:
        server.create("shop")
        yield MariaDb(place, server)
