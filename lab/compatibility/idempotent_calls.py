"""Writes and checks the receipts of `@Idempotent`."""
from pathlib import Path
from typing import NamedTuple

import api_java
import maven
import receipts
from content import name
from place import ROOT, SHORT_RUN, SOURCES, Json, Place, jdk, require
from program_builds import SPRING_OPTIONS, WITH_JDBC

MODULES = "core", "client", "fence", "spring-boot-starter"


class Program(NamedTuple):
    source: Path
    package: str
    methods: str  # what it prints if a call does its work
    ignores_user: bool = False
    has_login: bool = False


# By their fields in expected.json.
PROGRAMS = {"idempotent": Program(SOURCES / "IdempotentResults.java", "io.claviger.lab.compatibility", "[book, award]"),
            "two_hashes": Program(ROOT / "lab/compatibility/retries/TwoHashes.java", "retries", "[refund, restock]", ignores_user=True),
            "own_receipts": Program(ROOT / "lab/compatibility/retries/OwnReceipts.java", "retries", "[order, thank]", has_login=True)}


def results(place: Place, url: str, program: Program, confirmation: str, calls: Json) -> list[str]:
    """Returns a line for each call, with its result and the methods that have run."""
    ours = [api_java.jar(receipts.checkout(place) / f"claviger-{module}") for module in MODULES]
    drivers = [*place.dist.glob("lib/postgresql-*.jar"), *place.dist.glob("lib/mariadb/*.jar")]
    profiles = f"{WITH_JDBC},security" if program.has_login else WITH_JDBC
    jars, classes = ":".join([*map(str, ours + drivers), maven.class_path(place, profiles)]), place.folder / program.source.stem
    if not classes.exists():
        place.run(jdk("javac"), *(f"-J{option}" for option in SHORT_RUN), "-proc:none", "-cp", jars, "-d", classes, program.source)
    words = [call[field] for call in calls for field in ("user", "key", "item")]
    return place.run(jdk("java"), *SHORT_RUN, *SPRING_OPTIONS, "-cp", f"{classes}:{jars}", f"{program.package}.{program.source.stem}",
                     url, confirmation, *words).splitlines()


def write(place: Place, url: str, expected: Json) -> None:
    """Leaves two receipts for each call of each program: one with a result, and one without."""
    for field, program in PROGRAMS.items():
        confirmation = name("confirmation")
        calls = [{"user": name("user"), "key": key, "item": item} for key, item in (("März/7 100%", "tea, 12 € ✓"), ("8", ""))]
        found = results(place, url, program, confirmation, calls)
        require(found == [f"{confirmation} {call['item']} {program.methods}" for call in calls], f"the idempotent calls return {found}")
        expected[field] = {"confirmation": confirmation, "calls": calls}


def check(place: Place, url: str, expected: Json) -> None:
    """Requires that a repetition gets the stored result instead of the work, that a reused key is refused, and that a new one runs."""
    for field, program in PROGRAMS.items():
        if field not in expected:
            continue
        confirmation, calls = expected[field]["confirmation"], expected[field]["calls"]
        if program.ignores_user:  # Only the second hash accepts these.
            calls = [*calls, *({**call, "user": "another"} for call in calls)]
        reused = [{**calls[0], "item": "coffee"}, *([{**calls[0], "user": "another"}] if program.has_login else [])]
        found = results(place, url, program, "ran", [*calls, *reused, {**calls[0], "key": "new", "item": "coffee"}])
        wanted = [*(f"{confirmation} {call['item']} []" for call in calls), *("refused []" for _ in reused), f"ran coffee {program.methods}"]
        require(found == wanted, f"the idempotent calls return {found}, not {wanted}")
