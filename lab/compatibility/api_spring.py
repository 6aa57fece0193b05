"""Compares the properties of the Spring Boot starter, by the metadata that its build generates."""
import json
import re
import zipfile
from collections.abc import Iterator
from pathlib import Path

from api_java import jar
from place import ROOT, Json, Place, require
from releases import Release


def properties(checkout: Path) -> dict[str, Json]:
    with zipfile.ZipFile(jar(checkout / "claviger-spring-boot-starter")) as archive:
        metadata = json.loads(archive.read("META-INF/spring-configuration-metadata.json"))
    # A file of properties does not notice if a type moves to another package.
    return {each["name"]: {**each, "type": re.sub(r"\w+[.$]", "", each.get("type", ""))} for each in metadata["properties"]}


def compare(before: dict[str, Json], after: dict[str, Json]) -> Iterator[str]:
    for name, was in before.items():
        if name not in after:
            yield f"the property {name} is gone"
            continue
        for key, title in ("type", "type"), ("defaultValue", "default"):
            if was.get(key) != after[name].get(key):
                yield f"the {title} of {name} was {was.get(key)}, and is {after[name].get(key)}"


def breaks(_: Place, release: Release) -> Iterator[str]:
    # A page can show a property as YAML, or without its prefix.
    before = {name: each for name, each in properties(release.checkout).items() if release.docs.has(name.rpartition(".")[2])}
    require(before, "the starter of the release has no properties")
    yield from compare(before, properties(ROOT))
    print(f"      compared {len(before)} properties")
