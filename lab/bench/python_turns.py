"""usage: python_turns.py PORT ROUNDS MEASURE_MS

Eight processes take turns with one lock in PostgreSQL, and hold it for 5 ms: Claviger beside advisory locks, which django-pglock
uses. The two take turns in each round, and an earlier round warms them up."""

import contextlib
import importlib
import multiprocessing
import statistics
import sys
import time
from collections.abc import Callable, Iterator
from multiprocessing.queues import Queue
from multiprocessing.synchronize import Barrier

PROCESSES = 8
HOLD = 0.005
Holds = list[tuple[float, float]]


def contend(url: str, rounds: int, seconds: float, barrier: Barrier, results: Queue[Holds]) -> None:
    database = importlib.import_module("psycopg").connect(url, autocommit=True)
    client = importlib.import_module("claviger").connect(url)

    @contextlib.contextmanager
    def advisory() -> Iterator[None]:
        database.execute("SELECT pg_advisory_lock(7)")
        yield
        database.execute("SELECT pg_advisory_unlock(7)")

    locks: list[Callable[[], contextlib.AbstractContextManager[object]]] = [advisory, lambda: client.lock("turns")]
    for lock in locks * (1 + rounds):
        barrier.wait()
        end, holds = time.monotonic() + seconds, []
        while time.monotonic() < end:
            with lock():
                began = time.monotonic()
                time.sleep(HOLD)
                holds.append((began, time.monotonic()))
        results.put(holds)


def main(port: int, rounds: int, measure: int) -> None:
    barrier = multiprocessing.Barrier(PROCESSES + 1)
    results: Queue[Holds] = multiprocessing.Queue()
    arguments = f"postgresql://test@127.0.0.1:{port}/postgres", rounds, measure / 1000, barrier, results
    for _ in range(PROCESSES):
        multiprocessing.Process(target=contend, args=arguments, daemon=True).start()

    def turn_seconds() -> float:
        barrier.wait(120)
        holds = sorted(each for _ in range(PROCESSES) for each in results.get(timeout=120))
        if any(later[0] < earlier[1] for earlier, later in zip(holds, holds[1:])):
            sys.exit("two holders at once")
        return (holds[-1][0] - holds[0][0]) / (len(holds) - 1)

    turns = [(turn_seconds(), turn_seconds()) for _ in range(1 + rounds)][1:]
    ratios = [ours / theirs for theirs, ours in turns]
    theirs, ours = (1000 * statistics.median(each) for each in zip(*turns))
    print(
        f"\nA turn of {PROCESSES} processes at one lock in PostgreSQL   claviger {ours:.1f} ms   advisory locks {theirs:.1f} ms"
        f"   {statistics.median(ratios):.2f} [{min(ratios):.2f}..{max(ratios):.2f}]"
    )


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
