"""Turns answers into facts that a program can rely on, one line of text each."""
import json
import re
from collections.abc import Iterator

from place import Json
from user_docs import UserDocs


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


def is_shown(fact: str, docs: UserDocs) -> bool:
    """Returns whether the docs contain the route of a fact, and its field, header or metric."""
    route = re.match(r"[A-Z]+ (/[^\s,:?]*)", fact)
    name = re.search(r"(?:^metric |: header |: (?:field|\w+ in) \S*\.)([\w-]+)(?:\[])*$", fact)
    return all(docs.has(each[1]) for each in (route, name) if each)


def lost(title: str, before: set[str], after: set[str]) -> Iterator[str]:
    for fact in sorted(before - after):
        # Facts of these kinds have one value.
        head = re.match(r".*?: (status|code|result) ", fact)
        now = [each[head.end():] for each in after if head and each.startswith(head[0])]
        yield f"{title}: {fact} " + (f"is now {now[0]}" if now else "is gone")
