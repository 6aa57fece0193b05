"""usage: features_driver.py CHECKOUT [CHECKOUT_OF_RELEASE]. lab/bench/features starts it.

Each interface has a program that reads lines `FEATURE COUNT NAME`, does that work on names that begin with NAME, and prints `done`.
The CPU time is that of this program and of the store. The unit of all ratios is one read of a record, through the same interface."""

import contextlib
import math
import os
import statistics
import subprocess
import sys
import uuid
from collections import defaultdict
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).resolve().parents[1]))
from features_stores import REGION, STORES, Store, cpu_seconds
from support import ROOT, environment, temporary_folder

SIZE, ROUNDS, WARMUP = (int(os.environ.get(name, default)) for name, default in (("SIZE", 30), ("ROUNDS", 3), ("WARMUP", 1)))
SUPPORT = {"java": list(STORES), "python": ["server", "postgresql"], "node": ["server"], "http": ["server"], "command": list(STORES)}
ABSENT = {("node", "check"), ("http", "check"), ("http", "pool"), ("http", "job"), ("command", "held")}
CONTENDERS = 4


class Feature(NamedTuple):
    """The least that one item needs, in reads."""

    round_trips: float
    work: float
    items: int = 1
    """The number of items for each unit of SIZE."""


# The check comes first, because it reads the records of all jobs. One call could bring 1,000 records, and 20 of them take about as
# much work as a call. A job has four records.
FEATURES = {
    "check": Feature(4 / 1000, 4 / 20),
    "listing": Feature(1 / 1000, 1 / 20, 10),
    **dict.fromkeys(["lock", "contended", "limit", "pool", "record", "job"], Feature(2, 2)),
    "held": Feature(2, 2, 3),
    "watch": Feature(1, 2),
}


class Cost(NamedTuple):
    round_trips: float
    cpu: float


Round = list[tuple[Cost, Cost]]
"""For each build, the cost of a feature, and that of one read."""


class Row(NamedTuple):
    feature: str
    interface: str
    store: str


def chosen(variable: str, known: list[str]) -> list[str]:
    words = os.environ.get(variable, " ".join(known)).split()
    if unknown := set(words) - set(known):
        sys.exit(f"{variable} has {', '.join(unknown)}. Expected some of: {' '.join(known)}")
    return [each for each in known if each in words]


def distribution(checkout: Path) -> Path:
    return checkout / "claviger-cli/target/claviger-dist"


class Program:
    def __init__(self, interface: str, checkout: Path, store: Store) -> None:
        dist, web = distribution(checkout), store.http_url or store.url
        class_path = ":".join([*map(str, dist.glob("lib/claviger-*.jar")), os.environ["CLASSPATH"]])
        # Without the second compiler, the time of compiling is over after the warm-up.
        java = [os.environ["JAVA"], "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dslf4j.internal.verbosity=ERROR", "-cp", class_path]
        commands: dict[str, list[str | Path]] = {
            "java": [*java, "io.claviger.lab.bench.client.FeatureLoad", store.url],
            "python": [sys.executable, "-B", ROOT / "lab/bench/features_python.py", web],
            "node": ["node", ROOT / "lab/bench/features-node.mjs", checkout / "clients/node/dist/index.js", web],
            "http": [sys.executable, "-B", ROOT / "lab/bench/features_http.py", web],
            "command": [sys.executable, "-B", ROOT / "lab/bench/features_commands.py", dist / "bin/claviger", store.url],
        }
        variables = environment(**REGION, PYTHONPATH=str(checkout / "clients/python/src"))
        self._process = subprocess.Popen(commands[interface], stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=variables, text=True)
        self._store = store

    def run(self, feature: str, count: int, name: str = "") -> Cost:
        assert self._process.stdin and self._process.stdout
        before = self._total()
        print(feature, count, name or uuid.uuid4().hex[:8], file=self._process.stdin, flush=True)
        if self._process.stdout.readline() != "done\n":
            sys.exit(f"{feature} has failed on {self._store.url}, see above")
        return Cost(*(now - then for now, then in zip(self._total(), before)))

    def _total(self) -> Cost:
        return Cost(sum(each.round_trips for each in self._store.relays), cpu_seconds(self._process.pid) + cpu_seconds(self._store.pid))

    def close(self) -> None:
        self._process.communicate()


def least(row: Row, count: int) -> Cost:
    """A command makes one operation, which should cost no more than a command that reads."""
    if row.interface == "command":
        return Cost(CONTENDERS, CONTENDERS) if row.feature == "contended" else Cost(2, 2) if row.feature in ("record", "watch") else Cost(1, 1)
    return Cost(math.ceil(FEATURES[row.feature].round_trips * count), FEATURES[row.feature].work * count)


def measure(row: Row, count: int, programs: list[Program]) -> Iterator[Round]:
    name, reads = f"listed-{count}" if row.feature == "listing" else "", 1 if row.interface == "command" else 10 * SIZE
    for number in range(WARMUP * (row.interface != "command") + ROUNDS, 0, -1):
        costs = [(each.run(row.feature, count, name), Cost(*(part / reads for part in each.run("read", reads)))) for each in programs]
        if number <= ROUNDS:
            yield costs


def measure_store(kind: str, checkouts: list[Path], results: dict[Row, list[list[Round]]]) -> None:
    interfaces = [each for each in chosen("INTERFACES", list(SUPPORT)) if kind in SUPPORT[each]]
    with temporary_folder() as folder, contextlib.ExitStack() as stack:
        stores = [
            stack.enter_context(STORES[kind](distribution(each) / "bin/claviger", folder / str(number)))
            for number, each in enumerate(checkouts)
        ]

        def start(interface: str) -> list[Program]:
            # The build of a release has no class archives, so lab/bench/start compares the commands.
            builds = list(zip(checkouts, stores))[: 1 if interface == "command" else None]
            return [stack.enter_context(contextlib.closing(Program(interface, *build))) for build in builds]

        programs = {each: start(each) for each in dict.fromkeys(["java", *interfaces])}
        for interface in programs.keys() - {"command"}:
            for program in programs[interface]:
                for feature in "read", "lock", "record":
                    program.run(feature, WARMUP * (3000 if kind == "server" else 300))
        for feature in chosen("FEATURES", list(FEATURES)):
            for count in SIZE * FEATURES[feature].items, 10 * SIZE * FEATURES[feature].items:
                for program in programs["java"] if feature in ("check", "listing") else []:
                    program.run(f"prepare-{feature}", count, f"listed-{count}")
                for row in (Row(feature, each, kind) for each in interfaces if (each, feature) not in ABSENT):
                    if row.interface != "command" or feature in ("check", "listing") or not results[row]:
                        results[row].append(list(measure(row, count, programs[row.interface])))
            print(f"{kind}: {feature}", file=sys.stderr)


def ratios(row: Row, count: int, rounds: list[Round]) -> Cost:
    needed = least(row, count)
    return Cost(*(statistics.median(own[0][part] / (needed[part] * own[1][part]) for own, *_ in rounds) for part in (0, 1)))


def report(results: dict[Row, list[list[Round]]]) -> None:
    lines = []
    for row, sizes in results.items():
        counts = [factor * SIZE * FEATURES[row.feature].items for factor in (1, 10)]
        small, large = ratios(row, counts[0], sizes[0]), ratios(row, counts[len(sizes) - 1], sizes[-1])
        small_ms, large_ms = (1000 * statistics.median(own[0].cpu for own, *_ in each) for each in (sizes[0], sizes[-1]))
        cells = [small.round_trips, large.round_trips, small.cpu, large.cpu, large_ms / small_ms, large_ms]
        if len(sizes[-1][0]) > 1:
            cells += [statistics.median(own[0][part] / old[0][part] for own, old in sizes[-1]) for part in (0, 1)]
        lines.append((max(large), "".join(f"{each:12}" for each in row) + "".join(f"{each:9.2f}" for each in cells)))
    print(f"\n{'':36}{'round trips':>18}{'CPU time':>18}{'large /':>9}{'large':>9}{'large / release':>18}")
    print(f"{'':36}" + "".join(f"{each:>9}" for each in ("small", "large", "small", "large", "small", "CPU ms", "trips", "CPU")))
    print("\n".join(line for _, line in sorted(lines, reverse=True)))


def main(checkouts: list[Path]) -> None:
    results: dict[Row, list[list[Round]]] = defaultdict(list)
    for kind in chosen("STORES", list(STORES)):
        measure_store(kind, checkouts, results)
    report(results)


if __name__ == "__main__":
    main([Path(each) for each in sys.argv[1:]])
