"""The tables of lab/bench/peers."""

from __future__ import annotations

import math
from collections.abc import Sequence
from statistics import mean, median
from typing import Any

from peers_settings import CLUSTERS, Row

Turn = dict[str, Any]
Results = dict[Row, dict[str, list[Turn]]]
COLD_SHARE = 0.1
COLUMNS = {
    "acquire p50 us": "acquire_p50_us",
    "p99 us": "acquire_p99_us",
    "client CPU us": "client_cpu_us_per_cycle",
    "server CPU us": "server_cpu_us_per_cycle",
    "compiler": "compiler_share",
    "switches": "switches_per_cycle",
    "client MB": "client_mb",
    "server MB": "server_mb",
    "other CPU": "foreign_cpu",
}


def number(value: float) -> str:
    return f"{value:,.0f}" if value >= 100 else f"{value:.1f}" if value >= 10 else f"{value:.2f}"


def middle(turns: list[Turn], key: str) -> str:
    values = [turn[key] for turn in turns if turn.get(key) is not None]
    return number(median(values)) if values else "-"


def spread(values: Sequence[float]) -> str:
    return f"{number(median(values))} [{number(min(values))}..{number(max(values))}]" if values else "-"


def is_cold(turns: list[Turn]) -> bool:
    """Returns whether Java's compiler has taken a tenth of the servers' CPU time, on average."""
    return bool(turns) and mean(turn.get("compiler_share", 0) for turn in turns) >= COLD_SHARE


def title(row: Row, services: dict[str, list[Turn]]) -> str:
    return f"{row} *" if any(map(is_cold, services.values())) else str(row)


def rate_of(row: Row) -> str:
    """On one name, a thread that takes the lock again before a rival has asked for it is no achievement."""
    return "handoffs_per_s" if row.load == "one" and row.threads > 1 else "cycles_per_s"


def ratios(ours: list[Turn], theirs: list[Turn], key: str) -> list[float]:
    """The ratio of each round in which either side got anything done."""
    return [a[key] / b[key] if b[key] else math.inf for a, b in zip(ours, theirs) if a[key] or b[key]]


def table(lines: list[list[str]]) -> str:
    widths = [max(map(len, column)) for column in zip(*lines)]
    return "\n".join("  ".join(cell.ljust(width) for cell, width in zip(line, widths)).rstrip() for line in lines)


def details(results: Results) -> str:
    lines = [["row", "service", "cycles/s", "hand-offs/s", *COLUMNS]]
    for row, services in results.items():
        for name, turns in services.items():
            rates = [spread([turn["cycles_per_s"] for turn in turns]), middle(turns, "handoffs_per_s")]
            lines.append([str(row), name, *rates, *(middle(turns, key) for key in COLUMNS.values())])
    return (
        f"\n{table(lines)}\nMedians. CPU time and the servers' context switches are for a cycle. Compiler is its share of the\n"
        "servers' CPU time, and other CPU the share of the machine that other programs used.\n"
    )


def sync_millis(row: Row, turn: Turn) -> float:
    return float(1000 / turn["syncs_per_s"] + row.spec.sync)


def limit_millis(row: Row, turns: list[Turn]) -> float:
    """No acquire can be faster than a round trip and a sync, and in a cluster one more round trip."""
    return row.spec.distance + CLUSTERS.get(row.setting, 0) + median(sync_millis(row, turn) for turn in turns)


def acquire_millis(turns: list[Turn], percentile: int) -> float:
    """Of all rounds together."""
    times = sorted(micros for turn in turns for micros in turn["acquires_us"])
    return times[math.ceil(len(times) * percentile / 100) - 1] / 1000 if times else math.nan


def times(results: Results) -> str:
    lines = [["row", "limit ms", "service", "acquires", "p50 ms", "p99 ms", "p50 / limit", "claviger's p50 / this"]]
    for row, services in results.items():
        limit, ours = limit_millis(row, services["claviger"]), acquire_millis(services["claviger"], 50)
        for name, turns in services.items():
            count, p50 = sum(len(turn["acquires_us"]) for turn in turns), acquire_millis(turns, 50)
            figures = (p50, acquire_millis(turns, 99), p50 / limit, ours / p50)
            lines.append([title(row, services), number(limit), name, str(count), *map(number, figures)])
    return f"{table(lines)}\nThe limit is a round trip and a sync, and in a cluster one more round trip."


def disk_share(row: Row, turns: list[Turn]) -> str:
    """A thread's cycle waits for two syncs in a row, and so does a hand-off for one. At best, all threads share each sync."""
    most = 1 if rate_of(row) == "handoffs_per_s" else row.threads / 2
    shares = [turn[rate_of(row)] / most * sync_millis(row, turn) / 1000 for turn in turns if "syncs_per_s" in turn]
    return f"{100 * median(shares):.0f} %" if shares else "-"


def summary(results: Results, idle: dict[str, float]) -> str:
    lines = [["row", "claviger/s", "of the disk's limit", "peer", "peer/s", "claviger / peer: median [min..max] of the rounds"]]
    timed = {row: services for row, services in results.items() if row.spec.pause}
    rated = {row: services for row, services in results.items() if row not in timed}
    for row, services in rated.items():
        key, ours = rate_of(row), services["claviger"]
        rivals = [
            [name, middle(turns, key), spread(ratios(ours, turns, key))] for name, turns in services.items() if name != "claviger"
        ]
        lines += [[title(row, services), middle(ours, key), disk_share(row, ours), *rival] for rival in rivals or [["-", "-", "-"]]]
    text = ["", times(timed)] if timed else []
    text += ["", table(lines)] if rated else []
    if cold := [f"{row} ({name})" for row, services in results.items() for name, turns in services.items() if is_cold(turns)]:
        text.append(f"* Java's compiler took {COLD_SHARE:.0%} or more of a server's CPU time, so raise WARMUP: {', '.join(cold)}")
    shared = [turn for row, services in results.items() if row.load == "one" for turns in services.values() for turn in turns]
    if shared:
        violations = sum(turn["violations"] for turn in shared)
        text.append(f"On one name, the rates are hand-offs to a waiting thread. Two holders at once: {violations} times.")
    if syncs := [turn["syncs_per_s"] for services in results.values() for turn in services["claviger"] if "syncs_per_s" in turn]:
        text.append(f"The disk itself allows {spread(syncs)} syncs a second. Its limit is reached if all threads share each sync.")
    if idle:
        text.append("resident memory of an idle durable server: " + ", ".join(f"{name} {mb:.0f} MB" for name, mb in idle.items()))
    return "\n".join(text)
