"""An application under trial, as its folder describes it. README.md explains the fields."""

from __future__ import annotations

import hashlib
import json
import os
import subprocess
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
HOSTS = ROOT / "lab/trial/hosts"


@dataclass(frozen=True)
class Request:
    name: str
    line: str
    every_seconds: float
    delay_seconds: float = 0
    statuses: Sequence[int] = (200,)
    locks: bool = True
    login: str = ""

    @property
    def must_be_refused(self) -> bool:
        return min(self.statuses) >= 400


@dataclass(frozen=True)
class Host:
    name: str
    stores: list[str]
    grace_seconds: float
    own_stop_seconds: float
    job: str
    period_seconds: int
    job_seconds: float
    loss_pattern: str
    outage_pattern: str
    http: bool = False
    schemas: Sequence[str] = ()
    ready_path: str = ""
    term_all: bool = False
    tick_seconds: float = 0
    check_seconds: float = 0
    warning_pattern: str = ""
    foreign_pattern: str = "(?!)"
    login: str = ""
    requests: dict[str, Request] = field(default_factory=dict)

    @staticmethod
    def names() -> list[str]:
        return sorted(file.parent.name for file in HOSTS.glob("*/host.json"))

    @staticmethod
    def load(name: str) -> Host:
        fields = json.loads((HOSTS / name / "host.json").read_text())
        fields["requests"] = {request["name"]: Request(**request) for request in fields.get("requests", [])}
        return Host(name, **fields)

    @property
    def start_program(self) -> Path:
        return HOSTS / self.name / "start"

    def build(self, checkout: Path) -> Path:
        """Builds the application with the libraries of a checkout, and returns the folder of the result."""
        folder = ROOT / "lab/target/hosts" / self.name / hashlib.sha256(bytes(checkout)).hexdigest()[:8]
        folder.mkdir(parents=True, exist_ok=True)
        subprocess.run([HOSTS / self.name / "build"], env={**os.environ, "BUILD": str(folder), "CHECKOUT": str(checkout)}, check=True)
        return folder

    def scheduled_before(self, time: float) -> float:
        """Returns the last scheduled time of the long job that is not after a time."""
        return time // self.period_seconds * self.period_seconds
