"""Runs clients/job-checks.txt, which describes the steps, through the checks of Python and of the command line."""

import asyncio
import datetime
import json
import re
import time
import urllib.parse

import pytest
from claviger._commands.runner import CommandRunner
from claviger.testing import MemoryServer
from servers import PACKAGE

CASES = [each.splitlines() for each in (PACKAGE.parent / "job-checks.txt").read_text("utf-8").split("\n\n")[1:]]
DAY = 86400


def text_of(seconds, pattern):
    return datetime.datetime.fromtimestamp(seconds, datetime.UTC).strftime(pattern)


def times(start, end, due):
    return {"scheduled_ms": 1000 * start, "next_ms": 1000 * end, "due_ms": 1000 * due}


class Job:
    def __init__(self, client, name, now):
        self.client, self.name, self.now = client, name, now
        self.runs, self.leases, self.has_warning = {}, [], False
        self.missed_runs, self.text, self.rows = 0, "", None

    def perform(self, verb, *words):
        getattr(self, "is_" if verb == "is" else verb.replace("-", "_"))(*words)

    def run(self, minutes, state, *words):
        options = dict(word.partition("=")[::2] for word in words)
        self._write_run(*self._scheduled(minutes, options), state, options)

    def day(self, days, state, *words):
        start = (self.now // DAY + int(days)) * DAY
        fields = {"schedule": "day", "zone": "UTC", **times(start, start + DAY, start + 2 * DAY), "started_ms": 1000 * start}
        self._write_run(text_of(start, "%Y-%m-%d"), fields, state, dict.fromkeys(words))

    def keyed(self, key, state, *words):
        self._write_run(key, {"started_ms": self._millis(-10)}, state, {"by-hand": "", **dict(word.split("=") for word in words)})

    def failures(self, host, count):
        attempt = {"key": "k", "attempt": 1, "host": host, "time_ms": self._millis(-5), "status": 1, "open": "true"}
        self._write("     ", {"keep_ms": 1000 * DAY, **{f"{at}.{name}": value for at in range(int(count)) for name, value in attempt.items()}})

    def gap(self, after, until, *words):
        if "day" in words:
            start, end = ((self.now // DAY + int(days)) * DAY for days in (after, until))
            key, fields = text_of(start, "%Y-%m-%d"), {"schedule": "day", "zone": "UTC", **times(start, start + DAY, start + 2 * DAY)}
        else:
            key, fields = self._scheduled(after, dict.fromkeys(words))
            end = self._scheduled(until, dict.fromkeys(words))[1]["scheduled_ms"] // 1000
        self._write(f"      {fields['next_ms']}", {"key": key, **fields, "until_ms": 1000 * end})

    def missed(self, count, *words):
        self.missed_runs, self.text = int(count), " ".join(words)

    def warns(self):
        self.has_warning = True

    def summary(self):
        newest, successes = max(self.runs), [key for key, run in self.runs.items() if "state=succeeded" in run]
        fields = {"run_key": newest, "run": self.runs[newest]}
        if successes and max(successes) != newest:
            fields.update(success_key=max(successes), success=self.runs[max(successes)])
        self._write(" ", fields)

    def start(self, minutes, *words):
        options = dict(word.partition("=")[::2] for word in words)
        key, fields = self._scheduled(minutes, options)
        fields.update(key=key, host="web1", declared=str("declared" in options).lower())
        fields.update({"error": options["error"]} if "error" in options else {})
        self._write(".item/check/  " if "note" in options else "  ", fields)

    def keyed_start(self, key):
        self._write(".item/check/    ", {"key": key, "host": "web1", "started_ms": self._millis(-5), "error": "no", "status": 127})

    def mute(self, minutes):
        self._write(".item/check/   ", {"until_ms": self._millis(minutes)})

    def pause(self, since, until, host=""):
        fields = {"host": host, "since_ms": self._millis(since), "until_ms": self._millis(until), "note": "ada: <b>"}
        self._write(".item/check/     ", {f"0.{name}": value for name, value in fields.items()})

    def timeline(self, minutes, *rows):
        self.rows = minutes, [row.replace("_", " ") for row in rows]

    def raw(self, key, value):
        self.client.records.put(f".claviger/once/{self.name}/{key.replace('_', ' ')}", value, ttl=DAY)

    def is_(self, state, succeeded=None):
        self.by_name = self.among_all = state, bool(succeeded)

    def named(self, state, succeeded=None):
        self.by_name, self.among_all = (state, bool(succeeded)), None

    def _millis(self, minutes):
        return 1000 * (self.now + 60 * int(minutes))

    def _scheduled(self, minutes, options):
        start, gap = self._millis(minutes) // 1000, 60 * int(options.get("gap", 60))
        start -= start % 3600 if "cron" in options else 0
        schedule = {"schedule": "0 * * * *", "zone": "UTC"} if "cron" in options else {"schedule": "", "zone": ""}
        schedule.update({"schedule": options["schedule"].replace("_", " ")} if "schedule" in options else {})
        return text_of(start, "%Y-%m-%dT%H:%MZ"), {**schedule, **times(start, start + gap, start + gap + 300), "started_ms": 1000 * start}

    def _write_run(self, key, fields, state, options):
        if "by-hand" in options or "old" in options:
            fields = {"started_ms": fields["started_ms"]}
        if "held" in options:
            self.leases.append(self.client.lock(self.name).acquire())
        fields = {"state": state, "attempts": 1, "host": "web1", "token": self.leases[0].token if self.leases else 1, **fields}
        fields.update({"deadline_ms": self._millis(options["deadline"])} if "deadline" in options else {})
        fields.update({"retry_ms": self._millis(options["retry"])} if "retry" in options else {})
        fields.update({"again": "true"} if "again" in options else {})
        fields.update({"attempts": 2**31 - 1, "stopped": 1, "reason": "stopped by ada"} if "stopped" in options else {})
        fields.update({"watched": "false"} if "unwatched" in options else {})
        fields.update({"keep_ms": 60_000 * int(options["keep"])} if "keep" in options else {})
        self.runs[key] = urllib.parse.urlencode({"format": 1, **fields})
        if "copy" not in options:
            self._write(key, fields, None if "by-hand" in options else DAY)

    def _write(self, key, fields, ttl=DAY):
        self.client.records.put(f".claviger/once/{self.name}/{key}", urllib.parse.urlencode({"format": 1, **fields}), ttl=ttl)


@pytest.fixture
def jobs(client, name):
    written = [Job(client, f"{name}/{case[0]}", int(time.time()) // 60 * 60) for case in CASES]
    for job, case in zip(written, CASES):
        for line in case[1:]:
            job.perform(*line.split())
    yield written
    for job in written:
        for lease in job.leases:
            lease.release()


def test_O11_python_and_java_agree_on_each_case(client, server, name, jobs):
    warned, cases = {job.name for job in jobs if job.has_warning}, {job.name: job for job in jobs}

    def of_python(*names):
        own = [job for job in client.check_jobs(*names) if job.name.startswith(name)]
        assert {job.name for job in own if job.warnings} == warned
        for job in own:
            assert job.missed_runs == cases[job.name].missed_runs and cases[job.name].text in job.details, job
        return {job.name: (job.state, job.last_success is not None) for job in own}

    def of_java(*names):
        found = json.loads(server.command("once", "check", "--json", *names).stdout)["jobs"]
        own = [job for job in found if job["name"].startswith(name)]
        assert {job["name"] for job in own if job["troubled_hosts"] or job["schedule_warning"]} == warned
        for job in own:
            case = cases[job["name"]]
            assert sum(len(gap["keys"]) or 1 for gap in job["missed"]) == case.missed_runs and case.text in job["details"], job
        return {job["name"]: ("paused" if job["paused"] else "muted" if job["muted"] else job["state"], job["last_success"] is not None) for job in own}

    for check in of_java, of_python:
        assert check() == {job.name: job.among_all for job in jobs if job.among_all}, check.__name__
        assert check(*(job.name for job in jobs)) == {job.name: job.by_name for job in jobs}, check.__name__


def test_O55_python_and_java_agree_on_each_timeline(client, server, jobs):
    def states(lines):
        return [re.split(" {2,}", line)[2] for line in lines[1:]]

    cases = [job for job in jobs if job.rows]
    assert cases
    for job in cases:
        minutes, rows = job.rows
        printed = []
        options = {"command": "once", "action": "ls", "prefix": job.name, "since": 60 * int(minutes)}
        assert CommandRunner(client, printed.append, printed.append).run(options, schema_name=str) == 0
        of_java = server.command("once", "ls", "--since", f"{minutes}m", job.name).stdout.splitlines()
        assert states(printed) == states(of_java) == rows
        assert not any("2147483647" in line.replace(",", "") for line in printed + of_java)


def test_O11_a_check_follows_a_job_from_its_absence_to_a_missed_run():
    with MemoryServer() as server:
        client = server.connect()
        assert [(job.name, job.state, job.needs_attention) for job in client.check_jobs()] == [("(all jobs)", "missing", True)]
        client.once_per("archive", "week", zone=datetime.UTC).run(lambda _: None)
        report = client.once_per("report", "hour", record_error_messages=True)
        with pytest.raises(KeyError):
            report.run(lambda _: {}["sales"])
        failed, fine = client.check_jobs()
        assert (failed.name, failed.state, failed.last_success) == ("report", "failed", None) and "KeyError" in failed.details
        assert (fine.state, fine.details, fine.needs_attention) == ("ok", "", False)
        assert abs(fine.last_success.timestamp() - time.time()) < 600
        server.advance(7200)
        [overdue] = asyncio.run(client.check_jobs_async("report"))
        assert overdue.state == "overdue" and overdue.details.startswith("no run since it was due at")
        with pytest.raises(TypeError, match="name"):
            client.check_jobs(["report"])


def test_O47_a_start_records_the_runs_that_were_missed_or_have_failed():
    with MemoryServer() as server:
        client = server.connect()
        report = client.once_per("report", "hour")
        report.run(lambda _: None)
        server.advance(3600)
        with pytest.raises(KeyError):
            report.run(lambda _: {}["sales"])
        assert client.check_jobs()[0].missed_runs == 0
        server.advance(7200)
        report.run(lambda _: None)
        [job] = client.check_jobs()
        assert (job.state, job.missed_runs, job.needs_attention) == ("ok", 2, False)
