"""usage: features_python.py URL. The features of the Python package; see features_driver.py."""

import importlib
import sys

from features_program import VALUE, contend, expect, serve

client = importlib.import_module("claviger").connect(sys.argv[1])


def read(count: int, name: str) -> None:
    for _ in range(count):
        client.records.get(name)


def lock(count: int, name: str) -> None:
    for number in range(count):
        with client.lock(f"{name}/{number}"):
            pass


def held(count: int, name: str) -> None:
    for lease in [client.lock(f"{name}/{number}").acquire() for number in range(count)]:
        lease.release()


def contended(count: int, name: str) -> None:
    contend(count, lambda: client.lock(name).acquire().release())


def limit(count: int, name: str) -> None:
    for _ in range(count):
        with client.lock(name, limit=3):
            pass


def pool(count: int, name: str) -> None:
    items = client.pool(name, ["a", "b", "c"])
    for _ in range(count):
        items.acquire().release()


def record(count: int, name: str) -> None:
    for number in range(count):
        client.records.put(f"{name}/{number}", VALUE)
        expect(client.records.get(f"{name}/{number}").text, VALUE)


def listing(count: int, name: str) -> None:
    expect(len(client.records.list(f"{name}/")), count)


def watch(count: int, name: str) -> None:
    with client.records.watch(f"{name}/") as changes:
        next(changes)
        for number in range(count):
            client.records.put(f"{name}/{number}", VALUE)
        seen: set[str] = set()
        while len(seen) < count:
            change = next(changes)
            seen.update(each.key for each in (change.records if hasattr(change, "records") else [change.record]))


def job(count: int, name: str) -> None:
    for number in range(count):
        expect(client.once(name, str(number)).run(lambda _: None).ran, True)


def check(count: int, _: str) -> None:
    expect(len(client.check_jobs()), count)


serve(read, lock, held, contended, limit, pool, record, listing, watch, job, check)
