"""The programs that a trial uses."""

from __future__ import annotations

import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

from support import PATIENCE_SECONDS, ROOT, Failure, run


@dataclass(frozen=True)
class Tools:
    distribution: Path
    lab_classpath: str

    @staticmethod
    def build(checkout: Path) -> Tools:
        """Builds the laboratory. The distribution is that of DIST or of the checkout, and is built if that is this one."""
        other = {} if checkout == ROOT or "DIST" in os.environ else {"DIST": str(checkout / "claviger-cli/target/claviger-dist")}
        script = '. lab/bench/common.sh; build_lab; build_distribution >&2; echo "$DIST"; echo "$CLASSPATH"'
        distribution, classpath = run("bash", "-c", script, variables=other, timeout=10 * PATIENCE_SECONDS).splitlines()
        return Tools(ROOT / distribution, classpath)

    @property
    def claviger(self) -> Path:
        return self.distribution / "bin/claviger"


class Proxies:
    """A `FaultProxy` before each port of a store. Not thread-safe."""

    def __init__(self, tools: Tools) -> None:
        java = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dslf4j.internal.verbosity=ERROR", "-cp", tools.lab_classpath]
        self._driver = subprocess.Popen(
            [*java, "io.claviger.lab.interop.ProxyDriver"], cwd=ROOT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        )
        self._ports: list[int] = []

    def open(self, server_port: int) -> int:
        self._ports.append(self._ask("open", server_port))
        return self._ports[-1]

    def call(self, method: str, *arguments: object) -> list[int]:
        """Calls a method of each proxy, and returns the answers of `ProxyDriver`."""
        return [self._ask(method, port, *arguments) for port in self._ports]

    def _ask(self, *words: object) -> int:
        assert self._driver.stdin and self._driver.stdout
        print(*words, file=self._driver.stdin, flush=True)
        answer = self._driver.stdout.readline()
        if not answer:
            raise Failure(f"the proxy has ended at the command {words}")
        return int(answer)

    def close(self) -> None:
        self._driver.kill()
        self._driver.wait()
