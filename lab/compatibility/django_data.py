"""Writes and checks what the Python package and its app for Django keep in PostgreSQL."""
import functools
import json
import subprocess
import time
from pathlib import Path

import api_python
import client
import failed_attempts
import jobs
import receipts
from content import describe_locks
from database import Database
from place import ROOT, Json, Place, require

PACKAGES = "django==5.2.20", "psycopg[binary]==3.3.11", "cronsim==2.9"
# Java shares the receipts whose results are texts.
TEXTS = [{"job": "python/größe", "key": key, "result": result} for key, result in (("März/7 100%", "12 € ✓"), ("8", ""), ("2026-03", "-"))]
# What the command `read` of django_project.py must find.
READ = {
    "record python/text": True, "record python/bytes": True, "record python/empty": True,
    "python/held is granted": False, "python/minimum is granted": False, "python/crashed is granted": False,
    "permits": [False, True], "limit": [True, False], "modes": [False, True],
    "states": {"python/failed": "failed", "python/result": "ok"},
    "a success": f"{'größe ✓'.encode()!r} after the attempts []", "a kept run": "None after the attempts []",
    "a failure": "b'ran' after the attempts [3]", "pool": "größe & 1",
    "receipt März/7 100%": f"{'12 € ✓'.encode()!r} after the attempts []", "receipt 8": "b'' after the attempts []",
    "receipt 2026-03": "None after the attempts []", "receipt bytes": r"b'\x00\xff' after the attempts []",
    "receipt another": "b'ran' after the attempts [1]"}


@functools.cache
def interpreter() -> Path:
    """Returns a Python that has Django and a driver."""
    venv = ROOT / "target/tools/compatibility-django"
    installed = subprocess.run([ROOT / "lab/python-env", venv, *PACKAGES], check=False)
    require(installed.returncode == 0, "Django cannot be installed, see above")
    return venv / "bin/python"


def project(place: Place, server: Database, command: str, checkout: Path | None = None) -> Json:
    sources = (checkout or receipts.checkout(place)) / api_python.SOURCES
    return json.loads(place.run(interpreter(), "-B", ROOT / "lab/compatibility/django_project.py", sources, server.port, command))


def write(place: Place, server: Database, expected: Json) -> None:
    """Call it after the migration. Only the kept output comes from the command line, because Python keeps none."""
    failed_attempts.write(place, server.url, expected)
    project(place, server, "write")
    expected.update(made=int(time.time()), tokens=project(place, server, "hold"), receipts=TEXTS, django=READ)
    java = client.shared(place)
    java("connect", server.url)
    expected["records"] = {key: {field: value for field, value in record.items() if field != "form"} for key, record in java.records().items()}
    java("close")
    expected.update(runs=jobs.runs(place, server.url), periodic=jobs.states(place, server.url, ["python/monthly", "python/nightly"]))
    describe_locks(place, server.url, expected)


def migrate(place: Place, server: Database) -> None:
    """Requires that the app's migrations alone bring the schema of this build."""
    project(place, server, "migrate")
    migrated = server.schema_version()
    server.install_schema()
    require(server.schema_version() == migrated, f"Django's migrations leave the schema at version {migrated}. Add one that installs it again")


def check(place: Place, server: Database, wanted: Json, checkout: Path | None = None) -> None:
    found = project(place, server, "read", checkout)
    wrong = [f"{title} is {found.get(title)}, not {value}" for title, value in wanted.items() if found.get(title) != value]
    require(not wrong, f"in Python, {'; '.join(wrong)}")
