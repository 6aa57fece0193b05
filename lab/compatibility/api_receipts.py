"""Lets this build and a release share the receipts of `@Idempotent`, as in a rolling deployment, on Spring Boot 3 and 4.

Whichever has written a receipt, both must accept each retry that the release accepts by itself, and refuse another request."""
from collections.abc import Iterator

import database
import program_builds
from place import ROOT, SHORT_RUN, Place, jdk, require
from releases import Release

TABLE = """DROP TABLE IF EXISTS claviger_receipt; CREATE TABLE claviger_receipt (id char(64) PRIMARY KEY, job text NOT NULL,
    run_key text NOT NULL, result bytea, created timestamp with time zone NOT NULL DEFAULT CURRENT_TIMESTAMP)"""
REFUSED = "IdempotencyKeyReusedException"
Outcomes = dict[tuple[str, str, str, str], str]  # by case, step, writer and reader


def deploy(place: Place, release: Release, url: str, boot: str) -> Outcomes:
    """The key of a call is the build that writes its receipt."""
    checkouts, outcomes = {"old": release.checkout, "new": ROOT}, {}
    source = ROOT / "lab/compatibility/retries/Retries.java"
    for build, checkout in checkouts.items():
        program_builds.javac(place, program_builds.starter_class_path(place, checkout, boot), place.folder / f"{build}-{boot}", [source])
    later = {writer: [f"retry:{writer}", f"other:{writer}"] for writer in checkouts}
    for reader, steps in ("old", ["first:old", *later["old"]]), ("new", ["first:new", *later["new"], *later["old"]]), ("old", later["new"]):
        printed = place.run(jdk("java"), *SHORT_RUN, "-Dspring.main.banner-mode=off", "-Dlogging.level.root=OFF", "-Dclaviger.url=local:",
                            f"-Dspring.datasource.url={url}", "-cp", f"{reader}-{boot}:{program_builds.starter_class_path(place, checkouts[reader], boot)}",
                            "retries.Retries", *steps)
        for line in printed.splitlines():
            case, step, writer, outcome = line.split(" ", 3)
            outcomes[case, step, writer, reader] = outcome
    return outcomes


def problems(outcomes: Outcomes) -> Iterator[str]:
    for (case, step, writer, reader), outcome in outcomes.items():
        first, released = outcomes[case, "first", writer, writer], outcomes[case, step, "old", "old"]
        if step == "retry":
            # Where the release is wrong by itself, it may stay so.
            allowed = {first} if writer == reader == "new" else {first, released}
        else:
            allowed = {released}
        if outcome not in allowed or "Exception" in first:
            yield f"{case}: the {step} request on the {reader} build, with the receipt of the {writer} one, gives {outcome}"


def breaks(place: Place, release: Release) -> Iterator[str]:
    with database.started(place) as postgresql:
        for boot in "3", "4":
            postgresql.psql("--command", TABLE)
            outcomes = deploy(place, release, postgresql.jdbc_url, boot)
            require(outcomes.get(("plain", "other", "old", "old")) == REFUSED, "the release does not refuse another request with a used key")
            yield from (f"on Boot {boot}, {problem}" for problem in problems(outcomes))
            print(f"      compared {len(outcomes)} calls on Boot {boot}")
