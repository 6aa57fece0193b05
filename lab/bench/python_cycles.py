"""usage: python_cycles.py HTTP_PORT REDIS_PORT ROUNDS CYCLES WARMUP

The clients take turns in each round. The CPU time is that of all threads of this process."""

import asyncio
import http.client
import importlib
import json
import platform
import secrets
import statistics
import sys
import time
from collections.abc import Callable

BARE = "bare http.client"


def clients(http_port: int, redis_port: int, cycles: int) -> dict[str, Callable[[], None]]:
    client = importlib.import_module("claviger").connect(f"http://127.0.0.1:{http_port}")
    redis = importlib.import_module("redis").Redis("127.0.0.1", redis_port)

    def bare() -> None:
        connection = http.client.HTTPConnection("127.0.0.1", http_port)
        for _ in range(cycles):
            path, body = "/api/v1/requests/" + secrets.token_urlsafe(24), {"name": "bench", "ttl_seconds": 30}
            connection.request("PUT", path, json.dumps(body).encode(), {"Content-Type": "application/json"})
            state = json.loads(connection.getresponse().read())["state"]
            connection.request("DELETE", path)
            answer = connection.getresponse()
            answer.read()
            if (state, answer.status) != ("held", 204):
                raise RuntimeError(f"the server answers {state} and {answer.status}")
        connection.close()

    def in_thread() -> None:
        for _ in range(cycles):
            with client.lock("bench"):
                pass

    async def in_task() -> None:
        for _ in range(cycles):
            async with client.lock("bench"):
                pass

    def with_redis() -> None:
        for _ in range(cycles):
            with redis.lock("bench", timeout=30):
                pass

    return {BARE: bare, "claviger": in_thread, "claviger, asyncio": lambda: asyncio.run(in_task()), "redis-py": with_redis}


def main(http_port: int, redis_port: int, rounds: int, cycles: int, warmup: int) -> None:
    runs = clients(http_port, redis_port, cycles)
    micros: dict[str, list[float]] = {name: [] for name in runs}
    for number in range(warmup + rounds):
        for name, run in runs.items():
            began = time.process_time()
            run()
            if number >= warmup:
                micros[name].append((time.process_time() - began) / cycles * 1e6)
    print(f"Python {platform.python_version()}; CPU time of a cycle, median of {rounds} rounds of {cycles} cycles")
    for name, times in micros.items():
        ratios = [mine / bare for mine, bare in zip(times, micros[BARE])]
        print(
            f"{name:20}{statistics.median(times):6.0f} us   {statistics.median(ratios):.2f}"
            f" [{min(ratios):.2f}..{max(ratios):.2f}] times the bare calls"
        )


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
