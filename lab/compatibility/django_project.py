"""usage: django_project.py SOURCES PORT (migrate | write | hold | read)

A Django project with the package `claviger` of the directory SOURCES, on the PostgreSQL at a loopback port. It prints
JSON. Fixtures have its locks, records, jobs and receipts, so never change their names, keys or results."""
import contextlib
import dataclasses
import datetime
import json
import os
import sys
import threading
import time
from typing import Any, NoReturn

sys.path.insert(0, sys.argv[1])
import django
from claviger.django import client, with_receipt  # type: ignore[import-not-found]
from django.conf import settings
from django.core.management import call_command

WEEK = 7 * 24 * 3600
RECORDS = {"python/text": "größe ✓\n".encode(), "python/bytes": bytes(range(256)), "python/empty": b""}
# The results of the job python/größe, by their keys.
RECEIPTS = {"März/7 100%": "12 € ✓", "8": "", "2026-03": None, "bytes": b"\0\xff"}
LOCKS: dict[str, dict[str, Any]] = {"python/held": {"actor": "予約"}, "python/semaphore": {"capacity": 5, "permits": 3},
                                    "python/limit": {"limit": 2}, "python/readers": {"mode": "read"}}
# A run of this night is overdue on the day of each check.
NIGHT = [datetime.datetime(2026, 3, day, 3, tzinfo=datetime.UTC) for day in (30, 31)]


def fail(_: object) -> NoReturn:
    raise OSError("größe: 100% & no space left")


def migrate() -> object:
    call_command("migrate", verbosity=0)
    call_command("makemigrations", "claviger", "--check", "--dry-run", verbosity=0)  # It exits if a migration is missing.
    return "migrated"


def write() -> object:
    for key, value in RECORDS.items():
        client.records.put(key, value)
    client.records.put("python/expiring", "soon", ttl=WEEK)
    client.once("python/result", "2026/v1 100%").run(lambda _: "größe ✓")
    client.once("python/kept", "2026-03-30", keep=datetime.timedelta(days=90)).run(lambda _: None)
    client.once_per("python/monthly", "month").run(lambda _: None)
    failing = client.once("python/failed", "v1", attempts=9, record_error_messages=True)
    for job in failing, failing, client.once_at("python/nightly", *NIGHT, tolerance=7200):
        with contextlib.suppress(OSError):
            job.run(fail)
    with client.pool("python/pool", ["gpu0", "größe & 1"]):
        pass
    for key, result in RECEIPTS.items():
        client.once("python/größe", key).run(with_receipt(lambda _, result=result: result))
    return "written"


def hold() -> NoReturn:
    """Takes each kind of lock, and ends like a crash in the middle of a job."""
    leases = [client.lock(name, ttl=600, **options).acquire() for name, options in LOCKS.items()]
    minimum = client.lock("python/minimum", ttl=600, at_least=WEEK).acquire()
    minimum.release()
    threading.Thread(target=client.lock("python/held", ttl=600, actor="waiter").acquire, daemon=True).start()
    with django.db.connection.cursor() as cursor:
        while not cursor.execute("SELECT FROM claviger.claim WHERE token IS NULL").rowcount:
            time.sleep(0.05)

    def crash(attempt: Any) -> None:
        print(json.dumps([lease.token for lease in (*leases, minimum, attempt.lease)]), flush=True)
        os._exit(0)

    client.once("python/crashed", "v1", ttl=600).run(crash)
    sys.exit("the job has not run")


@dataclasses.dataclass
class Work:
    """A task that notes its attempts."""

    attempts: list[int] = dataclasses.field(default_factory=list)

    def __call__(self, attempt: Any) -> str:
        self.attempts.append(attempt.number)
        return "ran"


def result_of(job: Any, with_a_receipt: bool = False) -> str:
    work = Work()
    outcome = job.run(with_receipt(work) if with_a_receipt else work)
    return f"{outcome.result!r} after the attempts {work.attempts}"


def read() -> object:
    found: dict[str, object] = {f"record {key}": client.records.get(key).value == value for key, value in RECORDS.items()}
    for name in "python/held", "python/minimum", "python/crashed":
        found[f"{name} is granted"] = client.lock(name).try_acquire() is not None
    found["permits"] = [client.lock("python/semaphore", capacity=5, permits=n).try_acquire() is not None for n in (3, 2)]
    found["limit"] = [client.lock("python/limit", limit=2).try_acquire() is not None for _ in range(2)]
    found["modes"] = [client.lock("python/readers", mode=mode).try_acquire() is not None for mode in ("write", "read")]
    found["states"] = {job.name: job.state for job in client.check_jobs("python/failed", "python/result")}
    found["a success"] = result_of(client.once("python/result", "2026/v1 100%"))
    found["a kept run"] = result_of(client.once("python/kept", "2026-03-30", keep=datetime.timedelta(days=90)))
    found["a failure"] = result_of(client.once("python/failed", "v1", attempts=9))
    with client.pool("python/pool", ["größe & 1", "gpu0"]) as lease:
        found["pool"] = lease.item
    for key in *RECEIPTS, "another":
        job = client.once("python/größe", key)
        job.forget()  # Then only the receipt tells of the success.
        found[f"receipt {key}"] = result_of(job, with_a_receipt=True)
    return found


settings.configure(INSTALLED_APPS=["claviger.django"], USE_TZ=True, CLAVIGER_SESSION_TTL=600, DATABASES={"default": {
    "ENGINE": "django.db.backends.postgresql", "HOST": "127.0.0.1", "PORT": sys.argv[2], "USER": "test", "NAME": "postgres"}})
django.setup()
print(json.dumps({"migrate": migrate, "write": write, "hold": hold, "read": read}[sys.argv[3]]()))
