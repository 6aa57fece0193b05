"""Compares the properties of the Spring Boot starter, by the metadata that its build generates."""
import json
import zipfile
from collections.abc import Iterator
from pathlib import Path

from api_java import jar
from place import ROOT, Json, Place, require
from releases import Release


def properties(checkout: Path) -> dict[str, Json]:
    with zipfile.ZipFile(jar(checkout / "claviger-spring-boot-starter")) as archive:
        metadata = json.loads(archive.read("META-INF/spring-configuration-metadata.json"))
    return {each["name"]: each for each in metadata["properties"]}


def compare(before: dict[str, Json], after: dict[str, Json]) -> Iterator[str]:
    for name, was in before.items():
        if name not in after:
            yield f"the property {name} is gone"
            continue
        for key, title in ("type", "type"), ("defaultValue", "default"):
            if was.get(key) != after[name].get(key):
                yield f"the {title} of {name} was {was.get(key)}, and is {after[name].get(key)}"


def breaks(_: Place, release: Release) -> Iterator[str]:
    before = properties(release.checkout)
    require(before, "the starter of the release has no properties")
    yield from compare(before, properties(ROOT))
    print(f"      spring: compared {len(before)} properties")
