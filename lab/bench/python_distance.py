"""usage: python_distance.py HTTP_PORT REDIS_PORT DISTANCE_MS ROUNDS MEASURE_MS CALLERS...

The callers of one client acquire their own names, after a random pause of up to two round trips. The clients take turns in
each round, and two earlier rounds warm them up."""

import asyncio
import importlib
import random
import statistics
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

WARMUP_ROUNDS = 2
SETTLE_SECONDS = 0.2


class Load(NamedTuple):
    callers: int
    pause: float
    seconds: float


def in_threads(lock: Callable[[str], Any], load: Load) -> list[float]:
    start = time.perf_counter() + SETTLE_SECONDS
    times = []

    def call(name: str) -> None:
        while time.perf_counter() < start + load.seconds:
            time.sleep(random.uniform(0, load.pause))
            began = time.perf_counter()
            with lock(name):
                if began >= start:
                    times.append(time.perf_counter() - began)

    with ThreadPoolExecutor(load.callers) as threads:
        list(threads.map(call, [f"bench/{number}" for number in range(load.callers)]))
    return times


async def in_tasks(lock: Callable[[str], Any], load: Load) -> list[float]:
    start = time.perf_counter() + SETTLE_SECONDS
    times = []

    async def call(name: str) -> None:
        while time.perf_counter() < start + load.seconds:
            await asyncio.sleep(random.uniform(0, load.pause))
            began = time.perf_counter()
            async with lock(name):
                if began >= start:
                    times.append(time.perf_counter() - began)

    await asyncio.gather(*(call(f"bench/{number}") for number in range(load.callers)))
    return times


def main(http_port: int, redis_port: int, distance: int, rounds: int, measure: int, *counts: int) -> None:
    client = importlib.import_module("claviger").connect(f"http://127.0.0.1:{http_port}")
    redis = importlib.import_module("redis").Redis("127.0.0.1", redis_port)
    async_redis = importlib.import_module("redis.asyncio").Redis(host="127.0.0.1", port=redis_port)
    loop = asyncio.new_event_loop()
    runners: dict[str, tuple[Callable[..., list[float]], Any]] = {
        "threads": (in_threads, redis),
        "asyncio": (lambda lock, load: loop.run_until_complete(in_tasks(lock, load)), async_redis),
    }
    print(f"\nAn acquire {distance} ms from the server, in ms: p50/p99 of {rounds} rounds, and the ratio of each round's p50")
    for kind, (run, peer) in runners.items():
        locks = [client.lock, lambda name, peer=peer: peer.lock(name, timeout=30)]
        for callers in counts:
            load = Load(callers, 2 * distance / 1000, measure / 1000)
            turns = [[run(lock, load) for lock in locks] for _ in range(WARMUP_ROUNDS + rounds)][WARMUP_ROUNDS:]
            ratios = [statistics.median(ours) / statistics.median(theirs) for ours, theirs in turns]
            ours, theirs = (percentiles([each for turn in side for each in turn]) for side in zip(*turns))
            print(
                f"{kind:8}{callers:4} callers   claviger {ours:12} redis-py {theirs:12}"
                f" {statistics.median(ratios):.2f} [{min(ratios):.2f}..{max(ratios):.2f}]"
            )


def percentiles(times: list[float]) -> str:
    cuts = statistics.quantiles(times, n=100, method="inclusive")
    return f"{1000 * cuts[49]:.1f}/{1000 * cuts[98]:.1f}"


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
