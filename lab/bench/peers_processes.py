"""Starts, watches and ends the processes of lab/bench/peers."""

from __future__ import annotations

import os
import signal
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import NamedTuple, TypeVar

ROOT = Path(__file__).resolve().parents[2]
START_SECONDS = 120
END_SECONDS = 20
SECTOR_BYTES = 512
SYNCS = 200
T = TypeVar("T")


class Failure(Exception):
    pass


def shell(script: str, **variables: str) -> str:
    """Runs commands with the functions of the shell scripts in this folder, and returns their output."""
    command = ["bash", "-c", f". lab/bench/common.sh; . lab/bench/programs.sh; {script}"]
    done = subprocess.run(command, cwd=ROOT, env={**os.environ, **variables}, stdout=subprocess.PIPE, text=True)
    if done.returncode:
        raise Failure(f"'{script.split(';')[0]}' failed, see above")
    return done.stdout.rstrip("\n")


def free_ports(count: int) -> list[int]:
    return [int(subprocess.check_output([sys.executable, ROOT / "lab/free-port"])) for _ in range(count)]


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
        self.started: dict[str, subprocess.Popen[bytes]] = {}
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

    def log(self, name: str) -> Path:
        return self.folder / f"{name}.log"

    def start(
        self, name: str, command: Sequence[object], variables: Mapping[str, str] | None = None, piped: bool = False
    ) -> subprocess.Popen[bytes]:
        """Starts a process, which also ends if this program is killed. Its output goes to its log, unless it is piped."""
        with self.log(name).open("wb") as log:
            process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "TERM", *map(str, command)],
                cwd=ROOT,
                env={**without_claviger_settings(), **(variables or {})},
                bufsize=0,
                stdin=subprocess.PIPE if piped else subprocess.DEVNULL,
                stdout=subprocess.PIPE if piped else log,
                stderr=None if piped else log,
            )
        self.started[name] = process
        self.endings.callback(end, process)
        return process

    def check(self) -> None:
        for name, process in self.started.items():
            if process.poll() is not None:
                raise Failure(f"{name} ended with status {process.returncode}\n{self.last_lines(name)}")

    def last_lines(self, name: str) -> str:
        return "\n".join(self.log(name).read_text(errors="replace").splitlines()[-15:])

    def wait_for(self, what: str, probe: Callable[[], T | None]) -> T:
        """Repeats a probe until it has a result."""
        deadline = time.monotonic() + START_SECONDS
        while time.monotonic() < deadline:
            self.check()
            with suppress(ConnectionError, socket.timeout):
                if result := probe():
                    return result
            time.sleep(0.1)
        raise Failure(f"waited {START_SECONDS} s for {what}\n{self.last_lines(list(self.started)[-1])}")


def without_claviger_settings() -> dict[str, str]:
    """The caller's settings for a server of their own must not change a measured one."""
    return {name: value for name, value in os.environ.items() if not name.startswith(("CLAVIGER_", "LDLM_", "ETCD_"))}


def end(process: subprocess.Popen[bytes]) -> None:
    process.terminate()
    try:
        process.wait(END_SECONDS)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()
