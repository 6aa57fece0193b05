"""Compares two OpenAPI descriptions. A server may accept more than before, and answer with more fields and codes."""
import json
import math
from collections.abc import Iterator
from dataclasses import dataclass, field

from place import Json
from user_docs import UserDocs

METHODS = "get", "head", "put", "post", "patch", "delete"
LOWER = "minimum", "exclusiveMinimum", "minLength", "minItems"
UPPER = "maximum", "exclusiveMaximum", "maxLength", "maxItems"

Location = tuple[str, ...]  # the operation; "request" or "answer"; then the way to a parameter, header or field


@dataclass
class Part:
    """All that a description says about a location. The alternatives of a schema are merged."""

    required: bool = False
    types: set[str] = field(default_factory=set)
    constants: set[str] = field(default_factory=set)
    values: dict[str, Json] = field(default_factory=dict)  # the limits and the default


class Description:
    def __init__(self, document: Json) -> None:
        self.document = document
        self.parts: dict[Location, Part] = {}
        for route, methods in document["paths"].items():
            for method in methods.keys() & METHODS:
                self._add_operation(f"{method.upper()} {route}", methods[method], methods.get("parameters", []))

    def _resolved(self, value: Json) -> Json:
        if "$ref" not in value:
            return value
        target = self.document
        for name in value["$ref"].split("/")[1:]:
            target = target[name]
        return {**self._resolved(target), **{key: inner for key, inner in value.items() if key != "$ref"}}

    def _part(self, at: Location) -> Part:
        return self.parts.setdefault(at, Part())

    def _add_operation(self, name: str, operation: Json, common: Json) -> None:
        for at in (name,), (name, "request"), (name, "answer"):
            self._part(at)
        for parameter in map(self._resolved, [*common, *operation.get("parameters", [])]):
            self._add((name, "request", f"{parameter['in']} parameter {parameter['name']}"), parameter)
        if "requestBody" in operation:
            self._add((name, "request", "body"), operation["requestBody"])
        for status, response in operation["responses"].items():
            self._add((name, "answer", status), response)

    def _add(self, at: Location, value: Json) -> None:
        """Adds a parameter, a body, a response or a header."""
        value = self._resolved(value)
        self._part(at).required = value.get("required", False)
        self._add_schema(at, value.get("schema", {}))
        for media_type, content in value.get("content", {}).items():
            self._add_schema((*at, media_type), content.get("schema", {}))
        for name, header in value.get("headers", {}).items():
            self._add((*at, f"header {name}"), header)

    def _add_schema(self, at: Location, schema: Json, within: tuple[str, ...] = ()) -> None:
        part = self._part(at)
        if not isinstance(schema, dict) or schema.get("$ref") in within:
            return
        within += (schema["$ref"],) if "$ref" in schema else ()
        schema = self._resolved(schema)
        types = schema.get("type", [])
        part.types |= {types} if isinstance(types, str) else set(types)
        part.types |= {"integer"} if "number" in part.types else set()
        part.constants |= set(map(json.dumps, [schema["const"]] if "const" in schema else schema.get("enum", [])))
        part.values.update({key: schema[key] for key in (*LOWER, *UPPER, "default") if key in schema})
        for inner in [*schema.get("allOf", []), *schema.get("anyOf", []), *schema.get("oneOf", [])]:
            self._add_schema(at, inner, within)
        for name, inner in schema.get("properties", {}).items():
            self._add_schema((*at, f"field {name}"), inner, within)
        for name in schema.get("required", []):
            self._part((*at, f"field {name}")).required = True
        for key in schema.keys() & {"items", "additionalProperties"}:
            if isinstance(schema[key], dict):
                self._add_schema((*at, "elements"), schema[key], within)


def request_breaks(old: Part, new: Part) -> Iterator[str]:
    if new.required and not old.required:
        yield "is now required"
    for was, now in (old.types, new.types), (old.constants, new.constants):
        if now and (was - now or not was):
            yield f"now accepts only {', '.join(sorted(now))}"
    for key in sorted({*old.values, *new.values}):
        before, after = old.values.get(key), new.values.get(key)
        if (key in LOWER and new.values.get(key, -math.inf) > old.values.get(key, -math.inf)
                or key in UPPER and new.values.get(key, math.inf) < old.values.get(key, math.inf)
                or key == "default" and before is not None and before != after):
            yield f"had the {key} {before}, and has {after}"


def answer_breaks(old: Part, new: Part) -> Iterator[str]:
    if old.required and not new.required:
        yield "can now be missing"
    if old.types and (new.types - old.types or not new.types):
        yield f"can now be {', '.join(sorted(new.types - old.types)) or 'anything'}"
    for constant in sorted(old.constants - new.constants):
        yield f"no longer has the value {constant}"


def is_shown(at: Location, docs: UserDocs) -> bool:
    """Returns whether the docs contain the route, and each parameter, header and field on the way to a location."""
    names = [step.split()[-1] for step in at[1:] if " " in step]
    return all(map(docs.has, [at[0].split()[1].partition("/{")[0], *names]))


def compare(old_document: Json, new_document: Json, docs: UserDocs) -> Iterator[str]:
    old, new = Description(old_document).parts, Description(new_document).parts
    for at in sorted(old.keys() | new.keys()):
        if len(at) > 1 and (at[:-1] not in old or at[:-1] not in new):
            continue
        is_demanded = at[1:2] == ("request",) and at in new and new[at].required  # That breaks the programs that do not know it.
        if not is_shown(at[:-1] if is_demanded else at, docs):
            continue
        if at not in new:
            changes = ["is gone"]
        elif at not in old:
            changes = ["is new and required"] if new[at].required and at[1] == "request" else []
        else:
            changes = list((request_breaks if at[1:2] == ("request",) else answer_breaks)(old[at], new[at]))
        yield from (f"{' '.join(at)} {change}" for change in changes)
