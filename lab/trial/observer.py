"""Collects what an operator sees of a trial: the ledger, the logs, and `claviger once check`."""

from __future__ import annotations

import json
import os
import subprocess
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from host import Host
from record import Check, Delay, Line, Record
from stores import Store
from support import PATIENCE_SECONDS

POLL_SECONDS = 0.1

# A job is overdue after half of its period, so the check runs at these parts of it.
CHECK_MOMENTS = (0.6, 0.9)


class Observer:
    def __init__(self, host: Host, store: Store, record: Record) -> None:
        self._host, self._store, self._record = host, store, record
        self._files: dict[Path, Callable[[str], None]] = {}
        self._positions: dict[Path, int] = {}
        self._closed = threading.Event()
        self._threads = ThreadPoolExecutor()
        self._tasks = [self._threads.submit(self._follow_files)]

    def follow(self, file: Path, receive: Callable[[str], None]) -> None:
        self._files[file] = receive

    def follow_probe(self, file: Path) -> None:
        self.follow(file, lambda line: self._record.delays.append(Delay(*map(float, line.split()))))

    def follow_log(self, source: str, file: Path) -> None:
        def receive(text: str) -> None:
            if text.strip() and not text.lstrip().startswith(("at ", "... ")):  # The frames of a stack name no cause.
                self._record.lines.append(Line(source, time.time(), text))

        self.follow(file, receive)

    def _follow_files(self) -> None:
        while not self._closed.wait(POLL_SECONDS):
            self._read_files()

    def _read_files(self) -> None:
        for file, receive in list(self._files.items()):
            position = self._positions.get(file, 0)
            if file.exists() and file.stat().st_size > position:
                with file.open("rb") as stream:
                    stream.seek(position)
                    whole, end, _ = stream.read().rpartition(b"\n")
                self._positions[file] = position + len(whole) + len(end)
                for line in whole.decode(errors="replace").splitlines():
                    receive(line)

    def start_checks(self) -> None:
        self._tasks.append(self._threads.submit(self._repeat_checks))

    def _repeat_checks(self) -> None:
        period = self._host.period_seconds
        scheduled = self._host.scheduled_before(time.time())
        while True:
            scheduled += period
            for moment in CHECK_MOMENTS:
                if self._closed.wait(scheduled + moment * period - time.time()):
                    return
                if self._check().state == "ok":
                    break

    def _check(self) -> Check:
        begin = time.time()
        ran = subprocess.run(
            [self._store.tools.claviger, "once", "check", "--json", self._host.job],
            env={**os.environ, **self._store.administrator()},
            capture_output=True,
            text=True,
            timeout=PATIENCE_SECONDS,
        )
        state = json.loads(ran.stdout)["jobs"][0]["state"] if ran.stdout else ran.stderr.strip()
        check = Check(begin, time.time(), ran.returncode, state)
        self._record.checks.append(check)
        return check

    def close(self) -> None:
        """Reads the rest of the files. Raises the exception that has ended a thread."""
        if not self._closed.is_set():
            self._closed.set()
            self._threads.shutdown()
            for task in self._tasks:
                task.result()
            self._read_files()
