"""Lets the clients of a release and of this checkout take turns at periodic jobs."""
import json
from collections.abc import Iterator
from pathlib import Path

import api_commands
import missed_runs
from place import Place
from releases import Release


def breaks(place: Place, release: Release, url: str) -> Iterator[str]:
    """One client fails, the other takes over, and the first must find that success. So must the new check."""
    for name, first, second in ("old-first", release.dist, place.dist), ("new-first", place.dist, release.dist):
        results = [api_commands.attempt(place, dist, url, "run", "--once-per", "month", name, "--",
                                        "sh", "-c", "echo $CLAVIGER_ATTEMPT; [ $CLAVIGER_ATTEMPT = 2 ]")
                   for dist in (first, second, first)]
        if [(status, out) for status, out, _ in results] != [(1, "1\n"), (0, "2\n"), (0, "")]:
            yield f"the shared job {name}: {results}"
        listed = api_commands.attempt(place, release.dist, url, "once", "ls", "--json", name).expect(0, "once ls")
        if [run["state"] for run in json.loads(listed)["runs"]] != ["succeeded"]:
            yield f"the old client lists the shared job {name} as {listed}"
        status, out, _ = place.attempt_quickly(place.dist, "once", "check", "--url", url, name)
        if status != 0 or name not in out:
            yield f"the check of the shared job {name} says: {out}"
    yield from starts_and_mutes(place, release, url)
    yield from gaps(place, release, url)


def gaps(place: Place, release: Release, url: str) -> Iterator[str]:
    """The old client takes the record of a gap for no run, and removes it with its job."""
    missed_runs.write(place, url, "gap")
    [job] = json.loads(api_commands.attempt(place, release.dist, url, "once", "check", "--json", "gap").expect(0, "once check"))["jobs"]
    runs = json.loads(api_commands.attempt(place, release.dist, url, "once", "ls", "--json", "gap").expect(0, "once ls"))["runs"]
    api_commands.attempt(place, release.dist, url, "once", "forget", "gap", "--all").expect(0, "once forget")
    left = place.attempt_quickly(place.dist, "kv", "list", "--url", url, ".claviger/once/gap/").out
    if (job["state"], len(runs)) != ("ok", 1) or "once/gap/" in left:
        yield f"with a gap, the old client finds {job} and {runs}, and leaves {left}"


def starts_and_mutes(place: Place, release: Release, url: str) -> Iterator[str]:
    """The old client takes neither the record of a failed start nor a mute for a run, and an extra run changes nothing."""
    def run(dist: Path, *words: str) -> tuple[int, str]:
        status, out, _ = api_commands.attempt(place, dist, url, "run", "--once-per", "month", "started", *words)
        return status, out

    count = "--", "printenv", "CLAVIGER_ATTEMPT"
    failed = run(place.dist, "--", "/none/job")
    api_commands.attempt(place, place.dist, url, "once", "mute", "started", "--for", "1h").expect(0, "once mute")
    results = [failed, run(release.dist, *count), run(place.dist, *count), run(place.dist, "--again", "--", "false"),
               run(release.dist, *count)]
    if results != [(127, ""), (0, "1\n"), (0, ""), (1, ""), (0, "")]:
        yield f"the shared job with a failed start: {results}"
    listed = api_commands.attempt(place, release.dist, url, "once", "ls", "--json", "started").expect(0, "once ls")
    if [each["state"] for each in json.loads(listed)["runs"]] != ["succeeded"]:
        yield f"the old client lists the job with a failed start as {listed}"
