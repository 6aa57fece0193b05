"""The steps of clients/scenarios.txt that are about jobs."""

import datetime
import json
import queue
from concurrent.futures import ThreadPoolExecutor

import claviger
from servers import LIMIT, until

ENDS = {
    ZeroDivisionError: "failed",
    claviger.LockLostError: "lost",
    claviger.AttemptsExhaustedError: "exhausted",
    claviger.LockBusyError: "busy",
    claviger.UnavailableError: "unavailable",
}


class Host:
    """One call of a job. Its task runs until it gets the result for which it waits."""

    def __init__(self, client, job, thread):
        self.client, self.attempts, self.succeeds = client, [], queue.SimpleQueue()
        self.call = thread.submit(job.run, self._task)

    def _task(self, attempt):
        self.attempts.append(attempt.number)
        if not self.succeeds.get():
            raise ZeroDivisionError


class JobSteps:
    def __init__(self, server, proxy, direct, name):
        self.server, self.proxy, self.direct, self.name = server, proxy, direct, name
        self._hosts, self._threads, self._key = {}, ThreadPoolExecutor(8), None
        self._noon = datetime.timezone(datetime.timedelta(hours=12 - datetime.datetime.now(datetime.timezone.utc).hour))

    def start(self, who, *words):
        given = dict(word.split("=") for word in words if word != "daily")
        password = given.pop("role", self.server.password)
        options = {key: datetime.timedelta(seconds=float(value)) for key, value in given.items()}
        if "attempts" in given:
            options["attempts"] = int(given["attempts"])
        client = claviger.connect((self.proxy if who < "X" else self.server).url, password=password)
        if "daily" in words:
            job = client.once_per(self.name, "day", zone=self._noon, **options)
        else:
            job = client.once(self.name, "k", **options)
        self._key = self._key or job.key
        self._hosts[who] = Host(client, job, self._threads)

    def running(self, who, number):
        host = self._hosts[who]
        until(lambda: host.attempts or host.call.done())
        assert host.attempts == [int(number)], host.call.result(0)

    def succeed(self, who):
        self._hosts[who].succeeds.put(True)

    def fail(self, who):
        self._hosts[who].succeeds.put(False)

    def ends(self, who, how):
        call = self._hosts[who].call
        assert how == (ENDS.get(type(call.exception(LIMIT))) or ("ran" if call.result().ran else "skipped"))

    def close(self, who):
        self._hosts[who].client.close()

    def runs(self, count):
        assert sum(len(host.attempts) for host in self._hosts.values()) == int(count)

    def record(self, state, attempts=None):
        def matches():
            found = self.direct.records.get(f".claviger/once/{self.name}/{self._key}")
            return state == "none" if found is None else f"&state={state}&attempts={attempts}&" in found.text

        until(matches)

    def check(self, state):
        jobs = json.loads(self.server.command("once", "check", "--json").stdout)["jobs"]
        assert [job["state"] for job in jobs if job["name"] == self.name] == [state]

    def stop(self):
        self.server.kill()

    def resume(self):
        self.server.start()
        self.server.ready()

    def end_hosts(self):
        for host in self._hosts.values():
            host.succeeds.put(False)
            host.client.close()
        self._threads.shutdown()
