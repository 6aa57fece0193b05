"""usage: python_signatures.py OLD NEW WORDS

Prints a line for each break between the packages `claviger` in two directories, and then the number of compared members.
The file WORDS has the words in the code of the old docs. It compares the members with these names, if the docs name their
class or reach it through another such member.

griffe compares the source. It takes a default for its text, and ignores `async` and a replaced base class. So these three
come from the imported package."""
import contextlib
import dataclasses
import importlib
import inspect
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import griffe  # type: ignore[import-not-found]

PACKAGE = "claviger"
# These give texts and errors, on which no program can rely.
OPTIONAL = {"__init__", "__repr__", "__getattr__", "__reduce__", "__slots__"}
# Tests get these from pytest, so they are not in __all__.
FIXTURES = {"claviger_server", "claviger_client"}


def members(source: Any, running: Any, path: str) -> Iterator[tuple[str, Any, Any]]:
    """Yields the path of each public member, its form in griffe, and its object, if it has one."""
    for name, member in source.all_members.items():
        if member.is_public or name in FIXTURES:
            if member.is_module:
                with contextlib.suppress(ImportError):  # It may need another library.
                    importlib.import_module(f"{path}.{name}")
            found = getattr(running, name, None)
            yield f"{path}.{name}", member, found
            if member.is_module or member.is_class:
                yield from members(member, found, f"{path}.{name}")


def annotated(member: Any) -> set[str]:
    if member.is_function:
        annotations = [member.returns, *(parameter.annotation for parameter in member.parameters)]
    else:
        annotations = member.bases if member.is_class else [member.annotation, member.value] if member.is_attribute else []
    return set(re.findall(r"\w+", " ".join(map(str, annotations))))


def text_of(default: object) -> str:
    return str(int(default)) if isinstance(default, float) and default.is_integer() else re.sub(r" at 0x\w+", "", repr(default))


class Package:
    def __init__(self, directory: str) -> None:
        self.source = griffe.load(PACKAGE, search_paths=[directory], try_relative_path=False, allow_inspection=False,
                                  resolve_aliases=True)
        for name in [name for name in sys.modules if name.partition(".")[0] == PACKAGE]:
            del sys.modules[name]
        sys.path.insert(0, directory)
        self.paths: set[str] = set()
        self.types: dict[str, set[str]] = {}  # the words in the annotations of each member
        self.exports: set[str] = set()
        self.traits: set[tuple[str, str]] = set()
        self.values: set[str] = set()  # Programs create exceptions and data classes. They get all other objects from calls.
        for path, member, running in members(self.source, importlib.import_module(PACKAGE), PACKAGE):
            self.paths.add(path)
            self.types[path] = annotated(member)
            if member.parent.is_module and member.name in [*FIXTURES, *(member.parent.exports or [])]:
                self.exports.add(path)
            if member.is_class and inspect.isclass(running):
                self._add_class(path, running)
            elif member.is_function and callable(running):
                self._add_function(path, member, running)

    def _add_class(self, path: str, running: type) -> None:
        self.traits |= {(path, f"a {base.__name__}") for base in running.__mro__[1:] if not base.__name__.startswith("_")}
        if issubclass(running, BaseException) or dataclasses.is_dataclass(running):
            self.values.add(running.__name__)

    def _add_function(self, path: str, member: Any, running: Any) -> None:
        for name, parameter in inspect.signature(running).parameters.items():
            if parameter.default is not parameter.empty and name in member.parameters:
                member.parameters[name].default = text_of(parameter.default)
        if not member.is_special:
            awaited = inspect.iscoroutinefunction(running) or str(member.returns).startswith("Coroutine[")
            self.traits.add((path, "a coroutine function" if awaited else "a plain function"))


def shown_paths(package: Package, words: set[str]) -> set[str]:
    shown, reached = {PACKAGE}, set[str]()

    def is_shown(path: str) -> bool:
        owner, _, name = path.rpartition(".")
        return owner in shown and (name in words or name.startswith("__") or (path in package.exports and name in reached))

    while more := set(filter(is_shown, package.paths - shown)):
        shown |= more
        reached.update(*(package.types[path] for path in more))
    return shown


def matters(change: Any, old: Package, words: set[str]) -> bool:
    is_removed = change.kind is griffe.BreakageKind.PARAMETER_REMOVED
    if is_removed and change.old_value.kind is griffe.ParameterKind.keyword_only and change.old_value.name not in words:
        return False
    if change.obj.name == "__init__" and change.obj.parent.name in old.values:
        return True
    # Python calls the special methods itself, so the names of their parameters are free.
    return not change.obj.is_special or (change.kind is griffe.BreakageKind.OBJECT_REMOVED and change.obj.name not in OPTIONAL)


def describe(change: Any) -> str:
    path = re.sub(r"\._[a-z]\w*(?=\.)", "", change.obj.path)
    parameter = next((each for each in (change.old_value, change.new_value) if isinstance(each, griffe.Parameter)), None)
    text = f"{path}({parameter.name})" if parameter else path
    text += f": {change.kind.value.lower()}"
    if change.kind is griffe.BreakageKind.PARAMETER_CHANGED_DEFAULT:
        text += f" from {change.old_value.default} to {change.new_value.default}"
    return text


def main(old: Package, new: Package, words: set[str]) -> None:
    found = {describe(change) for change in griffe.find_breaking_changes(old.source, new.source) if matters(change, old, words)}
    found |= {f"{path}: is no longer {trait}" for path, trait in old.traits - new.traits if path in new.paths}
    # For griffe, a name that has only left __all__ is no break.
    named = {text.partition(":")[0] for text in found}
    found |= {f"{path}: is no longer exported" for path in old.exports - new.exports if path not in named}
    shown = shown_paths(old, words)
    hidden = old.paths - shown
    print(*sorted(text for text in found if re.split(r"[(:]", text)[0] not in hidden), len(shown) - 1, sep="\n")


if __name__ == "__main__":
    main(Package(sys.argv[1]), Package(sys.argv[2]), set(Path(sys.argv[3]).read_text("utf-8").split()))
