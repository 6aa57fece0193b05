"""Checks that Claviger raises no version of Spring, Micrometer or ShedLock, and that it works with the oldest ones."""

import os
import shutil

from workspace import JAVA, ROOT, Workspace, check, pom_value

GROUPS = ("org.springframework", "io.micrometer", "net.javacrumbs.shedlock")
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


def run_starter(work: Workspace, class_path: str, status: int = 0) -> str:
    return work.run([*JAVA, "-cp", class_path, "Application", f"claviger://{work.server['text']}"], status=status)


def gradle_boot(work: Workspace) -> str:
    check_unchanged(work, "bootOldest")
    check_unchanged(work, "allOnBootOldest")
    output = run_starter(work, work.built("bootOldest", "classpath"))
    result = f"the starter works with Spring Boot {pom_value('spring-boot.required')}"
    check(output.endswith(result), result, output)
    return f"{result} and ShedLock {pom_value('shedlock.required')}"


def gradle_versions(work: Workspace) -> str:
    for application in [*RESOLVED, "embedded"]:
        check_unchanged(work, application)
    tested = check_unchanged(work, "adapters")
    for artifact, version in (("micrometer-core", "micrometer.required"), ("shedlock-core", "shedlock.required")):
        check(any(each.endswith(f":{artifact}:{pom_value(version)}") for each in tested), f"{artifact} is the oldest", tested)
    reports = (work.folder / "build/test-results/testAdapters").glob("*.xml")
    tests = sum(report.read_text().count("<testcase ") for report in reports)
    check(tests > 0, "the tests of the adapters have run")
    metrics = work.run([*JAVA, "-cp", work.built("embedded", "classpath"), "Embedded"])
    check("jvm_memory_used_bytes" in metrics and "claviger_" in metrics and "_bucket{" in metrics, "the server has metrics", metrics)
    return (
        f"none is raised; {tests} tests pass with Micrometer {pom_value('micrometer.required')} and ShedLock"
        f" {pom_value('shedlock.required')}; the server has metrics with {pom_value('micrometer-prometheus.required')}"
    )


def maven_boot(work: Workspace) -> str:
    target = work.folder / "maven-boot/target"

    def class_path() -> str:
        return f"{target / 'classes'}{os.pathsep}{(target / 'classpath').read_text()}"

    work.maven("maven-boot", "dependency:build-classpath")
    mixed = class_path()
    oldest = f"shedlock-core-{pom_value('shedlock.required')}.jar"
    check(oldest in mixed, f"Maven reads that claviger-shedlock needs only {oldest}", mixed)
    work.maven("maven-boot", "-Pshedlock-core", "compile", "dependency:build-classpath")
    failure = run_starter(work, mixed, status=1)
    check("Add the dependency net.javacrumbs.shedlock:shedlock-core" in failure, "the error explains mixed versions", failure)
    return f"{run_starter(work, class_path()).splitlines()[-1]} and ShedLock {pom_value('shedlock.version')}"
