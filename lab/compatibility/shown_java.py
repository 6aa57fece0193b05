"""Tells which Java types and members a program that follows the user docs can use.

A type is shown if the docs name it, or if a shown member leads to it: `client.keyValues().put(…)` never names
`KeyValueStore`. A member is shown if its type is, if the docs use its name as that of a member, and if a program can
supply its arguments. So a `close` in the docs says nothing about the `close` of a class that they never reach."""
import re
from collections.abc import Iterable
from typing import NamedTuple

from user_docs import UserDocs

CONSTRUCTOR = "new"
QUALIFIED = re.compile(r"\w+(?:\.[\w$]+)+")
# The groups are the class before a member, if there is one, and the member. A line can be a whole code span.
MENTIONS = (r"(?:\b([A-Z]\w*[a-z]\w*))?(?:\.|::|#)(?=(\w+))", r"(?<![\w.:#])()(\w+)(?:\(| = )", r"^()(\w+)$", r"(?<![\w.])()([A-Z][A-Z_0-9]+)\b")


class Member(NamedTuple):
    name: str
    parameters: list[str]  # without their type arguments
    other_types: list[str]
    is_abstract: bool


class Type(NamedTuple):
    is_interface: bool
    supertypes: list[str]
    members: list[Member]

    @property
    def is_annotation(self) -> bool:
        return "java.lang.annotation.Annotation" in self.supertypes

    @property
    def is_functional(self) -> bool:
        return self.is_interface and not self.is_annotation and sum(member.is_abstract for member in self.members) == 1


def simple(name: str) -> str:
    return re.split(r"[.$]", name)[-1]


def erased(text: str) -> str:
    return erased(re.sub(r"<[^<>]*>", "", text)) if "<" in text else text


def parse_member(owner: str, declaration: str) -> Member:
    head, _, rest = erased(declaration).partition("(")
    name, parameters = head.split()[-1], QUALIFIED.findall(rest.partition(")")[0])
    others = QUALIFIED.findall(declaration)
    for parameter in parameters:
        others.remove(parameter)
    return Member(CONSTRUCTOR if name == owner else name, parameters, others, "abstract" in head.split())


def parse(javap: str) -> dict[str, Type]:
    found = re.findall(r"^(?:\w+ )*(class|interface) ([\w.$]+)(.*) \{\n((?:.*\n)*?)\}$", javap, re.M)
    return {name: Type(kind == "interface", QUALIFIED.findall(rest), [parse_member(name, each) for each in re.findall(r"^  (\S.*);$", body, re.M)])
            for kind, name, rest, body in found}


class ShownJava:
    def __init__(self, docs: UserDocs, javap: str) -> None:
        """`javap` has the output of that program for the classes of the API."""
        self._api, self._code = parse(javap), docs.code("java")
        self._mentions = {each for pattern in MENTIONS for each in re.findall(pattern, self._code, re.M)}
        self._mentions |= {(name, CONSTRUCTOR) for name in re.findall(r"\bnew (?:\w+\.)*(\w+)", self._code)}
        words = docs.words("java")
        if "Async" in words:  # The reference says that blocking methods have such a form.
            self._mentions |= {(qualifier, f"{name}Async") for qualifier, name in self._mentions}
        named = {name for name in self._api if simple(name) in words and not simple(name).isdigit()}
        self.types = {name for name in named if "$" not in name}
        self._supplied, self._obtained = set[str](), set[str]()
        while reached := (self._follow_members() | {name for name in named if name.rpartition("$")[0] in self.types}) - self.types:
            self.types |= reached

    def _follow_members(self) -> set[str]:
        """Notes the types that programs pass to shown members and those that they get, and returns both."""
        for name in self.types:
            self._obtained.update(self._api[name].supertypes)
            for member in self._api[name].members:
                if self.has_member(name, member.name, member.parameters):
                    self._obtained.update(member.other_types)
                    (self._obtained if self._is_callback(name, member.name) else self._supplied).update(member.parameters)
        return (self._supplied | self._obtained) & self._api.keys()

    def _is_callback(self, owner: str, name: str) -> bool:
        """A lambda implements this method without its name."""
        return (owner in self._supplied and self._api[owner].is_functional
                and any(member.is_abstract and member.name == name for member in self._api[owner].members))

    def has_member(self, owner: str, name: str, parameters: Iterable[str]) -> bool:
        if owner not in self.types:
            return False
        if self._is_callback(owner, name) or (self._api[owner].is_annotation and name == "value"):
            return True
        heirs = [simple(each) for each in self.types if each == owner or owner in self._api[each].supertypes]
        is_named = any((qualifier, name) in self._mentions for qualifier in ([simple(owner)] if name == CONSTRUCTOR else ["", *heirs]))
        return is_named and all(each not in self._api or each in self.types or self._api[each].is_functional for each in parameters)

    def is_implemented(self, name: str) -> bool:
        """Returns whether programs implement or extend a type, so that a new abstract method breaks them."""
        if name not in self.types:
            return False
        is_only_supplied = self._api[name].is_interface and name in self._supplied and (name not in self._obtained or self._api[name].is_functional)
        written = rf"\b(?:implements|extends) [\w., <>]*\b{simple(name)}\b|\bnew (?:\w+\.)*{simple(name)}(?:<.*>)?\(\) \{{"
        return self._api[name].is_annotation or is_only_supplied or bool(re.search(written, self._code))

    def is_internal(self, name: str) -> bool:
        return name.startswith("io.claviger.") and name not in self.types
