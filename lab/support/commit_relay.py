"""A relay that loses the commits of a JDBC client, or their replies."""

import random
import re
import socket
import time

from support.databases import Database
from support.relay import Link, Relay

COMMIT = re.compile(rb"(?<!auto)commit(?!ted)", re.IGNORECASE)
# The relay must see each COMMIT.
PLAIN_TEXT = {"postgresql": "&sslmode=disable&prepareThreshold=0", "mariadb": "", "mysql": "&sslMode=DISABLED&allowPublicKeyRetrieval=true"}


class CommitRelay(Relay):
    """Passes connections on to a database, and cuts some of them at a COMMIT. `url` is the JDBC URL that leads through it."""

    def __init__(self, database: Database, choices: random.Random) -> None:
        super().__init__(database.port)
        self.url = database.url.replace(f":{database.port}/", f":{self.port}/") + PLAIN_TEXT[database.kind]
        self.choices = choices
        self.cuts: list[str] = []

    def passes(self, link: Link, data: bytes, is_request: bool) -> bool:
        if not (is_request and COMMIT.search(data) and self.choices.random() < 0.25):
            return True
        kind = self.choices.choice(["commits lost", "replies lost", "commits late"])
        self.cuts.append(kind)
        link.client.shutdown(socket.SHUT_RDWR)
        time.sleep(0.3 if kind == "commits late" else 0)
        return kind != "commits lost"
