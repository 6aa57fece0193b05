"""Runs programs, and waits for their effects."""

from __future__ import annotations

import os
import subprocess
import time
from collections.abc import Callable, Mapping
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# Only a step that hangs needs this long.
PATIENCE_SECONDS = 180
# The status of the scripts in `lab` if a program that they need is not installed.
MISSING_STATUS = 3


class Failure(Exception):
    """A check has failed, or cannot go on."""


class Missing(Failure):
    """A program that a check needs is not installed."""


def run(
    *command: object,
    variables: Mapping[str, str] | None = None,
    stdin: str = "",
    timeout: float = PATIENCE_SECONDS,
) -> str:
    """Runs a program that must succeed, in the root of the checkout, and returns its output."""
    words = [str(word) for word in command]
    # The user's settings for a database of their own must not reach one of the laboratory.
    environment = {**{name: value for name, value in os.environ.items() if not name.startswith("PG")}, **(variables or {})}
    try:
        ran = subprocess.run(words, cwd=ROOT, env=environment, input=stdin, capture_output=True, text=True, timeout=timeout)
    except subprocess.TimeoutExpired as late:
        raise Failure(f"'{' '.join(words)}' has not ended within {timeout} s") from late
    if ran.returncode == MISSING_STATUS and words[0].startswith("lab/"):
        raise Missing(ran.stderr.strip())
    if ran.returncode != 0:
        raise Failure(f"'{' '.join(words)}' has ended with status {ran.returncode}: {ran.stderr}{ran.stdout}")
    return ran.stdout.strip()


def wait_until(holds: Callable[[], object], promise: str, seen: Callable[[], object] = str) -> None:
    """Fails with the promise, and with what was seen instead, unless a condition becomes true."""
    end = time.monotonic() + PATIENCE_SECONDS
    while not holds():
        if time.monotonic() > end:
            raise Failure(f"not true after {PATIENCE_SECONDS} s: {promise}\n{seen()}")
        time.sleep(0.2)


def free_port() -> int:
    return int(run("lab/free-port"))
