"""Lets the clients of a release and of this checkout take turns at periodic jobs."""
import json
from collections.abc import Iterator

import api_commands
from place import Place
from releases import Release


def breaks(place: Place, release: Release, url: str) -> Iterator[str]:
    """One client fails, the other takes over, and the first must find that success. So must the new check."""
    if not release.includes("cdc70433"):
        return
    for name, first, second in ("old-first", release.dist, place.dist), ("new-first", place.dist, release.dist):
        results = [api_commands.attempt(place, dist, url, "run", "--once-per", "month", name, "--",
                                        "sh", "-c", "echo $CLAVIGER_ATTEMPT; [ $CLAVIGER_ATTEMPT = 2 ]")
                   for dist in (first, second, first)]
        if [(status, out) for status, out, _ in results] != [(1, "1\n"), (0, "2\n"), (0, "")]:
            yield f"the shared job {name}: {results}"
        listed = api_commands.attempt(place, release.dist, url, "once", "ls", "--json", name).expect(0, "once ls")
        if [run["state"] for run in json.loads(listed)["runs"]] != ["succeeded"]:
            yield f"the old client lists the shared job {name} as {listed}"
        status, out, _ = place.attempt_quickly(place.dist, "once", "check", "--url", url)
        if status != 0 or name not in out:
            yield f"the check of the shared job {name} says: {out}"
