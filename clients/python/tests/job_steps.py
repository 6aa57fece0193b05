"""The steps of clients/scenarios.txt that are about jobs."""

import datetime
import json
import queue
import socket
import urllib.parse
import zoneinfo
from concurrent.futures import ThreadPoolExecutor

import claviger
from claviger import _occurrences
from servers import LIMIT, python, until

ENDS = {
    ZeroDivisionError: "failed",
    claviger.LockLostError: "lost",
    claviger.AttemptsExhaustedError: "exhausted",
    claviger.JobPausedError: "paused",
    claviger.LockBusyError: "busy",
    claviger.UnavailableError: "unavailable",
    ValueError: "refused",
}
BEFORE_EXIT = {
    "own": "pass",
    "signal": "signal.signal(signal.SIGTERM, lambda *_: sys.exit(0)); signal.raise_signal(signal.SIGTERM)",
    "close": "client.close(timeout=0)",
    "loss": "print('began'); attempt.lease.lost.wait()",
}
NIGHTLY = "0 3 * * *"


def millis(time):
    return int(1000 * time.timestamp())


def key_of(time):
    return f"{time.astimezone(datetime.UTC):%Y-%m-%dT%H:%MZ}"


def times_of(schedule, start):
    end = millis(start) + 86_400_000
    return {"schedule": schedule, "zone": "", "scheduled_ms": millis(start), "next_ms": end, "due_ms": end + 300_000}


class Host:
    """One call of a job. Its task runs until it gets the result for which it waits."""

    def __init__(self, client, name, make_job, threads, given):
        self.client, self.attempts, self.succeeds = client, [], queue.SimpleQueue()
        self._name, self._threads, self._given = name, threads, given
        self.call = threads.submit(lambda: make_job().run(self._task))

    def _task(self, attempt):
        if "nested" in self._given:
            timeout = {"timeout": float(self._given["nested"])} if self._given["nested"] else {}
            return self.client.lock(self._name, **timeout).acquire()
        return self._threads.submit(self._work, attempt) if "returning" in self._given else self._work(attempt)

    def _work(self, attempt):
        self.attempts.append(attempt.number)
        if not self.succeeds.get():
            raise ZeroDivisionError


class JobSteps:
    def __init__(self, server, proxy, direct, name):
        self.server, self.proxy, self.direct, self.name = server, proxy, direct, name
        self._hosts, self._threads, self._key = {}, ThreadPoolExecutor(8), None
        self._hours_west = datetime.datetime.now(datetime.UTC).hour - 12
        self._noon = zoneinfo.ZoneInfo(f"Etc/GMT{self._hours_west:+}")

    def start(self, who, *words):
        given = dict(word.partition("=")[::2] for word in words)
        password = given.get("role", self.server.password)
        options = {key: datetime.timedelta(seconds=float(given[key])) for key in ("timeout", "ttl", "keep") if key in given}
        if "attempts" in given:
            options["attempts"] = int(given["attempts"])
        client = claviger.connect((self.proxy if who < "X" else self.server).url, password=password)

        def make_job():
            if "nightly" in given:
                times = _occurrences.at(self._night(0), self._night(1))
                job = claviger.Once(client.lock(self.name), client._contexts, _occurrences.of_crontab(NIGHTLY, self._noon, times), 3)
            elif "daily" in given:
                job = client.once_per(self.name, "day", zone=self._noon, **options)
            else:
                job = client.once(self.name, given.get("key", "k"), **options)
            self._key = self._key or job.key
            return job

        self._hosts[who] = Host(client, self.name, make_job, self._threads, given)

    def earlier(self, state, kind, days=0):
        ahead = datetime.timedelta(hours=2 if kind in ("east", "dawn", "abroad") else 0)
        began = self._night(int(days)) - ahead
        if kind == "abroad":
            zone = f"Etc/GMT{self._hours_west - 2:+}"
            self._key, times = began.date().isoformat(), {**times_of("day", began - datetime.timedelta(hours=3)), "zone": zone}
        elif kind in ("daily", "dawn"):
            self._key, times = began.date().isoformat(), times_of("day", began.replace(hour=0))
        else:
            offset = int((began.utcoffset() + ahead).total_seconds())
            self._key, times = key_of(began), {**times_of("" if kind == "own" else NIGHTLY, began), "offset_s": offset}
        run = self._put(self._key, state=state, attempts=1, host="other", token=1, started_ms=millis(began), **times)
        self._put(" ", run_key=self._key, run=run)

    def announced(self):
        night = self._night(-1)
        self._put("  ", key=key_of(night), host="other", declared="true", started_ms=millis(night), **times_of(NIGHTLY, night))

    def _night(self, days):
        return datetime.datetime.now(self._noon).replace(hour=3, minute=0, second=0, microsecond=0) + datetime.timedelta(days)

    def _put(self, record, **fields):
        value = urllib.parse.urlencode({"format": 1, **fields})
        self.direct.records.put(f".claviger/once/{self.name}/{record}", value, ttl=86400)
        return value

    def exit(self, status, cause="own"):
        self._key = "k"
        code = f"""
            client = claviger.connect(sys.argv[1], connect_timeout={LIMIT})
            def task(attempt):
                {BEFORE_EXIT[cause]}
                sys.exit({status})
            client.once(sys.argv[2], "k").run(task)
        """
        with python(code, self.server.url, self.name, first="import signal") as child:
            if cause == "loss":
                assert child.stdout.readline() == "began\n"
                self.server.revoke(self.name)
            errors = child.communicate(timeout=LIMIT)[1]
            assert child.returncode == int(status), errors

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
        failure = call.exception(LIMIT)
        word = failure.code if type(failure) is claviger.RejectedError else ENDS.get(type(failure))
        assert how == (word or ("ran" if call.result().ran else "skipped"))

    def suspend(self, host=None):
        only = [] if host is None else ["--new", "--host", socket.gethostname() if host == "here" else host]
        assert self.server.command("once", "pause", self.name, "--for", "1h", *only).returncode == 0

    def unsuspend(self):
        assert self.server.command("once", "resume", self.name).returncode == 0

    def abort(self, who):
        stop = self._threads.submit(self.server.command, "once", "stop", self.name)
        until(lambda: stop.done() or any(each["revoked"] for each in self.server.state(self.name)["holders"]))
        self.fail(who)
        assert stop.result(LIMIT).returncode == 0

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
        assert self._checked()["state"] == state

    def gaps(self, count):
        assert len(self._checked()["missed"]) == int(count)

    def _checked(self):
        [job] = [job for job in json.loads(self.server.command("once", "check", "--json").stdout)["jobs"] if job["name"] == self.name]
        return job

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
