"""Writes and checks the record of a gap between the runs of a job."""
import json
import urllib.parse

from place import Json, Place, require

# A run of `--once-per @yearly` in 2020, which no command can make today.
SUCCESS = ("format=1&state=succeeded&attempts=1&host=web1&token=1&started_ms=1577836800000&duration_ms=1&schedule=0+0+1+1+*&zone=UTC"
           "&scheduled_ms=1577836800000&next_ms=1609459200000&due_ms=1609459500000")
FIRST_KEY = "2021-01-01T00:00Z"


def write(place: Place, url: str, job: str) -> Json:
    """Returns the missed runs."""
    summary = urllib.parse.urlencode({"format": 1, "run_key": "2020-01-01T00:00Z", "run": SUCCESS})
    place.claviger("kv", "put", "--url", url, "--literal", f".claviger/once/{job}/ ", summary)
    place.run("env", "TZ=UTC", place.dist / "bin/claviger", "run", "--url", url, "--once-per", "@yearly", job, "--", "true")
    missed = found(place, url, job)
    require([gap["keys"][0] for gap in missed] == [FIRST_KEY], f"the gap was not recorded: {missed}")
    return missed


def found(place: Place, url: str, job: str) -> Json:
    return json.loads(place.attempt_quickly(place.dist, "once", "check", "--url", url, "--json", job).out)["jobs"][0]["missed"]


def check(place: Place, url: str, expected: Json) -> None:
    missed = found(place, url, expected["job"])
    require(missed == expected["gaps"], f"the missed runs are {missed}")
