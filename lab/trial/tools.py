"""The programs that a trial uses."""

from __future__ import annotations

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

from support import ROOT, Failure, Program, distribution, lab_class_path


@dataclass(frozen=True)
class Tools:
    distribution: Path
    lab_classpath: str

    @staticmethod
    def build(checkout: Path) -> Tools:
        """Builds the laboratory. The distribution is that of DIST or of the checkout, and is built if that is this one."""
        is_other = checkout != ROOT and "DIST" not in os.environ
        return Tools(ROOT / checkout / "claviger-cli/target/claviger-dist" if is_other else distribution(), lab_class_path())

    @property
    def claviger(self) -> Path:
        return self.distribution / "bin/claviger"


class Proxies(Program):
    """A `FaultProxy` before each port of a store. Not thread-safe."""

    def __init__(self, tools: Tools) -> None:
        java = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dslf4j.internal.verbosity=ERROR", "-cp", tools.lab_classpath]
        pipes = subprocess.PIPE
        super().__init__(*java, "io.claviger.lab.interop.ProxyDriver", stdin=pipes, stdout=pipes, stderr=None, text=True)
        self._ports: list[int] = []

    def open(self, server_port: int) -> int:
        self._ports.append(self._ask("open", server_port))
        return self._ports[-1]

    def call(self, method: str, *arguments: object) -> list[int]:
        """Calls a method of each proxy, and returns the answers of `ProxyDriver`."""
        return [self._ask(method, port, *arguments) for port in self._ports]

    def _ask(self, *words: object) -> int:
        assert self.process.stdin and self.process.stdout
        print(*words, file=self.process.stdin, flush=True)
        answer = self.process.stdout.readline()
        if not answer:
            raise Failure(f"the proxy has ended at the command {words}")
        return int(answer)
