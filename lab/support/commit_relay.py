"""A relay that loses the commits of a JDBC client, or their replies."""

import asyncio
import random
import re
from collections import Counter
from contextlib import suppress

COMMIT = re.compile(rb"(?<!auto)commit(?!ted)", re.IGNORECASE)
# The relay must see each COMMIT.
PLAIN_TEXT = {"postgresql": "&sslmode=disable&prepareThreshold=0", "mariadb": "", "mysql": "&sslMode=DISABLED&allowPublicKeyRetrieval=true"}


class Relay:
    """Passes connections on to the database, and cuts some of them at a COMMIT."""

    def __init__(self, port: int, choices: random.Random) -> None:
        self.port, self.choices = port, choices
        self.cuts: Counter[str] = Counter()
        self.tasks: list[object] = []  # The event loop keeps only weak references.

    async def serve(self, client_in: asyncio.StreamReader, client_out: asyncio.StreamWriter) -> None:
        server_in, server_out = await asyncio.open_connection("127.0.0.1", self.port)
        replies = asyncio.create_task(self.forward(server_in, client_out))
        self.tasks += [asyncio.current_task(), replies]
        with suppress(OSError):
            while data := await client_in.read(65536):
                if COMMIT.search(data) and self.choices.random() < 0.25:
                    kind = self.choices.choice(["commits lost", "replies lost", "commits late"])
                    self.cuts[kind] += 1
                    replies.cancel()
                    client_out.transport.abort()
                    if kind != "commits lost":
                        await asyncio.sleep(0.3 if kind == "commits late" else 0)
                        server_out.write(data)
                        await server_in.read(65536)
                    break
                server_out.write(data)
        replies.cancel()
        server_out.close()

    @staticmethod
    async def forward(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
        with suppress(OSError):
            while data := await source.read(65536):
                target.write(data)
        target.close()
