"""Writes and checks an access file, with a server's directory in which an identity holds a lock."""
import json
from pathlib import Path

import handles
import job_alerts
from client import Client
from content import HOUR, name
from place import Json, Place, require

RULES = {"billing": ["--allow", "billing/*=lock,write", "--allow", "config/größe=read", "--limit", "claims=2",
                     "--limit", "sessions=200", "--limit", "record-bytes=1KiB"],
         "cron": ["--allow", "cron/*=lock"],
         "ops": ["--allow", "*=admin"]}
BY_HAND = '''# An entry that a person has written.
reports:
  users: [nobody]
  allow: {"reports/*": [lock, read]}
'''


def url(place: Place, data: Path, identity: str) -> str:
    return f"{place.url(label=identity)}&password-file={data / identity}"


def command(place: Place, data: Path, *words: str) -> str:
    return place.quickly("access", *words, "--access-file", data / "access.yaml")


def listed(place: Place, data: Path) -> list[list[str]]:
    return [line.split() for line in command(place, data, "ls").splitlines()[1:]]


def serve(place: Place, data: Path) -> None:
    place.serve(data / "server", "--access-file", data / "access.yaml")


def write(place: Place, data: Path) -> Json:
    data.mkdir()
    (data / "access.yaml").write_text(BY_HAND)
    (data / "access.yaml").chmod(0o600)
    for identity, rules in RULES.items():
        (data / identity).write_text(command(place, data, "add", identity, *rules))
    (data / "billing-new").write_text(command(place, data, "add", "billing", "--new-password"))
    serve(place, data)
    unstarted = f"cron/{name('unstarted')}"  # With only the role `lock`, a start has another key.
    job_alerts.fail_to_start(place, url(place, data, "cron"), unstarted, "--once-per", "day")
    client, lock = Client(place), f"billing/{name('held')}"
    client("connect", url(place, data, "billing") + "&session-ttl=600s")
    require(client.take(lock, lease=5 * HOUR), f"{lock} was not granted")
    client.crash()
    handle = handles.write(place, url(place, data, "ops"))  # It works only for its identity.
    locks = json.loads(place.quickly("ls", "--url", url(place, data, "ops"), "--json"))["locks"]
    return {"kind": "access", "identities": listed(place, data), "locks": locks, "unstarted": unstarted, "handle": handle}


def check(place: Place, data: Path, expected: Json) -> Json:
    """Requires the same passwords, roles and limits. Returns the locks."""
    def attempt(identity: str, *words: str) -> str:
        result = place.attempt_quickly(place.dist, "--url", url(place, data, identity), *words)
        return "allowed" if result.status == 0 else result.err

    require(listed(place, data) == expected["identities"], f"the identities are {listed(place, data)}")
    serve(place, data)
    if "unstarted" in expected:
        job_alerts.check_failed_start(place, url(place, data, "ops"), expected["unstarted"])
    (data / "stranger").write_text("a wrong password")
    for identity, words, wanted in [("billing", "kv put billing/a 1", "allowed"), ("billing-new", "kv get billing/a", "allowed"),
                                    ("ops", "kv put config/größe 1", "allowed"), ("billing", "kv get config/größe", "allowed"),
                                    ("billing", "kv put config/größe 2", "may not"), ("billing", "kv get hr/a", "may not"),
                                    ("billing", f"kv put billing/b {'x' * 2000}", "limit"), ("stranger", "ls", "password")]:
        said = attempt(identity, *words.split())
        require(said == wanted if wanted == "allowed" else wanted in said, f"{identity}, {words[:30]}: {said[:200]}")
    return json.loads(place.quickly("ls", "--url", url(place, data, "ops"), "--json"))["locks"]
