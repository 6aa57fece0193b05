"""Starts, watches and ends the processes of lab/bench/peers."""

import os
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import NamedTuple

from support import Failure, Program, Server, environment, wait_until

SECTOR_BYTES = 512
SYNCS = 200


def resident_mb(pids: Sequence[int]) -> float:
    """The resident memory of processes, and what their children have beyond the pages that they share."""

    def kilobytes(file: str, key: str) -> int:
        with suppress(OSError):  # The process may have ended.
            return sum(int(line.split()[1]) for line in Path(file).read_text().splitlines() if line.startswith(key))
        return 0

    total = 0
    for pid in pids:
        total += kilobytes(f"/proc/{pid}/status", "VmRSS:")
        with suppress(OSError):
            for child in Path(f"/proc/{pid}/task/{pid}/children").read_text().split():
                total += kilobytes(f"/proc/{child}/smaps_rollup", "Private_Dirty:")
    return round(total / 1024, 1)


def syncs_per_second(folder: Path) -> float:
    """How often one thread can write a sector into a prepared file and sync it, as Claviger's log does."""
    with tempfile.TemporaryFile(dir=folder, buffering=0) as file:
        file.write(bytes(SYNCS * SECTOR_BYTES))
        os.fsync(file.fileno())
        began = time.perf_counter()
        for sector in range(SYNCS):
            os.pwrite(file.fileno(), b"x" * SECTOR_BYTES, sector * SECTOR_BYTES)
            os.fdatasync(file.fileno())
        return SYNCS / (time.perf_counter() - began)


class ThreadUse(NamedTuple):
    compiles: bool
    cpu_nanos: int
    switches: int


def thread_uses(pids: Sequence[int]) -> dict[Path, ThreadUse]:
    """What the scheduler has counted for each thread of some processes."""
    uses = {}
    for pid in pids:
        for thread in Path(f"/proc/{pid}/task").glob("*"):
            with suppress(OSError):  # The thread may have ended.
                cpu_nanos, _, switches = map(int, (thread / "schedstat").read_text().split())
                uses[thread] = ThreadUse("CompilerThre" in (thread / "comm").read_text(), cpu_nanos, switches)
    return uses


def profile(before: Mapping[Path, ThreadUse], after: Mapping[Path, ThreadUse], cycles: float) -> dict[str, float]:
    """The share of Java's compilers in the CPU time, and how often a thread got a core for each cycle."""
    total = compiler = switches = 0
    for thread, use in after.items():
        former = before.get(thread, ThreadUse(False, 0, 0))
        total += use.cpu_nanos - former.cpu_nanos
        compiler += use.cpu_nanos - former.cpu_nanos if use.compiles else 0
        switches += use.switches - former.switches
    return {"compiler_share": compiler / total, "switches_per_cycle": switches / cycles} if total and cycles else {}


class Processes:
    """The processes of one setting. They end with the block, the last one first, and in order, so that profiles get written."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.started: dict[str, Program] = {}
        self.endings = ExitStack()

    def __enter__(self) -> Processes:
        return self

    def __exit__(self, *_: object) -> None:
        # A second Ctrl-C must not leave servers behind.
        before = signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGINT, signal.SIGTERM, signal.SIGHUP})
        try:
            self.endings.close()
        finally:
            signal.pthread_sigmask(signal.SIG_SETMASK, before)

    def start(self, name: str, *command: object, **variables: str) -> Program:
        return self._add(name, Program(*command, env=environment(**variables), log=self.folder / f"{name}.log", tied=True))

    def start_piped(self, name: str, *command: object, **variables: str) -> subprocess.Popen[bytes]:
        """Starts a process whose input and output are left to the caller. The user sees its errors."""
        pipes = subprocess.PIPE
        program = Program(*command, env=environment(**variables), tied=True, bufsize=0, stdin=pipes, stdout=pipes, stderr=None)
        return self._add(name, program).process

    def serve(self, name: str, distribution: Path, *options: object, **variables: str) -> Server:
        """Returns when the server is ready."""
        server = Server(distribution / "bin/claviger", *options, env=environment(**variables), log=self.folder / f"{name}.log", tied=True)
        self._add(name, server).await_ready()
        return server

    def _add(self, name: str, program: Program) -> Program:
        self.started[name] = program
        self.endings.callback(program.stop)
        return program

    def check(self) -> None:
        for name, program in self.started.items():
            if program.process.poll() is not None:
                raise Failure(f"{name} ended with status {program.process.returncode}\n{program.last_output()}")

    def wait_for[T](self, what: str, probe: Callable[[], T | None]) -> T:
        """Repeats a probe of the servers until it has a result."""

        def look() -> T | None:
            self.check()
            with suppress(ConnectionError, TimeoutError):
                return probe()
            return None

        return wait_until(look, what, list(self.started.values())[-1].last_output, pause=0.1)
