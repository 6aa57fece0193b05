"""Writes and checks the records that only `claviger once check` reads: starts, gaps, mutes and reported jobs."""
import json

import client
import jobs
import missed_runs
from content import name
from place import Json, Place, require

MISSING = "/none/größe"
# The key of the reported jobs is a digest of these options, so they must never change.
ON_CHANGE = "once", "check", "--json", "--on-change", "cat >changes.json"


def fail_to_start(place: Place, url: str, job: str, *options: str) -> None:
    place.claviger("run", "--url", url, *options, job, "--", MISSING, status=127)


def check_failed_start(place: Place, url: str, job: str) -> None:
    [found] = json.loads(place.quickly("once", "check", "--url", url, "--json", job, status=1))["jobs"]
    require(MISSING in (found["failure"] or ""), f"the failed start of {job} is forgotten: {found['details']}")


def on_change(url: str, names: Json) -> list[str]:
    return [*ON_CHANGE, "--url", url, names["reported"], names["muted"]]


def take_message(place: Place) -> dict[str, str]:
    """Returns the states of the jobs that the last check has passed to its command."""
    file = place.folder / "changes.json"
    changed = json.loads(file.read_text("utf-8"))["jobs"] if file.exists() else []
    file.unlink(missing_ok=True)
    return {job["name"]: job["state"] for job in changed}


def require_message(place: Place, url: str, names: Json, wanted: dict[str, str], when: str) -> None:
    place.quickly(*on_change(url, names))
    sent = take_message(place)
    require(sent == wanted, f"{when}, --on-change reports {sent}, not {wanted}")


def write_starts(place: Place, url: str, names: Json) -> None:
    fail_to_start(place, url, names["unstarted"], "--once-per", f"{jobs.SCHEDULE}; 0 10 * * 6,0")
    fail_to_start(place, url, names["unstarted-key"], "--once", "v1")
    for _ in range(3):
        jobs.run_periodic(place, url, names["idle"], "@yearly", 0)
    holder = client.shared(place)
    holder("connect", url)
    holder.take(names["blocked"])
    place.claviger("run", "--url", url, "--once-per", jobs.SCHEDULE, "--tolerance", "2h", "--no-wait", names["blocked"], "--", "true",
                   status=123)
    holder("close")


def write_reports(place: Place, url: str, names: Json) -> None:
    """Reports two jobs, and then mutes one. They are not periodic, so their states do not depend on the day of the check."""
    place.claviger("run", "--url", url, "--once", "v1", names["reported"], "--", "true")
    failed = {names["reported"]: "failed", names["muted"]: "failed"}
    for job in failed:
        place.claviger("run", "--url", url, "--once", "v2", job, "--", "false", status=1)
    require_message(place, url, names, failed, "after two failures")
    place.quickly("once", "mute", "--url", url, names["muted"], "--for", f"{50 * 365}d")
    require_message(place, url, names, {}, "after a mute")


def report_all(place: Place, url: str) -> dict[str, str]:
    """Returns the message of a check without names. Its periodic jobs become overdue some day, so compare only a part of it."""
    place.quickly(*ON_CHANGE, "--url", url)
    return take_message(place)


def write_reports_of_all(place: Place, url: str, names: Json) -> None:
    """Reports missed runs, and a job with a key that the check does not name. 0.8.0 has stored both under a prefix of their own."""
    place.claviger("run", "--url", url, "--once", "v1", names["unnamed"], "--", "false", status=1)
    sent = report_all(place, url)
    require((sent.get(names["unnamed"]), sent.get(names["missed"])) == ("failed", "ok"), f"--on-change without names reports {sent}")


def check_reports_of_all(place: Place, url: str, names: Json) -> None:
    sent = report_all(place, url)
    require(names["unnamed"] not in sent and sent.get(names["missed"]) != "ok", f"--on-change repeats an old message: {sent}")
    place.claviger("run", "--url", url, "--once", "v1", names["unnamed"], "--", "true")
    require(report_all(place, url).get(names["unnamed"]) == "ok", "--on-change has forgotten an open alert, and reports no recovery")


def write(place: Place, url: str, expected: Json) -> None:
    """Call it before `jobs.write`, which describes the records and the runs of all jobs."""
    names = {purpose: name(purpose) for purpose in ("unstarted", "unstarted-key", "idle", "blocked", "reported", "muted", "missed", "unnamed")}
    write_starts(place, url, names)
    write_reports(place, url, names)
    expected["missed_runs"] = {"job": names["missed"], "gaps": missed_runs.write(place, url, names["missed"])}
    write_reports_of_all(place, url, names)
    states = jobs.states(place, url, list(names.values()))
    for purpose, field in ("unstarted", "schedule"), ("idle", "idle_starts"), ("blocked", "due"), ("muted", "muted_until"):
        require(states[names[purpose]][field], f"the job {names[purpose]} has no {field}")
    expected["alerts"] = {"names": names, "states": states}


def check(place: Place, url: str, names: Json) -> None:
    """Requires that failed starts fail the check, that a mute lets it pass, and that only changes are reported."""
    reported, muted = names["reported"], names["muted"]
    for purpose in "unstarted", "unstarted-key":
        check_failed_start(place, url, names[purpose])
    require(place.attempt_quickly(place.dist, "once", "check", "--url", url, muted).status == 0, "a muted job fails the check")
    # A check during the mute would note the mute again.
    place.quickly("once", "mute", "--url", url, muted, "--for", "0")
    require_message(place, url, names, {muted: "failed"}, "at the end of a mute")
    place.claviger("run", "--url", url, "--once", "v2", reported, "--", place.dist / "bin/claviger", *on_change(url, names))
    require(not take_message(place), "--on-change has forgotten the last success, and takes a running attempt for a recovery")
    require_message(place, url, names, {reported: "ok"}, "after a success")
    if "unnamed" in names:
        check_reports_of_all(place, url, names)
