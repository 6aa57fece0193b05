"""Runs programs that rely on documented behaviour, and compares what they print."""
import contextlib
import difflib
import os
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

import api_commands
import api_python
import mariadb
import program_builds
from place import PATIENCE, ROOT, Place, distribution_in, require
from relay import OutageRelay
from releases import Release

FOLDER = ROOT / "lab/compatibility/programs"
EXPECTED = "expected.txt"
PORT = 27690
NATIVE_PORT, HTTP_PORT = PORT + 6, PORT + 8
TIMEOUT_SECONDS = 2 * PATIENCE
JVMS_AT_ONCE = 5

# The seconds for which an outage holds each new connection of a program. A command gives up when its next pause would pass the
# connect timeout, which is up to a second early after many quick refusals. This program expects the whole timeout.
SLOW_REFUSALS = {"cli-outage": 1}


class Program(NamedTuple):
    source: Path

    @property
    def name(self) -> str:
        return self.source.parent.name

    @property
    def uses_http(self) -> bool:
        """Python and Node use the HTTP API. All other programs start JVMs."""
        return self.source.suffix in (".py", ".mjs")

    @property
    def uses_dynamodb(self) -> bool:
        return self.name.startswith("dynamodb-")

    def in_release(self, release: Release, file: str) -> str | None:
        """Returns a file of this program as the release has it; None if the program is newer."""
        folders = release.checkout.glob(f"lab/compatibility/*programs/**/{self.name}")
        return next(((folder / file).read_text("utf-8") if (folder / file).exists() else "" for folder in folders), None)

    def is_unchanged(self, release: Release) -> bool:
        return self.in_release(release, self.source.name) == self.source.read_text("utf-8")


ALL = [Program(file) for file in sorted(FOLDER.glob("*/*")) if file.name != EXPECTED]


def chosen(words: list[str]) -> list[Program]:
    for word in words:
        require(any(word in each.name for each in ALL), f"no program has '{word}' in its name")
    return [each for each in ALL if any(word in each.name for word in words)]


def differences(expected: str, printed: str, status: int) -> list[str]:
    lines = [line for line in difflib.ndiff(expected.splitlines(), printed.splitlines()) if line[0] in "+-"]
    return lines + ([f"status {status}"] if status else [])


def changes_of(program: Program, release: Release) -> Iterator[str]:
    before = program.in_release(release, EXPECTED)
    if before is None:
        return
    if not program.is_unchanged(release):
        yield f"{program.name} has another source"
    for line in differences(before, program.source.with_name(EXPECTED).read_text("utf-8"), 0):
        yield f"{program.name} {'now' if line[0] == '+' else 'no longer'} prints: {line[2:]}"


def changes(_: Place, release: Release) -> Iterator[str]:
    """Yields the edits since the release. A program must print its expected.txt, so each change of behaviour is among them."""
    for program in ALL:
        yield from changes_of(program, release)


def execute(command: list[str], folder: Path, env: dict[str, str], cancelled: threading.Event) -> list[str]:
    """Runs a program in its directory, and returns what it has done wrong. Its process group ends with it."""
    with (folder / "out").open("w") as out, (folder / "log").open("a") as log:
        # With a session of its own, Linux would give each program as much CPU time as the server and all other tests together.
        process = subprocess.Popen(command, cwd=folder, env=env, stdin=subprocess.DEVNULL, stdout=out, stderr=log, process_group=0)
    end = time.monotonic() + TIMEOUT_SECONDS
    while process.poll() is None and time.monotonic() < end and not cancelled.wait(0.1):
        pass
    hangs = [f"it has not ended within {TIMEOUT_SECONDS} s"] if process.poll() is None else []
    with contextlib.suppress(ProcessLookupError):
        os.killpg(process.pid, signal.SIGKILL)
    return hangs + differences((folder / EXPECTED).read_text(), (folder / "out").read_text("utf-8", "replace"), process.wait())


@contextlib.contextmanager
def backend(place: Place, program: Program, folder: Path) -> Iterator[dict[str, str]]:
    """Yields the variables that lead a program to its locks."""
    if program.name.startswith("mysql-"):
        with mariadb.started(place) as server:
            yield {"CLAVIGER_URL": server.url, "MYSQL_TCP_PORT": str(server.port)}
    else:
        scheme, port = ("http", HTTP_PORT) if program.uses_http else ("claviger", NATIVE_PORT)
        with OutageRelay(port, folder, SLOW_REFUSALS.get(program.name, 0)) as relay:
            yield {"CLAVIGER_URL": f"{scheme}://{relay.address}"}


def passes(place: Place, program: Program, command: list[str], cancelled: threading.Event) -> bool:
    began, folder = time.monotonic(), shutil.copytree(program.source.parent, place.folder / "programs" / program.name)
    with backend(place, program, folder) as variables:
        wrong = execute(command, folder, {**place.env, "HOME": str(folder), **variables}, cancelled)
    log = [f"log: {line[:300]}" for line in (folder / "log").read_text("utf-8", "replace").splitlines() if not line.lstrip().startswith("at ")]
    lines = [f"      {'FAILED' if wrong else 'ok':8}{program.name} ({time.monotonic() - began:.0f} s)", *wrong, *(log[-10:] if wrong else [])]
    if not cancelled.is_set():
        sys.stdout.write("\n          ".join(lines) + "\n")
        sys.stdout.flush()
    return not wrong


def prepare(place: Place, some: list[Program]) -> None:
    """Starts the servers, and sets the variables that all programs get."""
    place.start_server(place.dist, "--http-port", HTTP_PORT)
    # It is about noon in this zone, so the day of a daily job does not end during the check.
    place.env.update(TZ=f"Etc/GMT{time.gmtime().tm_hour - 12:+d}", PATH=f"{place.dist}/bin:{place.env['PATH']}",
                     PYTHONPATH=str(ROOT / api_python.SOURCES), AWS_ENDPOINT_URL=place.endpoint,
                     CLAVIGER_JAVA_OPTS=api_commands.java_options(place, place.dist))
    if any(each.uses_http for each in some):
        # The server's first call is slow. Beside all programs, it would use up a part of their leases.
        place.run(sys.executable, "-Bc", "import claviger, sys; claviger.connect(sys.argv[1], connect_timeout=60).once('warm-up', '1').run(str)",
                  f"http://127.0.0.1:{HTTP_PORT}")
    if any(each.source.suffix == ".mjs" for each in some):
        program_builds.install_node_package(place, ROOT)
    if any(each.uses_dynamodb for each in some):
        place.emulator()
        place.claviger("table", "create", "locks")


def failing(release: Release, some: list[Program]) -> list[str]:
    """Runs programs with the libraries, the commands and the server of this build. Prints the result of each, and returns those that fail."""
    on_dynamodb = [each for each in some if each.uses_dynamodb]
    if on_dynamodb and subprocess.run([ROOT / "lab/dynamodb", "fetch"], check=False).returncode:
        print(f"skip: {', '.join(each.name for each in on_dynamodb)}: there is no emulator of DynamoDB")
        some = [each for each in some if each not in on_dynamodb]
    if not some:
        return []
    in_java, cancelled, results = [each for each in some if each.source.suffix == ".java"], threading.Event(), {}
    with Place(distribution_in(ROOT), PORT) as place, ThreadPoolExecutor(JVMS_AT_ONCE) as jvms, ThreadPoolExecutor(len(some)) as others:
        def start(programs: list[Program]) -> None:
            for each in programs:
                command = program_builds.command(place, ROOT, each.source)
                results[each] = (others if each.uses_http else jvms).submit(passes, place, each, command, cancelled)

        try:
            prepare(place, some)
            start([each for each in some if each not in in_java])
            # Users have compiled their programs with the release.
            unchanged = [each for each in in_java if each.is_unchanged(release)]
            for checkout, programs in (release.checkout, unchanged), (ROOT, [each for each in in_java if each not in unchanged]):
                if programs:
                    program_builds.compile_java(place, checkout, [each.source for each in programs])
                    start(programs)
            return [each.name for each in some if not results[each].result()]
        finally:
            cancelled.set()
