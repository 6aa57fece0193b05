"""Uses the servers and the commands of two distributions as scripts would, and compares what they can rely on."""
import http.cookiejar
import json
import re
import urllib.error
import urllib.request
from collections.abc import Iterator
from pathlib import Path

from api_facts import described, facts, lost
from place import PATIENCE, Failure, Json, Place, Process, distribution_in, require, until

# While these run, the lock "taken" is held with {token}.
SCRIPT = ["kv put k v --json --ttl 1h", "kv get k --json", "kv get k", "kv list --json", "kv cas k 1 v", "kv get none",
          "kv put k v --if-holding taken:1", "kv put k v --if-holding taken:{token}", "kv delete k",
          "run free -- true", "run free -- false", "run free -- ./missing", "run --no-wait taken -- true",
          "run --wait 100ms taken -- true", "run --capacity 3 --permits 2 slots -- true", "run --shared rw -- true",
          "run one two -- printenv CLAVIGER_TOKEN CLAVIGER_LOCK CLAVIGER_KEY CLAVIGER_URL", "run --wait never x -- true",
          "ls --json", "show taken --json", "why taken --json", "show free --json", "sessions --json", "status --json",
          "history --json", "top --once", "unlock free --all", "unlock taken --all"]


def serve(place: Place, dist: Path, *options: object) -> Process:
    return place.start_server(dist, "--grpc-port", place.port + 7, "--http-port", place.port + 8,
                              "--ipc-socket", place.folder / "socket", *options)


def hold(place: Place, dist: Path, name: str) -> tuple[Process, str]:
    """Returns a process that holds a lock, and its token."""
    with (log := place.folder / "hold.log").open("w") as file:
        holder = place.start(dist / "bin/claviger", "hold", "--url", place.url(), "--actor", "a", "--session-ttl", "5m", name,
                             stdout=file, stderr=file)
    until(lambda: "\n" in log.read_text() or holder.poll() is not None, "claviger hold")
    said = log.read_text().split()
    require(said[:3] == ["held", name, "token"], f"claviger hold says: {' '.join(said)[:300]}")
    return holder, said[3]


def use_commands(place: Place, dist: Path) -> set[str]:
    found = set()
    holder, token = hold(place, dist, "taken")
    for line in SCRIPT:
        status, out, _ = place.attempt(dist / "bin/claviger", "--url", place.url(), *line.format(token=token).split())
        found |= facts(line, status, out)
    until(lambda: holder.poll() is not None, "the end of claviger hold after claviger unlock")
    found.add(f"hold, revoked: status {holder.returncode}")
    for program, *words in (["tcpnetlock_do", "--host", "127.0.0.1", "--port", str(place.port + 6), "--", "true"],
                            ["ldlm-lock", "-s", "socket", "list"]):
        found.add(f"{program}: status {place.attempt(dist / 'bin' / program, *words).status}")
    return found


class Browser:
    """A client of the HTTP listener that keeps its cookies."""

    def __init__(self, place: Place) -> None:
        self.address = f"http://127.0.0.1:{place.port + 8}"
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                                  urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar()))

    def __call__(self, method: str, path: str, **body: Json) -> tuple[int, str]:
        request = urllib.request.Request(self.address + path, json.dumps(body).encode() if body else None, method=method)
        try:
            with self.opener.open(request, timeout=PATIENCE) as answer:
                return answer.status, answer.read().decode()
        except urllib.error.HTTPError as refusal:
            return refusal.code, refusal.read().decode()


def use_http(place: Place) -> set[str]:
    one, other, found = Browser(place), Browser(place), set()
    document = json.loads(one("GET", "/openapi.json")[1])
    for route, methods in document["paths"].items():
        for method, operation in methods.items():
            found |= described(document, operation, f"openapi {method.upper()} {route}")
    found |= facts("POST /v1/lock without a session", *one("POST", "/v1/lock", name="r"))
    found |= facts("POST /session", *one("POST", "/session")) | facts("POST /session", *other("POST", "/session"))
    found |= facts("POST /v1/lock", *(granted := one("POST", "/v1/lock", name="r", lock_timeout_seconds=600)))
    found |= facts("POST /v1/lock, taken", *other("POST", "/v1/lock", name="r"))
    found |= facts("POST /v1/lock with wait_timeout_seconds", *other("POST", "/v1/lock", name="w", wait_timeout_seconds=1))
    for route, methods in document["paths"].items():
        if route.startswith(("/api/", "/health/")) and "get" in methods and not re.search("{|stream|events", route):
            # The elements of lists and the types of values depend on the moment. The OpenAPI document has them.
            found |= {fact for fact in facts(f"GET {route}", *one("GET", route)) if " in ." not in fact and "[]" not in fact}
    key = json.loads(granted[1]).get("key", "") if granted[0] == 200 else ""
    for route in "renew", "refreshlock":
        found |= facts(f"POST /v1/{route}", *one("POST", f"/v1/{route}", name="r", key=key, lock_timeout_seconds=600))
    found |= facts("POST /v1/unlock", *one("POST", "/v1/unlock", name="r", key=key))
    found |= facts("DELETE /session", *one("DELETE", "/session"))
    return found | {f"metric {name}" for name in re.findall(r"^# TYPE (claviger_\S+)", one("GET", "/metrics")[1], re.M)}


def use(place: Place, server_dist: Path, client_dist: Path) -> set[str]:
    try:
        serve(place, server_dist, "--volatile")
        return use_commands(place, client_dist) | use_http(place)
    finally:
        place.kill_all()


def upgrade_under_a_job(place: Place, old: Path, new: Path) -> None:
    def is_held() -> bool:
        return token in place.run(new / "bin/claviger", "show", "--url", place.url(), "--json", "job")

    server = serve(place, old, "--data-dir", "data")
    holder, token = hold(place, old, "job")
    place.stop(server)
    serve(place, new, "--data-dir", "data")
    require(is_held(), "the new server does not know the lock")
    holder.terminate()
    require(holder.wait(PATIENCE) == 0 and not is_held(), "the old client cannot release its lock")


def breaks(place: Place, old_checkout: Path, new_checkout: Path) -> Iterator[str]:
    old, new = distribution_in(old_checkout), distribution_in(new_checkout)
    before = use(place, old, old)
    for title, client in ("new commands", new), ("old commands", old):
        try:
            yield from lost(f"{title}, new server", before, use(place, new, client))
        except Failure as failure:
            yield f"{title}, new server: {failure}"
    try:
        upgrade_under_a_job(place, old, new)
    except Failure as failure:
        yield f"an upgrade while a job holds a lock: {failure}"
    place.kill_all()
    print(f"      server: compared {len(before)} facts of commands and of HTTP")
