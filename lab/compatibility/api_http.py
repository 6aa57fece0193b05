"""Calls the HTTP listener of a server as programs would, and returns what they can rely on."""
import http.cookiejar
import json
import re
import time
import urllib.error
import urllib.parse
import urllib.request
from typing import NamedTuple

from api_facts import facts
from place import PATIENCE, Json, Place

HEADERS = "ETag", "Claviger-TTL", "Retry-After"


class Answer(NamedTuple):
    status: int
    text: str
    headers: dict[str, str]

    def field(self, name: str) -> Json:
        return json.loads(self.text).get(name, "") if self.text.startswith("{") else ""

    def facts(self, title: str) -> set[str]:
        code = self.field("code") or self.field("state")
        return (facts(title, self.status, self.text) | {f"{title}: header {name}" for name in self.headers}
                | ({f"{title}: code {code}"} if code else set()))


def address(place: Place) -> str:
    return f"http://127.0.0.1:{place.port + 8}"


class Browser:
    """A client of the HTTP listener that keeps its cookies."""

    def __init__(self, place: Place) -> None:
        self.address = address(place)
        self.opener = urllib.request.build_opener(urllib.request.ProxyHandler({}),
                                                  urllib.request.HTTPCookieProcessor(http.cookiejar.CookieJar()))

    def __call__(self, method: str, path: str, headers: dict[str, str] | None = None, **body: Json) -> Answer:
        request = urllib.request.Request(self.address + path, json.dumps(body).encode() if body else None, headers or {},
                                         method=method)
        try:
            answer = self.opener.open(request, timeout=PATIENCE)
        except urllib.error.HTTPError as refusal:
            answer = refusal
        with answer:
            return Answer(answer.status, answer.read().decode(), {name: answer.headers[name] for name in HEADERS if name in answer.headers})


def description(place: Place) -> Json:
    return json.loads(Browser(place)("GET", "/openapi.json").text)


def use_sessions(place: Place, routes: Json) -> set[str]:
    """Calls the REST API of LDLM. While it holds locks, it also reads all routes for administrators."""
    one, other = Browser(place), Browser(place)
    found = one("POST", "/v1/lock", name="r").facts("POST /v1/lock without a session")
    found |= one("POST", "/session").facts("POST /session") | other("POST", "/session").facts("POST /session")
    found |= (granted := one("POST", "/v1/lock", name="r", lock_timeout_seconds=600)).facts("POST /v1/lock")
    found |= other("POST", "/v1/lock", name="r").facts("POST /v1/lock, taken")
    found |= other("POST", "/v1/lock", name="w", wait_timeout_seconds=1).facts("POST /v1/lock with wait_timeout_seconds")
    for route, methods in routes.items():
        if route.startswith(("/api/", "/health/")) and "get" in methods and not re.search("{|stream|events", route):
            # The elements of lists and the types of values depend on the moment. The OpenAPI document has them.
            found |= {fact for fact in one("GET", route).facts(f"GET {route}") if " in ." not in fact and "[]" not in fact}
    key = granted.field("key")
    for route in "renew", "refreshlock":
        found |= one("POST", f"/v1/{route}", name="r", key=key, lock_timeout_seconds=600).facts(f"POST /v1/{route}")
    found |= one("POST", "/v1/unlock", name="r", key=key).facts("POST /v1/unlock")
    return found | one("DELETE", "/session").facts("DELETE /session")


def use_requests(place: Place) -> set[str]:
    """Calls the routes for locks and records, with every field that a request can have."""
    browser, found = Browser(place), set[str]()
    holder, waiter, reader = (f"requests/{name:-<16}" for name in ("holder", "waiter", "reader"))
    record = "record?key=http"

    def call(title: str, method: str, path: str, headers: dict[str, str] | None = None, **body: Json) -> Answer:
        answer = browser(method, f"/api/v1/{path}", {"Content-Type": "application/json", **(headers or {})}, **body)
        found.update(answer.facts(f"{method} /api/v1/{re.split('[/?]', path)[0]}, {title}"))
        return answer

    token = call("free", "PUT", holder, name="http", ttl_seconds=600, wait_seconds=0, capacity=2, permits=2,
                 at_least_seconds=1, label="l", actor="a").field("token")
    call("held", "GET", f"{holder}?wait=0")
    call("renewal", "POST", f"{holder}/renew")
    call("taken", "PUT", waiter, name="http", capacity=2)
    call("queued", "PUT", waiter, name="http", capacity=2, wait_seconds=0.1)
    call("queued", "DELETE", waiter)
    call("wrong value", "PUT", reader, name="shared", ttl_seconds=0)
    call("as a reader", "PUT", reader, name="shared", mode="read")
    version = call("new", "PUT", f"{record}&ttl=600", {"If-None-Match": "*", "Idempotency-Key": "1"}, v=1).headers.get("ETag", "")
    call("present", "GET", record)
    call("held fence", "PUT", record, {"If-Match": version, "Claviger-Fence": f"http={token}"}, v=2)
    call("old version", "PUT", record, {"If-Match": version}, v=3)
    call("held", "DELETE", f"{holder}?unused=true")
    call("released", "POST", f"{holder}/renew")
    call("released fence", "DELETE", record, {"Claviger-Fence": f"http={token}"})
    call("present", "DELETE", record)
    call("absent", "GET", record)
    return found


def use_changes(place: Place) -> set[str]:
    """Watches a lock and a record from their start to their end."""
    browser, found = Browser(place), set[str]()
    as_json, request = {"Content-Type": "application/json"}, f"/api/v1/requests/{'watched':-<16}"
    for kind, path, body in ("locks", request, {"name": "watched", "actor": "a"}), ("records", "/api/v1/record?key=watched&ttl=600", {"v": 1}):
        watch = f"/api/v1/changes?of={kind}&name=watched"
        start = browser("GET", watch).field("position")
        browser("PUT", path, as_json, **body)
        found |= browser("GET", watch).facts(f"GET /api/v1/changes, a snapshot of {kind}")
        browser("DELETE", path)
        found |= browser("GET", f"{watch}&after={urllib.parse.quote(str(start))}&wait=30").facts(f"GET /api/v1/changes, {kind}")
    return found


def use_muted_job(place: Place) -> set[str]:
    """Reads a muted job that could not start, and watches its records. The OpenAPI document omits the fields of a job."""
    browser, prefix, now = Browser(place), ".claviger/once/http/", int(time.time() * 1000)
    later = now + 3_600_000
    start = (f"format=1&key=k&schedule=0+*+*+*+*&zone=UTC&scheduled_ms={now}&next_ms={later}&due_ms={later + 600_000}&host=h"
             f"&started_ms={now}&error=missing&status=127&idle=1&idle_host=h&idle_ms={now}")
    for key, value in ("  ", start), (".item/check/   ", f"format=1&until_ms={later}"):
        place.quickly("kv", "put", "--url", place.url(), "--literal", prefix + key, value)
    job = browser("GET", "/api/v1/job-states?name=http")
    minimal = browser("GET", f"/api/v1/changes?of=records&prefix={prefix}", {"Prefer": "return=minimal"})
    title = "GET /api/v1/changes, return=minimal"
    return (job.facts("GET /api/v1/job-states, a muted job") | minimal.facts(title)
            | {f"{title}, has values: result {['value' in record for record in minimal.field('snapshot')]}"})


def use_tolerance(place: Place) -> set[str]:
    """Reads a job that has a tolerance."""
    place.claviger("run", "--url", place.url(), "--once-per", "day", "--tolerance", "2h", "tolerant", "--", "true")
    return Browser(place)("GET", "/api/v1/job-states?name=tolerant").facts("GET /api/v1/job-states, a job with a tolerance")


def use_unlock(place: Place) -> set[str]:
    """Frees a lock at once, although its holder has not released it."""
    browser = Browser(place)

    def request(holder: str) -> Answer:
        return browser("PUT", f"/api/v1/requests/{holder:-<16}", {"Content-Type": "application/json"}, name="stuck", ttl_seconds=600)

    token = request("stuck").field("token")
    found = browser("POST", f"/api/v1/unlock?name=stuck&token={token}&now=true").facts("POST /api/v1/unlock, now")
    return found | request("next").facts("PUT /api/v1/requests, after unlock with now")


def use_limit_and_reason(place: Place) -> set[str]:
    """Fills a limit, and reads the reason of a failed run."""
    browser, found = Browser(place), set[str]()
    for holder in "first", "second", "third":
        answer = browser("PUT", f"/api/v1/requests/{holder:-<16}", {"Content-Type": "application/json"}, name="limit", limit=2, ttl_seconds=600)
        found |= answer.facts(f"PUT /api/v1/requests, the {holder} of a limit of 2")
    found |= browser("GET", "/api/v1/lock?name=limit").facts("GET /api/v1/lock, a limit")
    run = f"format=1&state=failed&attempts=1&host=h&token=1&started_ms={int(time.time() * 1000)}&duration_ms=1&status=7&reason=full"
    place.quickly("kv", "put", "--url", place.url(), "--literal", ".claviger/once/http-reason/v1", run)
    for route in "jobs?q=http-reason", "job-states?q=http-reason&show=failed":
        found |= browser("GET", f"/api/v1/{route}").facts(f"GET /api/v1/{route}")
    return found


def use(place: Place) -> set[str]:
    found = use_sessions(place, description(place)["paths"])
    for part in use_requests, use_changes, use_muted_job, use_tolerance, use_unlock, use_limit_and_reason:
        found |= part(place)
    metrics = Browser(place)("GET", "/metrics").text
    return found | {f"metric {name}" for name in re.findall(r"^# TYPE (claviger_\S+)", metrics, re.M)}
