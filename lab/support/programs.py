"""Programs that run in the background, and Claviger's server."""

import os
import re
import signal
import subprocess
import threading
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import IO, Any, Literal, Self

from support.commands import ROOT, environment
from support.waiting import PATIENCE_SECONDS, Failure, listens, wait_until

STOP_SECONDS = 20
SHOWN_CHARACTERS = 3000


class Program:
    """A program in the background. Its `with` block begins when it is ready, and kills it at the end.

    Its output and its errors are kept in `stdout` and `stderr`. With a `log`, both are appended to that file and appear in
    `stdout`. That needs no thread here, so it suits a program that is measured. The `timeout` limits each wait but that for
    the start. A `tied` program also ends with the thread that has started it, even if that is killed.

    All other arguments are those of `subprocess.Popen`, and a stream that they name is left to the caller. By default, the
    program runs in the root of the checkout with `environment()`, and has no input.
    """

    def __init__(
        self, *command: object, log: Path | None = None, timeout: float = PATIENCE_SECONDS, tied: bool = False, **popen: Any
    ) -> None:
        self.name, self._log, self._timeout = Path(str(command[0])).name, log, timeout
        self._leads_group = popen.get("start_new_session", False)
        self._kept = {"stdout": bytearray(), "stderr": bytearray()}
        words = [*(["setpriv", "--pdeathsig", "TERM"] if tied else []), *map(str, command)]
        with open(log or os.devnull, "ab") as file:
            self._log_start = file.tell()
            streams = dict.fromkeys(self._kept, file if log else subprocess.PIPE)
            defaults: dict[str, Any] = {"cwd": ROOT, "env": environment(), "stdin": subprocess.DEVNULL, **streams}
            self.process: subprocess.Popen[Any] = subprocess.Popen(words, **defaults | popen)
        self._readers = [self._keep(getattr(self.process, name), kept) for name, kept in self._kept.items() if not log and name not in popen]

    @staticmethod
    def _keep(stream: IO[Any], kept: bytearray) -> threading.Thread:
        def read() -> None:
            with stream:
                while chunk := os.read(stream.fileno(), 65536):
                    kept.extend(chunk)

        reader = threading.Thread(target=read, daemon=True)
        reader.start()
        return reader

    def __enter__(self) -> Self:
        try:
            self.await_ready()
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @property
    def pid(self) -> int:
        return self.process.pid

    @property
    def stdout(self) -> str:
        return (self._log.read_bytes()[self._log_start :] if self._log else bytes(self._kept["stdout"])).decode(errors="replace")

    @property
    def stderr(self) -> str:
        return bytes(self._kept["stderr"]).decode(errors="replace")

    def last_output(self) -> str:
        return self.stdout[-SHOWN_CHARACTERS:] + self.stderr[-SHOWN_CHARACTERS:]

    def wait_until[T](self, holds: Callable[[], T | None], what: str, timeout: float | None = None) -> T:
        """Returns the first true result of a condition, and fails at once if the program ends without it."""

        def look() -> T | None:
            # Check for the end first. Otherwise the program could fulfil the condition and end just after the look.
            has_ended = self.process.poll() is not None and not any(reader.is_alive() for reader in self._readers)
            if not (result := holds()) and has_ended:
                raise Failure(f"{self.name} has ended with status {self.process.returncode}, instead of: {what}\n{self.last_output()}")
            return result

        return wait_until(look, what, self.last_output, timeout=timeout or self._timeout, pause=0.01)

    def says(self, pattern: str, stream: Literal["stdout", "stderr"] = "stdout", timeout: float | None = None) -> re.Match[str]:
        return self.wait_until(lambda: re.search(pattern, getattr(self, stream)), f"it prints {pattern}", timeout)

    def await_ports(self, *ports: int) -> None:
        self.wait_until(lambda: all(map(listens, ports)), f"it listens on {ports}", PATIENCE_SECONDS)

    def await_ready(self) -> None:
        """A plain program is ready at once."""

    def status(self) -> int:
        """Waits for the end and for all output. Returns the exit status, which is negative for a signal."""
        status = self.process.wait(self._timeout)
        for reader in self._readers:
            reader.join(self._timeout)
        return status

    def signal(self, number: int) -> None:
        self.process.send_signal(number)

    def stop(self) -> None:
        """Lets the program end in order, so that it can write a profile. Kills it only if that takes too long."""
        self.process.terminate()
        with suppress(subprocess.TimeoutExpired):
            self.process.wait(STOP_SECONDS)
        self.close()

    def close(self) -> None:
        """Kills the program. With `start_new_session`, that includes its process group, which may have outlived it."""
        if self._leads_group:
            with suppress(ProcessLookupError):
                os.killpg(self.pid, signal.SIGKILL)
        self.process.kill()
        self.process.wait()
        if self.process.stdin:
            with suppress(OSError):
                self.process.stdin.close()


class Server(Program):
    """`claviger serve` with the given options, each as two words.

    Unless they say otherwise, it keeps its state in memory, and has only the text port, which the kernel chooses.
    """

    LISTENERS = {"--text-port": 0, "--grpc-port": "off", "--http-port": "off", "--ipc-socket": "off"}

    def __init__(self, claviger: Path | str, *options: object, **program: Any) -> None:
        listeners = [word for option, value in self.LISTENERS.items() if option not in options for word in (option, value)]
        storage = [] if "--data-dir" in options else ["--volatile"]
        super().__init__(claviger, "serve", *storage, *listeners, *options, **program)

    def await_ready(self) -> None:
        self.says(r"(?m)^ready$", timeout=PATIENCE_SECONDS)

    @property
    def ports(self) -> dict[str, int]:
        """The ports `text`, `grpc` and `http` of a server that is ready, as far as it has them."""
        return {name: int(port) for name, port in re.findall(r"(?m)^(text|grpc|http) \S*:(\d+)$", self.stdout)}

    @property
    def url(self) -> str:
        return f"claviger://127.0.0.1:{self.ports['text']}"
