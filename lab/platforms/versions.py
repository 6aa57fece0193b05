"""Checks that Claviger changes no version of Spring, Micrometer or ShedLock, and that it works with the oldest ones."""

import os
import re
import shutil
from pathlib import Path

from support import ROOT
from workspace import JAVA, OLDEST, Workspace, check, pom_value

GROUPS = ("org.springframework", "io.micrometer", "net.javacrumbs.shedlock")
AGENT = "io.opentelemetry.javaagent:opentelemetry-javaagent:2.34.0"
RESOLVED = ["allOnBootOldest", "allOnBoot4", "allOnBootNewest", "allOnMicrometerOldest"]


def copy_adapter_tests(work: Workspace) -> None:
    """Copies the tests of claviger-micrometer, and those of claviger-shedlock that need no server."""
    of_shedlock = ["BothProvidersTest", "LocalProviderTest", "LostLockTest", "ProviderContract", "WarningCollector"]
    tests = [ROOT / f"claviger-shedlock/src/test/java/io/claviger/shedlock/{name}.java" for name in of_shedlock]
    tests.append(ROOT / "claviger-server/src/test/fixtures/io/claviger/fixtures/Await.java")
    (work.folder / "adapter-tests").mkdir()
    for test in [*tests, *ROOT.glob("claviger-micrometer/src/test/java/**/*.java")]:
        shutil.copy(test, work.folder / "adapter-tests")


def check_unchanged(work: Workspace, application: str) -> list[str]:
    """Returns the artifacts of the three libraries that an application has without Claviger."""
    alone = [line for line in work.built(application, "without").splitlines() if line.startswith(GROUPS)]
    resolved = work.built(application, "with").splitlines()
    check(alone, f"{application} has one of the libraries")
    changed = [artifact for artifact in alone if artifact not in resolved]
    check(not changed, f"Claviger changes no version of {application}", f"changed: {changed}")
    return alone


def run_starter(work: Workspace, class_path: str, *options: str, status: int = 0) -> str:
    return work.run([*JAVA, *options, "-cp", class_path, "Application", work.server.url], status=status)


def gradle_boot(work: Workspace) -> str:
    check_unchanged(work, "bootOldest")
    check_unchanged(work, "allOnBootOldest")
    resolved = work.built("bootOldest", "with")
    check(not re.search("claviger-(mysql|postgresql)", resolved), "the starter and the adapters bring no backend of a database", resolved)
    output = run_starter(work, work.built("bootOldest", "classpath"))
    result = f"the starter works with Spring Boot {OLDEST['boot']}"
    check(output.endswith(result), result, output)
    return f"{result} and ShedLock {OLDEST['shedlock']}"


def gradle_versions(work: Workspace) -> str:
    for application in [*RESOLVED, "embedded"]:
        check_unchanged(work, application)
    tested = check_unchanged(work, "adapters")
    for name in ("micrometer", "shedlock"):
        check(any(each.endswith(f":{name}-core:{OLDEST[name]}") for each in tested), f"{name}-core is the oldest", tested)
    reports = (work.folder / "build/test-results/testAdapters").glob("*.xml")
    tests = sum(report.read_text().count("<testcase ") for report in reports)
    check(tests > 0, "the tests of the adapters have run")
    metrics = work.run([*JAVA, "-cp", work.built("embedded", "classpath"), "Embedded"])
    check("jvm_memory_used_bytes" in metrics and "claviger_" in metrics and "_bucket{" in metrics, "the server has metrics", metrics)
    return (
        f"none is raised; {tests} tests pass with Micrometer {OLDEST['micrometer']} and ShedLock"
        f" {OLDEST['shedlock']}; the server has metrics with {OLDEST['prometheus']}"
    )


def maven_boot(work: Workspace) -> str:
    target = work.folder / "maven-boot/target"
    work.maven("maven-boot", "compile", "dependency:build-classpath", "dependency:copy", f"-Dartifact={AGENT}", "-Dmdep.stripVersion")
    class_path = f"{target / 'classes'}{os.pathsep}{(target / 'classpath').read_text()}"
    output = run_starter(work, class_path)
    # The agent wraps the tasks of each scheduler, and the stand-by must still recognise its jobs.
    exporters = ["-Dotel.traces.exporter=console", "-Dotel.metrics.exporter=none", "-Dotel.logs.exporter=none"]
    traced = run_starter(work, class_path, f"-javaagent:{target / 'dependency/opentelemetry-javaagent.jar'}", *exporters)
    check("spring-scheduling" in traced, "the agent traces the scheduler", traced[-4000:])
    return f"{output.splitlines()[-1]} and ShedLock {pom_value('shedlock.version')}, also under OpenTelemetry's agent"


def coordinates(artifact: str) -> str:
    return "".join(f"<{tag}>{text}</{tag}>" for tag, text in zip(("groupId", "artifactId", "version"), artifact.split(":"), strict=False))


def dependency(artifact: str, excluded: str = "") -> str:
    exclusions = f"<exclusions><exclusion>{coordinates(excluded)}</exclusion></exclusions>" if excluded else ""
    return f"<dependency>{coordinates(artifact)}{exclusions}</dependency>"


def library(name: str) -> str:
    return dependency(f"io.claviger:claviger-{name}:{pom_value('version')}")


def bom(*artifacts: str) -> str:
    imports = "".join(f"<dependency>{coordinates(each)}<type>pom</type><scope>import</scope></dependency>" for each in artifacts)
    return f"<dependencyManagement><dependencies>{imports}</dependencies></dependencyManagement>"


def write_applications(root: Path, contents: dict[str, str]) -> None:
    """Writes a Maven project with a module in each folder."""
    modules = f"<modules>{''.join(f'<module>{folder}</module>' for folder in contents)}</modules>"
    for folder, content in {"": modules, **contents}.items():
        (root / folder).mkdir(exist_ok=True)
        head = f"<modelVersion>4.0.0</modelVersion>{coordinates(f'app:app{folder}:1')}<packaging>pom</packaging>"
        (root / folder / "pom.xml").write_text(f"<project>{head}{content}</project>")


def resolve_class_paths(work: Workspace, root: Path, contents: dict[str, str]) -> dict[str, str]:
    """Returns the class path of each application, which begins with the folder that holds them all."""
    write_applications(root, contents)
    work.maven(root.name, "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:build-classpath", "-Dmdep.outputFile=classpath")
    return {folder: f"{root}{os.pathsep}{(root / folder / 'classpath').read_text()}" for folder in contents}


def maven_boot_oldest(work: Workspace) -> str:
    """Runs an application that names the oldest Spring Boot, and one without a BOM that gets it from MyBatis."""
    of_boot = [f"org.springframework.boot:spring-boot-starter-{name}" for name in ("actuator", "jdbc", "validation", "web")]
    neighbours = [
        f"net.javacrumbs.shedlock:shedlock-spring:{OLDEST['shedlock']}",
        "org.springframework.integration:spring-integration-core",
        "org.springframework.retry:spring-retry",
        "org.springframework.security:spring-security-config",
        "org.aspectj:aspectjweaver",
        "com.h2database:h2",
    ]
    mybatis = ["org.mybatis.spring.boot:mybatis-spring-boot-starter:3.0.5", "com.h2database:h2:2.6.260", "org.slf4j:slf4j-api:2.0.20"]
    starter = library("spring-boot-starter")
    everything = starter + library("micrometer") + library("shedlock") + "".join(map(dependency, of_boot + neighbours))
    versions = bom(f"org.springframework.boot:spring-boot-dependencies:{OLDEST['boot']}")
    applications = {
        "named": f"{versions}<dependencies>{everything}</dependencies>",
        "shop": f"<dependencies>{starter}{''.join(map(dependency, mybatis))}</dependencies>",
    }
    root = work.folder / "mybatis"
    class_paths = resolve_class_paths(work, root, applications)
    sources = [root / "Shop.java", *(work.folder / "starter").glob("*.java")]
    work.run(["javac", "-proc:none", "-parameters", "-cp", class_paths["named"], "-d", root, *sources])
    result = f"the starter works with Spring Boot {OLDEST['boot']}"
    output = run_starter(work, class_paths["named"])
    check(output.endswith(result), result, output)
    output = work.run([*JAVA, "-cp", class_paths["shop"], "shop.Shop", "--claviger.url=local:"])
    check(f"a method holds [order] on Spring Boot {OLDEST['boot']}" in output, "the application with MyBatis takes its lock", output)
    return f"{result}, also if MyBatis brings it"


def maven_versions(work: Workspace) -> str:
    """An adapter cannot change the version of a library that it does not bring."""
    root = work.folder / "maven-versions"
    adapters = "".join(map(library, ("spring-boot-starter", "micrometer", "shedlock")))
    class_path = resolve_class_paths(work, root, {"adapters": f"<dependencies>{adapters}</dependencies>"})["adapters"]
    jars = {Path(jar).name.rsplit("-", 1)[0] for jar in class_path.split(os.pathsep)[1:]}
    ours = {f"claviger-{name}" for name in ("spring-boot-starter", "micrometer", "shedlock", "client", "core")}
    check(jars == {*ours, "jspecify"}, "the adapters bring only the client and JSpecify", jars)
    return "the adapters bring neither Spring Boot, Micrometer nor ShedLock"
