"""Turns answers into facts that a program can rely on, one line of text each."""
import json
from collections.abc import Iterator

from place import Json


def fields(value: Json, path: str = "") -> set[str]:
    """Returns the paths in a JSON document, with the types of their values."""
    if isinstance(value, dict):
        return {each for key, inner in value.items() for each in fields(inner, f"{path}.{key}")}
    if isinstance(value, list):
        return {f"field {path}"} | {each for inner in value for each in fields(inner, path + "[]")}
    kind = {str: "text", bool: "flag", type(None): None}.get(type(value), "number")
    return {f"field {path}"} | ({f"{kind} in {path}"} if kind else set())


def facts(title: str, status: int, text: str) -> set[str]:
    try:
        shape = fields(json.loads(text))
    except ValueError:
        shape = set()
    return {f"{title}: {fact}" for fact in {f"status {status}"} | shape}


def described(document: Json, value: Json, path: str, seen: tuple[str, ...] = ()) -> set[str]:
    """Returns the parameters, fields, constants and statuses of a part of an OpenAPI document."""
    if isinstance(value, list):
        return {each for inner in value for each in described(document, inner, path, seen)}
    if not isinstance(value, dict):
        return set()
    if "$ref" in value:
        target = document
        for part in value["$ref"].split("/")[1:]:
            target = target[part]
        return set() if value["$ref"] in seen else described(document, target, path, (*seen, value["$ref"]))
    path += f" parameter {value['name']}" if "in" in value and "name" in value else ""
    found = {path} | {f"{path} = {constant}" for constant in value.get("enum", ())}
    for key, inner in value.items():
        if key in ("properties", "responses"):
            found |= {each for name, part in inner.items() if not name.startswith(("4", "5"))
                      for each in described(document, part, f"{path} {name}", seen)}
        elif not key.startswith("example"):
            found |= described(document, inner, path + " request" * (key == "requestBody"), seen)
    return found


def lost(title: str, before: set[str], after: set[str]) -> Iterator[str]:
    for fact in sorted(before - after):
        head = fact.partition(": status ")[0] + ": status "
        now = [each[len(head):] for each in after if each.startswith(head)]
        yield f"{title}: {fact} " + (f"is now {now[0]}" if now else "is gone")
