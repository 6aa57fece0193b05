"""A host with its instances, its store and its load, on which events act."""

from __future__ import annotations

import contextlib
import sys
import time
from collections.abc import Callable, Iterator
from pathlib import Path

from database import Database
from facts import RECOVERY_SECONDS, recovery
from host import ROOT, Host
from instance import Instance
from load import Load
from machine import Clock
from observer import Observer
from record import NEVER, Record, Span, Work
from stores import STORES
from support import Failure, Program, environment, free_port
from tools import Proxies, Tools

INSTANCES = 3
DRAIN_SECONDS = 1


class Trial:
    """Starts everything, and registers its end with `cleanup`."""

    def __init__(self, host: Host, build: Path, store: str, tools: Tools, folder: Path, cleanup: contextlib.ExitStack) -> None:
        self.host, self._build, self.folder, self._cleanup = host, build, folder, cleanup
        self.record = Record(host.name)
        self.clock = Clock(self.record.delays)
        self.instances: list[Instance] = []
        self.with_old_password: list[Instance] = []
        """The instances that may still send an old password, since an idle HTTP client notices the change only at its next call."""
        self.proxies = cleanup.enter_context(Proxies(tools))
        self._database = Database(folder / "database")
        cleanup.callback(self._database.close)
        self._database.start()
        for schema in host.schemas:
            self._database.sql((ROOT / schema).read_text())
        self.store = STORES[store](host, tools, folder, self._database, self.proxies)
        cleanup.callback(self.store.close)
        self.store.start()
        self._service = self._start_service()
        cleanup.enter_context(Program(sys.executable, "-B", "lab/trial/machine.py", folder / "probe.disk", log=folder / "probe", stderr=None))
        self._observer = Observer(host, self.store, self.record)
        cleanup.callback(self._observer.close)
        self._observer.follow_probe(folder / "probe")
        self._observer.follow(folder / "ledger", self.record.note)
        self.load = Load(host, self.instances, self.record.answers)
        cleanup.callback(self.load.close)

    def _start_service(self) -> dict[str, str]:
        """Starts the program that the instances share, such as a broker, and returns their variables for it."""
        program = self.host.start_program.with_name("service")
        if not program.exists():
            return {}
        variables = {"SERVICE_PORT": str(free_port())}
        env = environment(**variables, BUILD=str(self._build), FOLDER=str(self.folder))
        self._cleanup.enter_context(Program(program, env=env, log=self.folder / "service.log"))
        return variables

    def _follow_store(self) -> None:
        for source, log in self.store.logs().items():
            self._observer.follow_log(source, log)

    def begin(self) -> None:
        self._follow_store()
        self.fill()
        self._warm_up()
        self.load.start()
        self._observer.start_checks()
        self.record.begin = time.time()
        if self._not_recovered(self.record.begin):
            raise Failure("the application does not answer its requests, although nothing has happened to it")

    def _warm_up(self) -> None:
        """Sends each request once. All instances are cold, so the whole load at once would overload a small machine."""
        for number, instance in enumerate(self.instances, 1):
            for request in self.host.requests.values():
                instance.ask(request.line.format(id=number, round=0), request.login or self.host.login)

    def finish(self) -> Record:
        self.load.close()
        self.record.end = time.time()
        for instance in self.instances:
            instance.kill()
        self._observer.close()
        self.record.writes = self._database.writes()
        self.record.save(self.folder)
        return self.record

    def launch(self, wrong_password: bool = False) -> Instance:
        name = f"{self.host.name}-{len(self.record.lives) + 1}"
        paths = {"BUILD": self._build, "DIST": self.store.tools.distribution, "FOLDER": self.folder, "LEDGER": self.folder / "ledger"}
        variables = {**self.store.variables(wrong_password), **self._service, **{name: str(path) for name, path in paths.items()}}
        instance = Instance(self.host, name, variables, self.folder / f"{name}.log")
        self._cleanup.callback(instance.kill)
        instance.life.wrong_password = wrong_password
        self.record.lives.append(instance.life)
        self._observer.follow_log(name, self.folder / f"{name}.log")
        return instance

    def fill(self) -> None:
        """Replaces the instances that have ended."""
        self.instances[:] = [instance for instance in self.instances if instance.runs]
        new = [self.launch() for _ in range(INSTANCES - len(self.instances))]
        self.instances.extend(new)
        for instance in new:
            instance.gets_requests = instance.await_ready()

    def replace(self, instance: Instance) -> None:
        """Takes an instance out of the load balancer, stops it, and starts a new one."""
        instance.gets_requests = False
        self.wait(lambda: all(a.answered != NEVER for a in self.record.answers if a.instance == instance.name), DRAIN_SECONDS)
        instance.terminate()
        self.fill()

    def settle(self) -> None:
        """Waits until all instances answer their requests. Those that do not are replaced, as an operator would."""
        self._follow_store()
        self.fill()
        for instance in self._not_recovered(time.time()):
            instance.kill()
        self.fill()

    def _not_recovered(self, since: float) -> list[Instance]:
        def left() -> list[Instance]:
            return [i for i in self.instances if recovery(self.host, self.record.answers, i.name, since) == NEVER]

        self.wait(lambda: not left(), RECOVERY_SECONDS + 2)
        return left()

    def wait(self, condition: Callable[[], object], fair_seconds: float) -> None:
        begin = time.time()
        while not condition() and self.clock.between(begin, time.time()) < fair_seconds:
            time.sleep(0.1)

    def running_job(self) -> Work | None:
        alive = [instance.name for instance in self.instances if instance.runs]
        return next((w for w in reversed(self.record.works) if w.lock == self.host.job and w.end == NEVER and w.instance in alive), None)

    @contextlib.contextmanager
    def span(self, kind: str, subject: str = "", keeps_grants: bool = False) -> Iterator[Span]:
        """Records a period. It ends with the block, unless that has set an earlier end."""
        span = Span(kind, subject, time.time(), keeps_grants=keeps_grants)
        self.record.spans.append(span)
        yield span
        span.end = min(span.end, time.time())

    def outage(self, keeps_grants: bool = False) -> contextlib.AbstractContextManager[Span]:
        return self.span("outage", "database" if self.store.is_database else "", keeps_grants)
