"""The settings of lab/bench/peers, which its first lines explain."""

from __future__ import annotations

import os
import re
import subprocess
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from support import ROOT

PEERS = ("redis", "postgres", "etcd", "zookeeper")
# The settings with three nodes, and the milliseconds that each round trip between them gains.
CLUSTERS = {"cluster": 0, "zones": 1, "regions": 20}


class Load(NamedTuple):
    """Times are in milliseconds."""

    peers: list[str]
    threads: list[int]
    names: str = "own"
    work: int = 0
    pause: int = 0  # the longest random pause before an acquire. Such rows report times, not rates
    distance: int = 0  # added to each round trip of the client
    sync: int = 0  # added to each sync

    def turn(self) -> str:
        """The settings of CycleLoad."""
        return f"names={self.names} work={self.work} pause={self.pause} distance={self.distance}"


# Redis has no queue, so it is no rival on one name. etcd syncs without the C library, so its disk cannot be slowed.
LOADS = {
    ("memory", "own"): Load(["redis"], [1, 4, 16, 64]),
    ("memory", "one"): Load(["postgres"], [4, 16, 64], names="one"),
    ("durable", "own"): Load(["redis"], [1, 4, 16, 64]),
    ("durable", "one"): Load(["etcd"], [16], names="one"),
    ("durable", "working"): Load(["redis"], [4], work=1),
    ("durable", "distant"): Load(["redis"], [4, 16, 64], distance=1),
    ("cluster", "own"): Load(["etcd", "zookeeper"], [1, 4, 16, 64]),
    ("cluster", "one"): Load(["etcd", "zookeeper"], [16], names="one"),
    ("cloud", "own"): Load(["redis"], [16], sync=2),
    ("cloud", "zone"): Load(["redis"], [1, 16], pause=10, distance=1, sync=2),
    ("cloud", "region"): Load(["redis"], [1, 4, 16, 64], pause=40, distance=20, sync=2),
    ("zones", "fast"): Load(["etcd"], [1, 16], pause=40, distance=1),
    ("zones", "slow"): Load([], [1, 16], pause=40, distance=1, sync=2),
    ("regions", "fast"): Load(["etcd"], [1, 16], pause=80, distance=20),
    ("regions", "slow"): Load([], [1, 16], pause=80, distance=20, sync=2),
}
SETTINGS = tuple(dict.fromkeys(setting for setting, _ in LOADS))
MAX_THREADS = 1000
# PostgreSQL accepts 100 connections, and those of the last turn may not have ended yet.
MAX_POSTGRES_THREADS = 64


class WrongSetting(Exception):
    pass


class Row(NamedTuple):
    setting: str
    load: str
    threads: int

    def __str__(self) -> str:
        return f"{self.setting}:{self.load}:{self.threads}"

    @property
    def spec(self) -> Load:
        return LOADS[self.setting, self.load]

    def peers(self) -> list[str]:
        return self.spec.peers


def rows_of(word: str) -> list[Row]:
    match = re.fullmatch(rf"({'|'.join(SETTINGS)})(?::([a-z]+)(?::([0-9]{{1,9}}))?)?", word)
    if not match:
        raise WrongSetting(f"WHAT has '{word}'. Expected idle, or {'|'.join(SETTINGS)}[:LOAD[:THREADS]], such as memory:own:4")
    setting, load, threads = match.groups()
    loads = [known for owner, known in LOADS if owner == setting]
    if load and load not in loads:
        raise WrongSetting(f"WHAT has '{word}'. Expected one of these loads: {', '.join(loads)}")
    if threads and not 1 <= int(threads) <= MAX_THREADS:
        raise WrongSetting(f"WHAT has '{word}'. Expected 1 to {MAX_THREADS} threads")
    return [
        Row(setting, kind, count)
        for kind in ([load] if load else loads)
        for count in ([int(threads)] if threads else LOADS[setting, kind].threads)
    ]


class Settings:
    """An empty variable counts as absent."""

    def __init__(self, environment: Mapping[str, str]) -> None:
        self.given = {name: value for name, value in environment.items() if value.strip()}
        what = self.words("WHAT", " ".join(SETTINGS) + " idle")
        self.idle = "idle" in what
        self.rows = list(dict.fromkeys(row for word in what if word != "idle" for row in rows_of(word)))
        self.peers_are_required = "PEERS" in self.given
        self.peers = self.needed_peers()
        self.rounds = self.number("ROUNDS", 10, 1, 10_000)
        self.measure = self.number("MEASURE", 500, 50, 600_000)
        self.warmup = self.number("WARMUP", 10, 0, 3600)
        self.idle_seconds = self.number("IDLE", 5, 0, 3600)
        self.busy = self.number("BUSY", 0, 0, 256)
        self.dist = self.distribution("DIST")
        self.base = self.distribution("BASE")
        self.url_options = self.given.get("URL_OPTIONS", "").strip()
        self.client_flags = self.words("CLIENT_FLAGS", "-Xms512m -Xmx512m -XX:+UseSerialGC")
        self.client_opts = self.given.get("CLIENT_OPTS", "")
        self.server_opts = self.given.get("SERVER_OPTS", self.given.get("CLAVIGER_JAVA_OPTS", ""))
        self.data, self.file_system = self.data_folder()

    def words(self, name: str, default: str) -> list[str]:
        return self.given.get(name, default).split()

    def number(self, name: str, default: int, least: int, most: int) -> int:
        text = self.given.get(name, str(default))
        if not re.fullmatch("[0-9]{1,9}", text) or not least <= int(text) <= most:
            raise WrongSetting(f"{name} is '{text}'. Expected a whole number from {least} to {most}")
        return int(text)

    def needed_peers(self) -> list[str]:
        named = self.words("PEERS", " ".join(PEERS))
        if named != ["none"] and not set(named) <= set(PEERS):
            raise WrongSetting(f"PEERS is '{' '.join(named)}'. Expected none, or some of: {' '.join(PEERS)}")
        for row in self.rows:
            if "postgres" in named and "postgres" in row.peers() and row.threads > MAX_POSTGRES_THREADS:
                raise WrongSetting(f"WHAT has '{row}', but PostgreSQL takes {MAX_POSTGRES_THREADS} threads. Leave it out of PEERS")
        used = {peer for row in self.rows for peer in row.peers()} | ({"redis", "etcd"} if self.idle else set())
        return [peer for peer in PEERS if peer in named and peer in used]

    def distribution(self, name: str) -> Path | None:
        if name not in self.given:
            return None
        folder = Path(self.given[name]).resolve()
        if not os.access(folder / "bin/claviger", os.X_OK) or not list(folder.glob("lib/claviger-client-*.jar")):
            raise WrongSetting(f"{name} is '{self.given[name]}'. Expected a distribution, with bin/claviger and lib")
        return folder

    def data_folder(self) -> tuple[Path, str]:
        (ROOT / "lab/target").mkdir(exist_ok=True)
        folder = Path(self.given.get("DATA", ROOT / "lab/target")).resolve()
        if not folder.is_dir() or not os.access(folder, os.W_OK):
            raise WrongSetting(f"DATA is '{folder}'. Expected a folder that you may write to")
        file_system = subprocess.check_output(["df", "--output=fstype", folder], text=True).split()[-1]
        if file_system in ("tmpfs", "ramfs") and any(row.setting != "memory" for row in self.rows):
            raise WrongSetting(f"'{folder}' is on {file_system}, where a sync costs nothing. Set DATA to a folder on a disk")
        return folder, file_system
