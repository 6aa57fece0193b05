"""Runs clients/scenarios.txt, which describes the steps."""

import asyncio
import math
import threading
import time

import claviger
import pytest
from job_steps import JobSteps
from servers import DATABASE, LIMIT, LONG_TTL, PACKAGE, Server, access_file, until

SCENARIOS = [each.splitlines() for each in (PACKAGE.parent / "scenarios.txt").read_text("utf-8").split("\n\n")[1:]]


class Steps(JobSteps):
    def __init__(self, server, proxy, proxied, direct, name, loop):
        super().__init__(server, proxy, direct, name)
        self.proxied, self.loop = proxied, loop
        self.requests, self.leases, self.losses, self.token = {}, {}, set(), 0

    def perform(self, verb, *words):
        if verb.endswith("Error"):
            with pytest.raises(getattr(claviger, verb)):
                self.perform(*words)
        else:
            getattr(self, verb)(*words)

    def ask(self, who, *words):
        options = {key: float(value) for key, value in (word.split("=") for word in words)}
        if "ttl" in options:
            options["ttl"] = min(options["ttl"], LONG_TTL)
        client = self.proxied if who < "X" else self.direct
        lock = client.lock(self.name, on_lost=lambda _: self.losses.add(who), **options)

        async def acquire():
            return await lock.acquire_async()

        self.requests[who] = asyncio.run_coroutine_threadsafe(acquire(), self.loop)

    def take(self, who, *words):
        self.ask(who, *words)
        self.granted(who)

    def granted(self, who):
        lease = self.leases[who] = self.requests[who].result(LIMIT)
        assert [each["token"] for each in self.server.state(self.name)["holders"]] == [lease.token]
        assert lease.token > self.token
        self.token = lease.token

    def cancel(self, who):
        assert self.requests[who].cancel()
        asyncio.run_coroutine_threadsafe(asyncio.sleep(0), self.loop).result(LIMIT)

    def release(self, who):
        self.leases[who].release()

    def valid(self, who, most=math.inf):
        assert self.leases[who].valid and self.leases[who].remaining <= float(most)

    def told(self, who):
        assert who in self.losses

    def lost(self, who):
        assert self.leases[who].lost.wait(LIMIT)

    def holders(self, count):
        until(lambda: len(self.server.state(self.name)["holders"]) == int(count))

    def waiters(self, count):
        until(lambda: self.server.waiters(self.name) == int(count))

    def create(self, who=None):
        version = self.proxied.records.put(self.name, "a", if_absent=True, guard=who and self.leases[who])
        assert self.direct.records.get(self.name).version == version

    def delete(self):
        assert self.proxied.records.delete(self.name)

    def revoke(self):
        self.server.revoke(self.name)

    def unlock(self):
        assert self.server.command("unlock", self.name, "--all", "--now").returncode == 0

    def restart(self):
        self.stop()
        self.resume()

    def pause(self, seconds):
        time.sleep(float(seconds))


@pytest.fixture(scope="module")
def loop():
    running = asyncio.new_event_loop()
    thread = threading.Thread(target=running.run_forever)
    thread.start()
    yield running
    running.call_soon_threadsafe(running.stop)
    thread.join()
    running.close()


@pytest.fixture
def server(server, scenario, tmp_path):
    """A scenario with roles has a server of its own, with an identity for each role."""
    if not any("role=" in line for line in scenario):
        yield server
        return
    identities = {role: f"allow: {{'*': [{role}]}}" for role in ("admin", "lock")}
    with Server(tmp_path, *access_file(tmp_path, identities), password="admin") as own:
        yield own.ready()


def _words(line):
    """Returns nothing for a step or a title of other callers."""
    callers, _, step = line.rpartition("]")
    return step.split() if not callers or "python" in callers.strip(" [").split() else []


def _case(scenario):
    """A database has no roles."""
    return pytest.param(scenario, id=" ".join(_words(scenario[0])), marks=[pytest.mark.http] * any("role=" in line for line in scenario))


@pytest.mark.parametrize("scenario", [_case(each) for each in SCENARIOS if _words(each[0])])
def test_a_scenario(scenario, server, proxy, client, name, loop):
    with claviger.connect(proxy.url, password=server.password, connect_timeout=LIMIT) as proxied:
        steps = Steps(server, proxy, proxied, client, name, loop)
        try:
            if DATABASE and scenario[1].split() != ["proxy", "refuse"]:
                proxied.lock(name).acquire().release()  # Otherwise a fault would hit the login, and not the call.
            for words in filter(None, map(_words, scenario[1:])):
                print(*words)
                steps.perform(*words)
        finally:
            proxy("heal")
            steps.end_hosts()
        for each in proxied, client:
            each.close(timeout=0)
