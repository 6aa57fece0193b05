"""Compares what the PostgreSQL client of a release gets from its own schema with what it gets from the new one."""
from collections.abc import Iterator
from pathlib import Path

import api_commands
import client
import database
import django_data
from api_facts import lost
from database import Database
from place import Failure, Place, until
from releases import Release

RIGHTS = "--grant", "app", "--grant-admin", "ops"
# People read and change these with psql.
COLUMNS = ("SELECT 'column ' || table_name || '.' || column_name || ' ' || data_type FROM information_schema.columns "
           "WHERE table_schema = 'claviger' AND table_name IN ('locks', 'runs', 'setting')")


def url(server: Database, role: str) -> str:
    return server.url.replace("user=test", f"user={role}")


def use_java(place: Place, dist: Path, server: Database) -> set[str]:
    """Takes each kind of lock, with the rights of an application."""
    java = client.shared(place, dist)
    java("connect", url(server, "app") + "&label=java&session-ttl=600s")
    first = java.take("lock", lease=600, actor="a")
    java("renew", "lock")
    results = {"a second grant": java.take("lock"), "holders": [each.split()[1:] for each in java("holders", "lock")]}
    results["adoption raises the token"] = int(java("adopt", java("hand-off", "lock", 600)[0])[0]) > first
    java("queue", "lock", "lock", 0, 0, "waiter")
    java("release", "lock")
    until(lambda: any(" waiter " in each for each in java("holders", "lock")), "the grant of a waiter")
    results["permits"] = [bool(java.take("semaphore", share)) for share in ("3/5", "3/5", "2/5")]
    results["readers"] = [bool(java.take("shared", "reader")) for _ in range(2)]
    java.take("minimum", at_least=600)
    java("release", "minimum")
    results["within a minimum time"] = java.take("minimum")
    versions = [int(java("put", "record", "BYTES", "b2xk", 0)[0]) for _ in range(2)]
    results["versions rise"] = versions[0] < versions[1]
    results["record"] = java.records()["record"]["base64"]
    java("delete", "record")
    results["deleted"] = "record" not in java.records()
    java("close")
    place.attempt_quickly(dist, "unlock", "--url", url(server, "ops"), "minimum", "--all", "--now").expect(0, "unlock")
    return {f"Java, {title}: result {result}" for title, result in results.items()}


def use(place: Place, release: Release, server: Database) -> set[str]:
    # Each job needs a JVM, so the Java client takes the plain locks.
    lines = [line for line in api_commands.SCRIPT if not line.startswith("run") or "--once" in line or "--one-of" in line]
    lines = [line for line in lines if "--handle" not in line]  # Only a server holds a lock without a process.
    return (api_commands.use(place, release.dist, url(server, "ops"), lines) | use_java(place, release.dist, server)
            | set(server.psql("--tuples-only", "--no-align", "--command", COLUMNS).splitlines()))


def python_breaks(place: Place, release: Release, server: Database) -> Iterator[str]:
    """The release's app for Django installs its schema and writes. After the upgrade, it takes locks and reads."""
    server.psql("--command", "DROP SCHEMA claviger CASCADE")
    for command in "migrate", "write":
        django_data.project(place, server, command, release.checkout)
    server.install_schema()
    try:
        django_data.project(place, server, "hold", release.checkout)
        django_data.check(place, server, django_data.READ, release.checkout)
    except Failure as failure:
        yield f"old Python package, upgraded schema: {failure}"


def breaks(place: Place, release: Release) -> Iterator[str]:
    with database.started(place) as server:
        server.psql("--command", "CREATE ROLE app LOGIN; CREATE ROLE ops LOGIN")
        server.install_schema(*RIGHTS, dist=release.dist)
        before, job = use(place, release, server), api_commands.Job(place, release, url(server, "ops"))
        title = "new client, old schema"
        try:
            java = {fact for fact in before if fact.startswith("Java, ")}
            yield from lost(title, java, use_java(place, place.dist, server))
            title = "old client, upgraded schema"
            server.install_schema(*RIGHTS)
            job.finish()
            yield from lost(title, before, use(place, release, server))
            title = "old client, newly installed schema"
            server.psql("--command", "DROP SCHEMA claviger CASCADE")
            server.install_schema(*RIGHTS)
            yield from lost(title, before, use(place, release, server))
        except Failure as failure:
            yield f"{title}: {failure}"
            place.kill_helpers()
        place.kill_all()
        yield from python_breaks(place, release, server)
    print(f"      compared {len(before)} facts of the client and the schema")
