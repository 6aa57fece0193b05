"""The traces of a run, and the findings that several of them share.

A recording has a line `== NAME` for each trace, followed by its lines:

    main1 borrow, north2 sql ...   a call on a connection, which has the name of its pool and a number
    call, result ...               the start and the end of a call. After ' # ' follows the message of an exception
    enter, holding 1; leave        the start and the end of the method, with the number of connections in use
    render, holding 1              a web request goes on after the call
    reads north                    the schema in which the caller's query has run
    caller ...                     the caller's own exception
    log, stdout, stderr ...        output
    leak main1                     a connection that was not returned
    rows north:work1 ...           the committed rows
"""
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import NamedTuple

CONNECTION = re.compile(r"(main|north)\d+ ")


class Name(NamedTuple):
    backend: str
    stack: str
    kind: str
    caller: str
    outcome: str

    def has(self, *words: str) -> bool:
        return not set(words).isdisjoint(self.stack.split("+"))


Lines = list[str]
Recording = dict[Name, Lines]


def parse(text: str) -> Recording:
    traces: Recording = {}
    lines: Lines = []
    for line in text.splitlines():
        if line.startswith("== "):
            lines = traces[Name(*line.split()[1:])] = []
        else:
            lines.append(line.rstrip())
    return traces


def starting(lines: Lines, *prefixes: str) -> Lines:
    return [line for line in lines if line.startswith(prefixes)]


def rows(lines: Lines) -> list[str]:
    return [row for line in starting(lines, "rows ") for row in line.split()[1:]]


def without_message(line: str) -> str:
    return line.partition(" # ")[0]


def holding(lines: Lines, moment: str) -> int:
    """Returns how many connections are in use at the first `enter` or `render`, or -1 if there is none."""
    return next((int(line.split()[-1]) for line in starting(lines, f"{moment}, holding ")), -1)


class Finding(NamedTuple):
    """The statements that hold for exactly these traces."""
    statements: Lines
    names: list[Name]

    def describe(self) -> Iterator[str]:
        yield f"{len(self.names)} traces, such as: {' '.join(self.names[0])}"
        yield from (f"    {line[:240]}" for statement in self.statements for line in statement.split("\n"))
        values = [sorted(set(part)) for part in zip(*self.names)]
        yield "  in " + " | ".join(" ".join(each) if len(each) < 13 else f"{len(each)} stacks" for each in values)


def grouped(found: Iterable[tuple[Name, str]]) -> list[Finding]:
    names: dict[str, set[Name]] = defaultdict(set)
    for name, statement in found:
        names[statement].add(name)
    statements: dict[frozenset[Name], Lines] = defaultdict(list)
    for statement in sorted(names):
        statements[frozenset(names[statement])].append(statement)
    return [Finding(each, sorted(shared)) for shared, each in statements.items()]
