"""One instance of the application, with all its processes."""

from __future__ import annotations

import base64
import contextlib
import http.client
import os
import signal
import threading
import time
from pathlib import Path

from host import Host
from record import NEVER, Life
from support import PATIENCE_SECONDS, Failure, Program, environment, free_port


def processes_of(session: int) -> list[int]:
    """Returns the living processes of a session, and their descendants in other sessions."""
    found, parents = [], {}
    for file in (Path("/proc", name, "stat") for name in os.listdir("/proc") if name.isdigit()):
        with contextlib.suppress(OSError, ValueError):
            state, parent, _, own_session = file.read_bytes().rpartition(b")")[2].split()[:4]
            if state != b"Z" and int(own_session) == session:
                found.append(int(file.parent.name))
            elif state != b"Z":
                parents[int(file.parent.name)] = int(parent)
    for process in found:
        found += [child for child, parent in parents.items() if parent == process]
    return found


class Instance:
    def __init__(self, host: Host, name: str, variables: dict[str, str], log: Path) -> None:
        self._host = host
        self._port = free_port()
        self.name = name
        self.life = Life(name, time.time())
        self.gets_requests = False
        env = environment(**variables, INSTANCE=name, PORT=str(self._port))
        self._process = Program(host.start_program, env=env, log=log, start_new_session=True).process
        self._watch = threading.Thread(target=self._note_end, daemon=True)
        self._watch.start()

    def _note_end(self) -> None:
        """The other processes of an instance end with its first one, unless they have got TERM too."""
        self._process.wait()
        while self._host.term_all and self.life.terminated != NEVER and processes_of(self._process.pid):
            time.sleep(0.05)
        self.signal(signal.SIGKILL)
        self.life.ended = time.time()

    @property
    def runs(self) -> bool:
        return self.life.ended == NEVER

    def ask(self, line: str, login: str = "") -> int:
        """Sends a request such as `GET /`, and returns its status, or 0 without an answer."""
        method, path = line.split()
        headers = {"Authorization": "Basic " + base64.b64encode(login.encode()).decode()} if login else {}
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self._port, timeout=PATIENCE_SECONDS)) as connection:
            try:
                connection.request(method, path, headers=headers)
                response = connection.getresponse()
                response.read()
            except (OSError, http.client.HTTPException):
                return 0
        return response.status

    def await_ready(self) -> bool:
        """Returns whether the instance has started, or else has ended."""
        while self.runs:
            if not self._host.ready_path or self.ask("GET " + self._host.ready_path) not in (0, http.client.SERVICE_UNAVAILABLE):
                self.life.ready = time.time()
                return True
            if time.time() - self.life.started > PATIENCE_SECONDS:
                raise Failure(f"instance {self.name} has not started within {PATIENCE_SECONDS} s")
            time.sleep(0.1)
        return False

    def signal(self, number: signal.Signals, but: int = 0) -> None:
        """Sends a signal to all processes of the instance, or to all but one."""
        for process in processes_of(self._process.pid) if self.runs else []:
            with contextlib.suppress(ProcessLookupError):
                if process != but:
                    os.kill(process, number)

    def terminate(self) -> None:
        """Stops the instance as a deployment does: TERM, and KILL after the grace period."""
        self.gets_requests = False
        self.life.terminated = time.time()
        self._process.terminate()  # First, so that it starts no process that the list of the others would lack.
        if self._host.term_all:
            self.signal(signal.SIGTERM, but=self._process.pid)
        self._watch.join(self._host.grace_seconds)
        self.kill()

    def kill(self) -> None:
        self.gets_requests = False
        if self.runs:
            self.life.killed = time.time()
            self.signal(signal.SIGKILL)
        self._watch.join()
