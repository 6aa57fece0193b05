"""Checks that a program finds all its backends, however it is packaged."""

from module_path import addresses
from workspace import JAVA, Workspace, check


def check_jar(work: Workspace, file: str, nested: bool = False) -> None:
    start = ["-jar", file] if nested else ["-cp", file, "probe.Main"]
    work.check_locks([*JAVA, *start], [*addresses(work).values(), "own:"], file)


def check_assembly(work: Workspace, file: str) -> None:
    """Assembly keeps the service file of a dependency, and drops the application's own."""
    command = [*JAVA, "-cp", file, "probe.Main"]
    work.check_locks(command, list(addresses(work).values()), file)
    result = work.probe(command, ["own:"])["own:"]
    check("merge the files of META-INF/services" in result, "the error for a backend of others names the remedy", result)


def maven_jars(work: Workspace) -> str:
    work.maven("maven-jars", "package")
    check_jar(work, "maven-jars/jar/target/probe-shade.jar")
    check_assembly(work, "maven-jars/jar/target/probe-jar-with-dependencies.jar")
    check_jar(work, "maven-jars/jar/target/probe-boot.jar", nested=True)
    check_jar(work, "maven-jars/war/target/probe-boot.war", nested=True)
    # The AWS SDK and gRPC load classes by reflection, which minimizeJar removes.
    minimized = [work.backends[f"claviger-{name}"] for name in ("core", "client", "postgresql")]
    work.check_locks([*JAVA, "-cp", "maven-jars/jar/target/probe-minimized.jar", "probe.Main"], minimized, "a minimized jar")
    return "Shade, also minimized and relocated, Assembly, and Spring Boot's jar and war have all backends"


def gradle_jars(work: Workspace) -> str:
    check_jar(work, "gradle-jars/build/libs/gradle-jars-all.jar")
    check_jar(work, "gradle-jars/build/libs/gradle-jars-plain.jar")
    return "Shadow and a plain fat jar have all backends"
