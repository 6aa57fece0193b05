"""usage: python_program.py DIRECTORY URL

Uses the package in DIRECTORY with a server, and prints what each call gives. It must run with the package of the last
release and with that of this build."""
import asyncio
import contextlib
import datetime
import json
import os
import pickle
import sys
import threading
import time
import urllib.request
from collections.abc import Callable
from typing import Any

sys.path.insert(0, sys.argv[1])
import claviger  # type: ignore[import-not-found]

PATIENCE = 60


def show(title: str, call: Callable[[], object]) -> None:
    try:
        result = repr(call())
    except claviger.ClavigerError as error:
        result = f"{type(error).__name__} {getattr(error, 'code', '')}".strip()
    print(f"Python, {title}: result {result}")


def administer(method: str, path: str) -> Any:
    with urllib.request.urlopen(urllib.request.Request(f"{sys.argv[2]}/api/v1/{path}", method=method), timeout=PATIENCE) as answer:
        return json.load(answer)


def locks(client: Any) -> None:
    with client.lock("python", ttl=600, actor="a") as lease:
        show("a lease", lambda: (lease.name, lease.token > 0, lease.valid, lease.remaining > 0, bool(lease.lost)))
        show("a try", client.lock("python").try_acquire)
        show("a timeout", client.lock("python", timeout=0.1).acquire)
        show("another capacity", client.lock("python", capacity=2).acquire)
        waiter = threading.Thread(target=show, args=("a waiter", lambda: client.lock("python").acquire().token > lease.token))
        waiter.start()
        while waiter.is_alive() and not administer("GET", "lock?name=python")["lock"]["waiters"]:
            time.sleep(0.02)
    waiter.join()
    show("a released lease", lease.check)
    show("permits", lambda: [bool(client.lock("python/slots", capacity=3, permits=n).try_acquire()) for n in (2, 2, 1)])
    show("modes", lambda: [bool(client.lock("python/rw", mode=mode).try_acquire()) for mode in ("read", "read", "write")])
    client.lock("python/minimum", at_least=600).acquire().release()
    show("a minimum time", client.lock("python/minimum").try_acquire)


def loss(client: Any) -> None:
    called = threading.Event()
    lease = client.lock("python/revoked", ttl=600, on_lost=lambda _: called.set()).acquire()
    administer("POST", f"unlock?name=python/revoked&token={lease.token}")
    show("a revocation", lambda: (lease.lost.wait(PATIENCE), called.wait(PATIENCE), lease.valid))
    show("a write with a lost guard", lambda: client.records.put("python", "late", guard=lease))
    show("the release of a lost lease", lease.release)


def records(client: Any) -> None:
    store = client.records
    version = store.put("python", "größe", ttl=600, if_absent=True)
    show("a record", lambda: (store.get("python").text, store.get("python").version == version))
    show("if_absent", lambda: store.put("python", b"", if_absent=True))
    with client.lock("python/guard") as lease:
        show("a guarded write", lambda: store.put("python", b"\0", if_version=version, guard=lease) > version)
    show("an old version", lambda: store.delete("python", if_version=version))
    show("deletion", lambda: (store.delete("python"), store.delete("python"), store.get("python")))


def jobs(client: Any) -> None:
    for job in client.once("python/job", "v1"), client.once_per("python/nightly", "month"):
        for turn in "first", "second":
            outcome = job.run(lambda attempt: f"attempt {attempt.number}")
            print(f"Python, the {turn} run of {'a key' if job.key == 'v1' else 'a period'}: result {outcome.ran} {outcome.text}")
    failing = client.once("python/failing", "v1", attempts=1)
    with contextlib.suppress(ZeroDivisionError):
        failing.run(lambda _: 1 / 0)
    show("a job without attempts", lambda: failing.run(lambda _: None))


def pools_and_watches(client: Any) -> None:
    lock = client.lock("python/standard")
    with lock:
        show("the calls of threading.Lock", lambda: (lock.locked(), client.lock(lock.name).acquire(blocking=False)))
    show("a decorator", client.lock("python/decorated", at_most=600).skip_if_taken(lambda: "ran"))
    with client.pool("python/pool", ["a"]) as lease:
        show("a pool", lambda: (lease.item, client.pool("python/pool", ["a"]).try_acquire()))
    now = datetime.datetime.now(datetime.UTC).replace(microsecond=0)
    job = client.once_at("python/scheduled", now, now + datetime.timedelta(hours=1))
    show("a schedule", lambda: ([job.run(lambda _: None).ran for _ in range(2)], job.forget()))
    of_records, of_lock = client.records.watch("python/watched"), client.watch("python/watched")
    show("the start of watches", lambda: [type(next(watch)).__name__ for watch in (of_records, of_lock)])
    with client.lock("python/watched") as lease:
        client.records.put("python/watched", "1", guard=(lease.name, lease.token))
    show("changes", lambda: [type(next(watch)).__name__ for watch in (of_records, of_lock, of_lock)])
    show("a list", lambda: [record.key for record in client.records.list("python/watched")])


def templates_and_lazy_clients(client: Any) -> None:
    templated = client.lock("python/account/{number}", template=True)(lambda number: client.lock("python/account/7").locked())
    show("a template", lambda: (templated(7), templated(8)))
    now = datetime.datetime.now(datetime.UTC).replace(microsecond=0)
    job = pickle.loads(pickle.dumps(client.once_at("python/tolerant", now, now + datetime.timedelta(days=1), tolerance=7200)))
    show("a pickled job", lambda: job.run(lambda _: None).ran)
    show("a tolerance", lambda: administer("GET", "job-states?name=python/tolerant")["jobs"][0]["tolerance_seconds"])
    client.records.put("python/current", "1", ttl=600)
    show("the time left in a watch", lambda: 0 < next(client.records.watch("python/current")).records[0].time_left <= 600)
    watch = client.watch("python/current")
    show("the state of a watch", lambda: (watch.is_current, next(watch).holders, watch.is_current, watch.is_partial))
    client.lock("python/current", actor="a").acquire().release()
    show("an actor and a free lock", lambda: (next(watch).holder.actor, next(watch).free))
    show("a lazy client without a URL", lambda: claviger.connect(lazy=True).close(timeout=0))
    lazy = claviger.connect(sys.argv[2], lazy=True, connect_timeout=PATIENCE)
    show("a lazy client", lambda: lazy.records.get("python/current").text)
    asyncio.run(lazy.close_async(timeout=PATIENCE))
    show("a closed client", lazy.lock("python/closed").try_acquire)


def expiring_runs(client: Any) -> None:
    job = client.once("python/kept", "v1", keep=datetime.timedelta(hours=1))
    show("a run that expires", lambda: [job.run(lambda _: None).ran for _ in range(2)])
    [record] = next(client.records.watch(".claviger/once/python/kept/v1")).records
    show("its time to keep", lambda: 0 < record.time_left <= 3600)


def limits(client: Any) -> None:
    show("a limit", lambda: [client.lock("python/limit", limit=2).try_acquire() is not None for _ in range(3)])


def failures(client: Any) -> None:
    with contextlib.suppress(ValueError):
        client.once("python/reason", "v1", record_error_messages=True).run(lambda _: int("many"))
    show("the message of a failure", lambda: "many" in administer("GET", "jobs?q=python/reason")["jobs"][0]["runs"][0]["reason"])
    job = client.once_per("python/outlasting", "month", timeout=PATIENCE, outlast_outages=True)
    show("a job that outlasts outages", lambda: job.run(lambda _: None).ran)


def variables() -> None:
    """`connect` opens no connection. That it reads a variable shows when it refuses the value, or needs it."""
    def connect(name: str, value: str, url: str | None) -> str:
        os.environ[name] = value
        try:
            claviger.connect(url).close()
        except ValueError:
            return "refused"
        finally:
            del os.environ[name]
        return "accepted"

    server = sys.argv[2]
    calls = [("URL", server, None), ("HTTP_PORT", server.rpartition(":")[2], server.replace("http:", "claviger:")),
             ("PASSWORD", "two\nlines", server), ("LABEL", "x" * 100_000, server)]
    calls += [(name, "nonsense", server) for name in ("CONNECT_TIMEOUT", "PASSWORD_FILE", "TLS", "TLS_CA", "TLS_CERT", "TLS_KEY")]
    for name, value, url in calls:
        print(f"Python, the variable CLAVIGER_{name}: result {connect(f'CLAVIGER_{name}', value, url)}")


async def coroutines(client: Any) -> object:
    async def task(attempt: Any) -> bytes:
        return bytes([attempt.number])

    async with client.lock("python/async") as lease:
        await client.records.put_async("python/async", "1", guard=lease)
        second = await client.lock("python/async").try_acquire_async()
    await (await client.lock("python/async").acquire_async()).release_async()
    outcome = await client.once("python/async", "v1").run_async(task)
    return second, (await client.records.get_async("python/async")).value, outcome.result


variables()
with claviger.connect(sys.argv[2], label="python", connect_timeout=PATIENCE) as connected:
    for use in locks, loss, records, jobs, pools_and_watches, templates_and_lazy_clients, expiring_runs, limits, failures:
        use(connected)
    show("coroutines", lambda: asyncio.run(coroutines(connected)))
