"""A directory outside the checkout, with the projects of the checks, Claviger's libraries in a repository, and servers."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
from collections.abc import Iterable, Sequence
from contextlib import ExitStack
from functools import cached_property
from pathlib import Path

from support import ROOT, DynamoDb, Failure, MariaDb, Missing, Postgres, Program, Server, environment, run

CLAVIGER = ROOT / "claviger"
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
# Only ends what hangs.
TIMEOUT_SECONDS = 600

# Keeps the downloads between runs. It shares all but Claviger's libraries with the usual repository.
REPOSITORY = ROOT / "lab/target/platforms/repository"

ENVIRONMENT = environment(
    QUARKUS_ANALYTICS_DISABLED="true",
    MICRONAUT_ENV_DEDUCTION="false",
    MAVEN_OPTS=" ".join((ROOT / ".mvn/jvm.config").read_text().split()),
)


def check(holds: object, promise: str, seen: object = "") -> None:
    if not holds:
        raise Failure(f"not true: {promise}\n{seen}")


def pom_value(element: str) -> str:
    """Returns the text of the first element with a name in the root POM."""
    return str(re.findall(f"<{re.escape(element)}>(.*?)<", (ROOT / "pom.xml").read_text())[0])


def oldest_supported(artifact: str) -> str:
    """Returns the oldest version of its library that the manual promises for an artifact."""
    manual = (ROOT / "docs/upgrading.md").read_text()
    version, patch = re.findall(rf"^\| `claviger-{artifact}` \|[^|\d]*(\d+\.\d+)(\.\d+)? and newer", manual, re.MULTILINE)[0]
    return f"{version}{patch or '.0'}"


OLDEST = {
    "aws": oldest_supported("dynamodb"),
    "boot": oldest_supported("spring-boot-starter"),
    "micrometer": oldest_supported("micrometer"),
    "prometheus": oldest_supported("server"),
    "shedlock": oldest_supported("shedlock"),
}


def current_jar(name: str, module: Path) -> Path | None:
    """Returns the jar that a build has made of a module, unless a source is newer."""
    schema = ROOT.glob("clients/python/src/claviger/_postgresql/sql/*") if name == "claviger-postgresql" else []
    changed = max((file.stat().st_mtime for file in [*module.glob("src/main/**/*"), *schema] if file.is_file()), default=0)
    jars = [module / folder / f"{name}-{pom_value('version')}.jar" for folder in ("target", "target/quick")]
    return next((jar for jar in jars if jar.exists() and jar.stat().st_mtime >= changed), None)


class Workspace:
    """Its servers start with their first use, and end with the exit stack."""

    def __init__(self, folder: Path, cleanup: ExitStack) -> None:
        self.folder = folder
        self.cleanup = cleanup
        ignored = shutil.ignore_patterns("target", "__pycache__")
        shutil.copytree(ROOT / "lab/platforms", folder, dirs_exist_ok=True, ignore=ignored)
        shutil.copytree(ROOT / "docs", folder / "docs")
        for example in ("quarkus", "micronaut"):
            shutil.copytree(ROOT / "examples" / example, folder / example, ignore=ignored)
        self._stage()

    def _stage(self) -> None:
        """Puts the POMs and the jars into the repository, as a release has them. Builds only jars that are outdated."""
        usual = Path.home() / ".m2/repository"
        (REPOSITORY / "io").mkdir(parents=True, exist_ok=True)
        for shared in [*usual.glob("*"), *usual.glob("io/*")]:
            link = REPOSITORY / shared.relative_to(usual)
            if shared != usual / "io/claviger" and not os.path.lexists(link):
                link.symlink_to(shared)
        poms = {pom.parent.name: pom for pom in ROOT.glob("claviger-*/pom.xml") if pom.parent.name != "claviger-cli"}
        libraries = [name for name in poms if name != "claviger-bom"]
        outdated = [f":{name}" for name in libraries if not current_jar(name, poms[name].parent)]
        if outdated:
            print(f"building {', '.join(outdated)}", flush=True)
            build = ["mvn", "-B", "-q", "-Dquick", "-Dmaven.jar.forceCreation", "package", "-am", "-pl", ",".join(outdated)]
            self.run(build, cwd=ROOT)
        version = pom_value("version")
        shutil.rmtree(REPOSITORY / "io/claviger", ignore_errors=True)
        for name, pom in {**poms, "claviger-parent": ROOT / "pom.xml"}.items():
            staged = REPOSITORY / "io/claviger" / name / version
            staged.mkdir(parents=True)
            shutil.copy(pom, staged / f"{name}-{version}.pom")
            if name in libraries:
                jar = current_jar(name, pom.parent)
                check(jar, f"the build has made the jar of {name}")
                shutil.copy(str(jar), staged)

    def run(self, command: Sequence[object], cwd: Path | None = None, status: int = 0, **variables: str) -> str:
        """Runs a command, checks its status, and returns its output with its errors."""
        words = [str(word) for word in command]
        done = subprocess.run(
            words,
            cwd=cwd or self.folder,
            env={**ENVIRONMENT, **variables},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=TIMEOUT_SECONDS,
        )
        check(done.returncode == status, f"this ends with {status}: {' '.join(words)[:300]}", done.stdout[-8000:])
        return done.stdout.strip()

    def start(self, log: Path, command: Sequence[object], **variables: str) -> subprocess.Popen[bytes]:
        """Starts a process that ends with the workspace at the latest."""
        program = Program(*command, log=log, cwd=self.folder, env=ENVIRONMENT | variables, stdin=subprocess.PIPE)
        return self.cleanup.enter_context(program).process

    def maven(self, project: str, *arguments: str, **variables: str) -> str:
        properties = {
            "maven.repo.local": REPOSITORY,
            "claviger.version": pom_value("version"),
            "boot.newest": pom_value("spring-boot.version"),
            "shedlock.newest": pom_value("shedlock.version"),
            "mariadb.version": pom_value("mariadb.version"),
            "errorprone.version": pom_value("errorprone.version"),
        }
        options = [f"-D{name}={value}" for name, value in properties.items()]
        output = self.run(["mvn", "-B", "-ntp", *options, *arguments], self.folder / project, 0, **variables)
        check(not re.search(r"POM for io\.claviger\S* is invalid", output), "Maven can read the published POMs", output)
        return output

    def gradle(self, tasks: Iterable[str]) -> None:
        program = shutil.which("gradle") or shutil.which(str(ROOT / "target/tools/bin/gradle"))
        if not program:
            raise Missing("there is no gradle")
        of_pom = {
            "claviger": "version",
            "bootNewest": "spring-boot.version",
            "micrometerNewest": "micrometer.version",
            "shedlockNewest": "shedlock.version",
            "shedlockTests": "shedlock-test.version",
            "awsSdk": "aws-sdk.version",
            "awsLockClient": "dynamodb-lock-client.version",
            "mariadb": "mariadb.version",
            "junit": "junit.version",
            "assertj": "assertj.version",
            "awaitility": "awaitility.version",
        }
        properties = [f"-P{name}={pom_value(element)}" for name, element in of_pom.items()]
        properties += [f"-Poldest{name.title()}={version}" for name, version in OLDEST.items()]
        options = ["--no-daemon", "--configure-on-demand", "-q", f"-Dorg.gradle.jvmargs={' '.join(JAVA[1:])} -Xmx1g"]
        self.run([program, *options, f"-Pstaged={REPOSITORY}", *properties, *tasks])

    def built(self, application: str, file: str) -> str:
        """Returns a file that build.gradle has written for an application."""
        return (self.folder / "build" / application / file).read_text()

    def serve(self, *options: object) -> Server:
        run(CLAVIGER, "--version", timeout=TIMEOUT_SECONDS)  # It may have to be built first.
        return self.cleanup.enter_context(Server(CLAVIGER, "--grpc-port", 0, *options, env=environment(XDG_CONFIG_HOME=str(self.folder))))

    def start_database(self, name: str) -> Postgres:
        database = self.cleanup.enter_context(Postgres(self.folder / name))
        database.sql(run(CLAVIGER, "schema", timeout=TIMEOUT_SECONDS))
        return database

    @cached_property
    def server(self) -> Server:
        return self.serve()

    @cached_property
    def dynamodb(self) -> str:
        """Returns the endpoint of an emulator."""
        return self.cleanup.enter_context(DynamoDb()).endpoint

    @cached_property
    def mariadb(self) -> str:
        """Returns the address of a MariaDB database with Claviger's tables."""
        server = self.cleanup.enter_context(MariaDb(self.folder / "mariadb"))
        server.create("locks", (ROOT / "claviger-mysql/src/main/resources/io/claviger/mysql/schema.sql").read_text())
        return f"mysql://root@127.0.0.1:{server.port}/locks?connect-timeout=60s"

    @cached_property
    def backends(self) -> dict[str, str]:
        """Returns an address for each artifact that has a backend and needs no driver from the application."""
        endpoint = self.dynamodb
        self.run([CLAVIGER, "table", "create", "locks", "--region", "eu-west-1", "--endpoint-url", endpoint])
        return {
            "claviger-core": "local:",
            "claviger-client": f"{self.server.url}?connect-timeout=60s",
            "claviger-postgresql": self.start_database("postgresql").url + "&connect-timeout=60s",
            "claviger-dynamodb": f"dynamodb:locks?region=eu-west-1&endpoint={endpoint}",
        }

    def probe(self, start: Sequence[object], addresses: Iterable[str]) -> dict[str, str]:
        """Runs the program in probe/, and returns "ok" or the error for each address."""
        wanted = list(addresses)
        output = self.run([*start, *wanted])
        results = dict(line.split(" ", 1) for line in output.splitlines() if line.split(" ")[0] in wanted)
        check(list(results) == wanted, "the probe tries each address", output)
        return results

    def check_locks(self, start: Sequence[object], addresses: Iterable[str], subject: str) -> None:
        failures = [f"{address}: {result}" for address, result in self.probe(start, addresses).items() if result != "ok"]
        check(not failures, f"{subject} takes a lock at each address", "\n".join(failures))
