"""The part of lab/receipt-trial that repeats the POST of docs/exactly-once.md on two instances of the shop."""

import asyncio
import base64
import json
import os
import random
import re
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from http.client import HTTPConnection, HTTPException
from itertools import count
from pathlib import Path

from support import PATIENCE_SECONDS, ROOT, Database, Failure, free_port, shell
from support.commit_relay import CommitRelay

SHOP = "examples/spring-shop"
# All users send the same keys.
USERS = ("a", "b", "c", "d")
NO_RESPONSE = 0
RETRIED = (NO_RESPONSE, 409, 503)


def build_shop() -> list[str]:
    """Returns the arguments of java that start the shop. MySQL's driver comes from the laboratory, which must be built."""
    shell(f"$MVN -B -q process-classes -pl {SHOP} -am -Dspotless.check.skip=true >&2")
    driver = [jar for jar in (ROOT / "lab/target/classpath").read_text().split(os.pathsep) if "mysql-connector-j" in jar]
    class_path = os.pathsep.join([f"{ROOT / SHOP}/target/classes", (ROOT / SHOP / "target/classpath").read_text(), *driver])
    return ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", class_path, "io.claviger.examples.booking.BookingShop"]


def exchange(port: int, user: str, key: str | None) -> tuple[int, str]:
    """Books an item that is named like its key. Without a key, it lists the bookings. Returns the status and the body."""
    headers = {"Authorization": "Basic " + base64.b64encode(f"{user}:demo".encode()).decode(), "Content-Type": "application/json"}
    with suppress(OSError, HTTPException), closing(HTTPConnection("127.0.0.1", port, timeout=PATIENCE_SECONDS)) as connection:
        if key is None:
            connection.request("GET", "/bookings", headers=headers)
        else:
            connection.request("POST", "/bookings", json.dumps({"item": key}), {**headers, "Idempotency-Key": key})
        response = connection.getresponse()
        return response.status, response.read().decode()
    return NO_RESPONSE, ""


class BookingTrial:
    """The trial on one database. Each start of an instance runs the guide's SQL again."""

    def __init__(self, command: list[str], database: Database, seed: int, folder: Path) -> None:
        self.kind, self.log = database.kind, folder / f"shop-{database.kind}.log"
        self.choices = random.Random(seed)
        self.relay = CommitRelay(database, self.choices)
        on_postgresql, on_mysql = re.findall(r"(?s)```sql\n(.*?)```", (ROOT / "docs/exactly-once.md").read_text("utf-8"))
        own_tables = (ROOT / "examples/spring-shop/src/main/resources/booking.sql").read_text("utf-8")
        schema = folder / "shop.sql"
        schema.write_text((on_postgresql if self.kind == "postgresql" else on_mysql) + own_tables)
        # Without the outbox's job, every cut commit is that of a POST.
        self.command = [*command, "--scheduling=false", f"--spring.sql.init.schema-locations={schema.as_uri()}"]
        self.ports = [free_port(), free_port()]
        self.instances: dict[int, asyncio.subprocess.Process] = {}
        self.threads = ThreadPoolExecutor(2 * len(USERS) + 1)
        self.statuses: Counter[int] = Counter()
        self.bodies: defaultdict[tuple[str, str], set[str]] = defaultdict(set)  # by user and key
        self.is_ending = False

    async def request(self, port: int, user: str, key: str | None = None) -> tuple[int, str]:
        return await asyncio.get_running_loop().run_in_executor(self.threads, exchange, port, user, key)

    async def start(self, port: int) -> None:
        with self.log.open("a") as log:
            self.instances[port] = await asyncio.create_subprocess_exec(*self.command, f"--server.port={port}", stdout=log, stderr=log)
        while (await self.request(port, USERS[0]))[0] != 200:
            if self.instances[port].returncode is not None:
                raise Failure(f"the shop has not started: {self.log.read_text()[-5000:]}")
            await asyncio.sleep(0.2)

    async def kill(self, port: int) -> None:
        with suppress(ProcessLookupError):
            self.instances[port].kill()
        await self.instances[port].wait()

    async def confirm(self, port: int, user: str, key: str) -> None:
        """Retries as the guide tells clients to."""
        while True:
            status, body = await self.request(port, user, key)
            self.statuses[status] += 1
            if status == 201:
                self.bodies[user, key].add(body)
            if status not in RETRIED:
                return
            await asyncio.sleep(0.5 if status == NO_RESPONSE else 0.02)

    async def book(self, user: str) -> None:
        """Sends each key to both instances at once, until each of them has confirmed it."""
        numbers = count()
        while not self.is_ending:
            key = f"{self.kind}-{next(numbers)}"
            await asyncio.gather(*(self.confirm(port, user, key) for port in self.choices.sample(self.ports, 2)))

    async def disturb(self, kills: int, cuts: int) -> None:
        for stage in range(1, kills + 2):
            while len(self.relay.cuts) < cuts * stage / (kills + 1):
                await asyncio.sleep(0.01)
            if stage <= kills:
                port = self.choices.choice(self.ports)
                await self.kill(port)
                await self.start(port)
        self.is_ending = True

    async def judge(self) -> list[str]:
        """Prints the figures, and returns the violations."""
        rows = defaultdict(list)
        for user in USERS:
            for row in json.loads((await self.request(self.ports[0], user))[1]):
                rows[user, row["item"]].append(row)
        print(f"  keys: {len(self.bodies)}, bookings: {sum(map(len, rows.values()))}, statuses: {dict(self.statuses)}", flush=True)
        violations = [
            f"{key} has the bookings {rows[key]}, and the responses {self.bodies[key]}"
            for key in sorted({*rows, *self.bodies})
            if len(rows[key]) != 1 or [json.loads(body) for body in self.bodies[key]] != rows[key]
        ]
        if unexpected := self.statuses.keys() - {201, *RETRIED}:
            causes = set(re.findall(r"Request processing failed: (.*)", self.log.read_text()))
            violations.append(f"the shop has responded with {unexpected}: {causes}")
        return violations

    async def run(self, kills: int, cuts: int) -> list[str]:
        self.command.append(f"--spring.datasource.url={self.relay.url}")
        try:
            for port in self.ports:
                await asyncio.wait_for(self.start(port), PATIENCE_SECONDS)
            work = asyncio.gather(self.disturb(kills, cuts), *map(self.book, USERS))
            await asyncio.wait_for(work, PATIENCE_SECONDS * (1 + kills) + cuts)
            print(f"{self.kind}, bookings: {kills} kills, {dict(Counter(self.relay.cuts))}")
            return await self.judge()
        finally:
            for port in self.instances:
                await self.kill(port)
            self.threads.shutdown()
