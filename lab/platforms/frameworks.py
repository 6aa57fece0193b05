"""Builds and tests the examples for Quarkus and Micronaut, and runs two instances of each on one database."""

import shutil
import time
from pathlib import Path

from support import Postgres, wait_until
from workspace import JAVA, Workspace, check

CHARGES_OF_AN_INSTANCE = 26


def build(work: Workspace, example: str) -> Postgres:
    """Adds the checks and a further backend to an example, and builds it with its tests."""
    project = work.folder / example
    for source in ("Checks.java", f"{example}/Start.java"):
        shutil.copy(work.folder / "frameworks" / source, project / "src/main/java/shop")
    pom = project / "pom.xml"
    dynamodb = "<dependency><groupId>io.claviger</groupId><artifactId>claviger-dynamodb</artifactId></dependency>"
    pom.write_text(pom.read_text().replace("\n  </dependencies>", f"{dynamodb}</dependencies>"))
    database = work.start_database(f"{example}-database")
    database.sql((project / "src/main/resources/tables.sql").read_text())
    output = work.maven(example, "package", "-DargLine=" + " ".join(JAVA[1:]), JDBC_URL=database.url)
    check("Tests run: 3, Failures: 0, Errors: 0, Skipped: 0" in output, "the tests of the example pass", output)
    return database


def run_instances(work: Workspace, database: Postgres, jars: list[Path], reports_first: int) -> None:
    """Lets the instances write some reports, and stops them during the next one."""
    logs = [database.folder.with_suffix(f".{number}.log") for number in range(len(jars))]

    def seen() -> str:
        tables = database.sql("TABLE claviger.locks; TABLE claviger.runs; TABLE report;")
        return "\n".join([tables, *(log.read_text()[-4000:] for log in logs)])

    def count(rows: str) -> int:
        return int(database.sql(f"SELECT count(*) FROM {rows}"))

    blocker = work.start(database.folder.with_suffix(".psql.log"), database.psql())

    def tell_blocker(statements: str) -> None:
        assert blocker.stdin
        blocker.stdin.write(f"{statements}\n".encode())
        blocker.stdin.flush()

    def block_reports() -> None:
        tell_blocker("BEGIN; LOCK TABLE report IN EXCLUSIVE MODE;")
        wait_until(lambda: count("pg_locks WHERE relation = 'report'::regclass AND mode = 'ExclusiveLock' AND granted"), "psql locks")

    if not reports_first:
        block_reports()
    variables = {"JDBC_URL": database.url, "BACKENDS": " ".join(work.backends.values())}
    instances = [
        work.start(log, [*JAVA, "-Dreport.cron=0/3 * * * * ?", "-jar", jar], **variables) for jar, log in zip(jars, logs)
    ]
    for instance, log in zip(instances, logs):
        wait_until(lambda: instance.poll() is not None or "checked" in log.read_text().split(), "it starts", seen)  # noqa: B023
        check(instance.poll() is None, "an instance passes its checks", seen())
    cents = int(database.sql("SELECT cents FROM account WHERE id = 1"))
    check(cents == 1000 - CHARGES_OF_AN_INSTANCE * len(jars), "no charge is lost", cents)

    if reports_first:
        wanted = count("report") + reports_first
        wait_until(lambda: count("report") >= wanted, "the job runs", seen)
        block_reports()
    wait_until(lambda: count("pg_locks WHERE relation = 'report'::regclass AND NOT granted"), "a job has begun", seen)
    wait_until(lambda: count("claviger.locks WHERE name LIKE '%report' AND state = 'waits'"), "an instance stands by", seen)
    written = count("report")
    for instance in instances:
        instance.terminate()
    time.sleep(2)
    check(count("claviger.locks WHERE name LIKE '%report' AND state = 'holds'"), "a job keeps its lock at shutdown", seen())
    tell_blocker("COMMIT;")
    wait_until(lambda: all(instance.poll() is not None for instance in instances), "the instances end", seen)

    check(count("report") > written, "the running job has ended", seen())
    runs = database.sql("SELECT key FROM claviger.runs WHERE state = 'succeeded' AND attempts = 1 ORDER BY key")
    check(database.sql("SELECT run FROM report ORDER BY run") == runs, "each run has written one report", seen())
    check(count("claviger.locks") == 0 and count("claviger.session") == 0, "the clients have closed before their pools", seen())


def quarkus(work: Workspace) -> str:
    database = build(work, "quarkus")
    target = work.folder / "quarkus/target"
    fast = shutil.copytree(target / "quarkus-app", work.folder / "quarkus-app") / "quarkus-run.jar"
    work.maven("quarkus", "package", "-Dmaven.test.skip", "-Dquarkus.package.jar.type=uber-jar")
    run_instances(work, database, [fast, target / "shop-1-runner.jar"], reports_first=2)
    return "the examples of the guide work in a fast-jar and an uber-jar"


def micronaut(work: Workspace) -> str:
    database = build(work, "micronaut")
    # This job has one run a day.
    run_instances(work, database, [work.folder / "micronaut/target/shop-1.jar"] * 2, reports_first=0)
    return "the examples of the guide work in a shaded jar"
