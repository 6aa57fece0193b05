"""Starts and ends the programs that the checks need. All of them stay on loopback."""
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import urllib.request
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, NamedTuple
from xml.etree import ElementTree

sys.path.append(str(Path(__file__).resolve().parents[1]))
from support import ROOT as ROOT
from support import DynamoDb, Server, environment, wait_until
from support import Failure as Failure

SOURCES = ROOT / "lab/src/main/java/io/claviger/lab/compatibility"
PATIENCE = 120  # seconds for one step, on a busy machine
# Most methods of a short run are not worth compiling. The tests of the build run with verified classes.
QUICK_START = ("-XX:TieredStopAtLevel=1", "-XX:CompileThresholdScaling=10", "-XX:-UsePerfData",
               "-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote")
SHORT_RUN = *QUICK_START, "-XX:+UseSerialGC", "-Xms128m", "-XX:MetaspaceSize=128m"

Json = Any
Process = subprocess.Popen[Any]


class Result(NamedTuple):
    status: int
    out: str
    err: str

    def expect(self, status: int, *command: object) -> str:
        """Returns the output, if the command has ended with this status."""
        err = self.err.strip()
        err = err if len(err) < 600 else f"{err[:300]} ... {err[-300:]}"
        require(self.status == status, f"{' '.join(map(str, command))} ended with {self.status}: {err}")
        return self.out


def require(condition: object, message: str) -> None:
    if not condition:
        raise Failure(message)


def until[T](condition: Callable[[], T | None], what: str, pause: float = 0.05) -> T:
    return wait_until(condition, what, timeout=PATIENCE, pause=pause)


def jdk(program: str) -> Path:
    return Path(os.environ["JAVA_HOME"], "bin", program) if os.environ.get("JAVA_HOME") else Path(program)


def version(checkout: Path) -> str:
    return ElementTree.parse(checkout / "claviger-bom/pom.xml").findtext("{*}version", "")


def distribution_in(checkout: Path) -> Path:
    return checkout / "claviger-cli/target/claviger-dist"


def class_path(dist: Path) -> str:
    return f"{dist}/lib/*:{dist}/lib/mariadb/*"


def distribution() -> Path:
    """Returns the distribution in DIST, or else that of this checkout, which is built if it is outdated."""
    if os.environ.get("DIST"):
        return Path(os.environ["DIST"]).resolve()
    built = subprocess.run([ROOT / "claviger", "--version"], stdout=subprocess.DEVNULL, check=False)
    require(built.returncode == 0, "the distribution cannot be built, see above")
    return distribution_in(ROOT)


class Place:
    """A temporary folder, and the processes that were started in it. It uses ten ports from `port` on:
    three for the nodes of each of two clusters, three for clients, and one for the emulator of DynamoDB.
    A fourth node takes the next port of each kind."""

    def __init__(self, dist: Path, port: int = 0) -> None:
        require((dist / "bin/claviger").exists(), f"{dist} is not a distribution: it has no bin/claviger")
        self.dist, self.port = dist, port
        self.folder = Path(tempfile.mkdtemp(prefix="claviger-compatibility-"))
        self.processes: list[Process] = []
        self.helpers: dict[tuple[Path, str], Process] = {}
        self.oldest = dist  # The programs in SOURCES are compiled with its jars, and run with those of later releases.
        own = environment(HOME=str(self.folder), TMPDIR=str(self.folder), LC_ALL="C.UTF-8", AWS_REGION="eu-west-1")
        self.env = {name: value for name, value in own.items() if not name.startswith("XDG_") and not name.upper().endswith("_PROXY")}
        self.env.pop("CI", None)  # The programs stand for those under cron. In a pipeline, a command explains its waits.
        del self.env["AWS_SHARED_CREDENTIALS_FILE"]  # A program may write the usual file, since HOME is not the user's.
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))

    def __enter__(self) -> Place:
        return self

    def __exit__(self, *_: object) -> None:
        self.kill_helpers()
        self.kill_all()
        shutil.rmtree(self.folder)

    def start(self, *command: object, java: str = "", **streams: Any) -> Process:
        env = {**self.env, "AWS_ENDPOINT_URL": self.endpoint, **({"CLAVIGER_JAVA_OPTS": java} if java else {})}
        streams.setdefault("stdin", subprocess.DEVNULL)
        process = subprocess.Popen([str(word) for word in command], env=env, cwd=self.folder, encoding="utf-8",
                                   errors="replace", **streams)
        self.processes.append(process)
        return process

    def kill_all(self) -> None:
        for process in self.processes:
            process.kill()
        while self.processes:
            self.processes.pop().wait()

    def attempt(self, *command: object, java: str = "") -> Result:
        process = self.start(*command, java=java, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        out, err = process.communicate(timeout=PATIENCE)
        return Result(process.returncode, out, err)

    def run(self, *command: object, status: int = 0) -> str:
        """Returns the output of a command, which must end with this status."""
        result = self.attempt(*command)
        return result.expect(status, Path(str(command[0])).name, *command[1:3])

    def claviger(self, *words: object, status: int = 0) -> str:
        return self.run(self.dist / "bin/claviger", *words, status=status)

    # The programs in SOURCES

    def java(self, dist: Path, program: str) -> list[object]:
        """Returns the command that runs a program with the jars of a distribution."""
        classes = self.folder / "classes"
        if not any(classes.rglob(f"{program}.class")):
            # Any release can compile the two usual ones.
            names = {program, "CommandRunner", "FixtureClient"}
            self.run(jdk("javac"), *(f"-J{option}" for option in SHORT_RUN), "-proc:none", "-cp", self.oldest / "lib/*",
                     "-d", classes, *(SOURCES / f"{name}.java" for name in names))
        return [jdk("java"), *SHORT_RUN, "-cp", f"{classes}:{class_path(dist)}", f"io.claviger.lab.compatibility.{program}"]

    def helper(self, dist: Path, program: str) -> Process:
        """Returns the one process of a program that answers calls. It outlasts `kill_all`."""
        if (dist, program) not in self.helpers or self.helpers[dist, program].poll() is not None:
            with (self.folder / f"{program}.log").open("a") as log:
                self.start(*self.java(dist, program), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
            self.helpers[dist, program] = self.processes.pop()
        return self.helpers[dist, program]

    def kill_helpers(self) -> None:
        while self.helpers:
            with self.helpers.popitem()[1] as process:
                process.kill()

    def attempt_quickly(self, dist: Path, *words: object) -> Result:
        """Runs a command of `claviger` without the start of a JVM. It must not start a job or a server."""
        runner, log, out = self.helper(dist, "CommandRunner"), self.folder / "CommandRunner.log", ""
        assert runner.stdin and runner.stdout
        log.write_text("")
        print(*words, sep="\t", file=runner.stdin, flush=True)
        timer = threading.Timer(PATIENCE, runner.kill)
        timer.start()
        try:
            for line in runner.stdout:
                text, end, status = line.partition("\0")
                out += text
                if end:
                    return Result(int(status), out, log.read_text("utf-8", "replace"))
        finally:
            timer.cancel()
        raise Failure(f"claviger {words[0]} hangs, or has ended the JVM: {log.read_text('utf-8', 'replace')[:300]}")

    def quickly(self, *words: object, status: int = 0) -> str:
        """Like `claviger`, with the limits of `attempt_quickly`."""
        return self.attempt_quickly(self.dist, *words).expect(status, "claviger", *words[:2])

    # Servers

    def url(self, nodes: Sequence[int] = (0,), label: str = "admin") -> str:
        hosts = ",".join(f"127.0.0.1:{self.port + 6 + node}" for node in nodes)
        return f"claviger://{hosts}?label={label}&connect-timeout=60s"

    def log(self, node: int) -> str:
        """Returns the output of the newest server with this number."""
        return (self.folder / f"server-{node}.log").read_text("utf-8", "replace")

    def start_server(self, dist: Path, *options: object, node: int = 0, java: str = "", text_port: int = 0) -> Process:
        log = self.folder / f"server-{node}.log"
        log.unlink(missing_ok=True)
        env = {**self.env, "CLAVIGER_JAVA_OPTS": f"-Xmx512m {' '.join(SHORT_RUN)} {java}"}
        port = text_port or self.port + 6 + node
        return self._ready(Server(dist / "bin/claviger", "--text-port", port, *options, log=log, env=env, cwd=self.folder))

    def _ready(self, program: Server | DynamoDb) -> Process:
        self.processes.append(program.process)
        program.await_ready()
        return program.process

    def serve(self, directory: Path, *options: object, node: int = 0, java: str = "") -> Process:
        return self.start_server(self.dist, "--data-dir", directory, *options, node=node, java=java)

    def serve_node(self, folder: Path, members: dict[str, str], name: str, java: str = "") -> Process:
        cluster = ",".join(f"{node}={address}" for node, address in members.items())
        return self.serve(folder / name, "--node", name, "--cluster", cluster, node=list(members).index(name), java=java)

    def serve_nodes(self, folder: Path, members: dict[str, str], names: Sequence[str]) -> None:
        with ThreadPoolExecutor() as threads:
            list(threads.map(lambda name: self.serve_node(folder, members, name), names))

    def leader(self, url: str, followers: int) -> str:
        """Waits until a node leads and so many follow. Returns the name of the leader."""
        def look() -> str | None:
            status = self.attempt_quickly(self.dist, "cluster", "status", "--url", url)
            rows = [line.split() for line in status.out.splitlines()]
            leaders = [row[0] for row in rows if row[2:3] == ["leads"]]
            return leaders[0] if leaders and sum(row[2:3] == ["follows"] for row in rows) == followers else None
        return until(look, f"a leader with {followers} followers", pause=0.3)

    @staticmethod
    def stop(server: Process) -> None:
        server.terminate()
        require(server.wait(PATIENCE) == 0, f"the server ended with {server.returncode}")

    # DynamoDB

    @property
    def endpoint(self) -> str:
        return f"http://127.0.0.1:{self.port + 9}"

    def emulator(self) -> None:
        self._ready(DynamoDb(self.port + 9))

    def dynamodb(self, action: str, **body: Json) -> Json:
        request = urllib.request.Request(self.endpoint, json.dumps(body).encode(), {
            "Content-Type": "application/x-amz-json-1.0", "X-Amz-Target": f"DynamoDB_20120810.{action}",
            "X-Amz-Date": "20260101T000000Z",
            "Authorization": "AWS4-HMAC-SHA256 Credential=x/20260101/eu-west-1/dynamodb/aws4_request, "
                             "SignedHeaders=host, Signature=0"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE) as answer:
            return json.load(answer)
