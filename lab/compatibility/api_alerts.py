"""Lets a release and this build take turns at the same lines of `once check --on-change`."""
import json
import time
from collections.abc import Iterator
from pathlib import Path

import api_commands
from place import Place
from releases import Release

PREFIX = ".claviger/once/alerts-"
OPTIONS: list[list[str]] = [[], ["--with-keys"], ["--with-hosts"], ["--with-keys", "--with-hosts"]]
TROUBLED = ["failed", "host", "keyed", "schedules"]


def write_troubles(place: Place, url: str) -> None:
    def run(job: str, *options: str, program: str) -> None:
        api_commands.attempt(place, place.dist, url, "run", *options, f"alerts-{job}", "--", program)

    def put(key: str, value: str) -> None:
        place.quickly("kv", "put", "--url", url, "--literal", "--ttl", "1h", PREFIX + key, value)

    run("failed", "--once-per", "@yearly", program="false")
    run("keyed", "--once", "v1", program="false")
    run("host", "--once-per", "@yearly", program="true")
    run("host", "--once-per", "@yearly", program="./missing")
    for minutes in 100, 70, 40, 10:
        start = (int(time.time()) // 60 - minutes) * 60
        put(time.strftime("schedules/%Y-%m-%dT%H:%MZ", time.gmtime(start)),
            f"format=1&state=succeeded&attempts=1&host=a&token=1&started_ms={start}000&schedule=&zone="
            f"&scheduled_ms={start}000&next_ms={start + 3600}000&due_ms={start + 3900}000")


def messages(place: Place, url: str, options: list[str], turns: list[Path]) -> list[str]:
    """Returns the jobs that the checks have reported, each as often as it was."""
    file, sent = place.folder / "alerts.json", []
    for dist in turns:
        file.unlink(missing_ok=True)
        place.attempt_quickly(dist, "once", "check", "--url", url, "--json", "--on-change", f"cat >{file}", *options).expect(0, "check")
        names = [job["name"] for job in json.loads(file.read_text("utf-8"))["jobs"]] if file.exists() else []
        sent += [name.removeprefix("alerts-") for name in names if name.startswith("alerts-")]
    return sorted(sent)


def breaks(place: Place, release: Release, url: str) -> Iterator[str]:
    write_troubles(place, url)
    for number, options in enumerate(OPTIONS):
        pair = [release.dist, place.dist] if number % 2 else [place.dist, release.dist]
        if (sent := messages(place, url, options, pair * 2)) != TROUBLED:
            yield f"both versions of {' '.join(['once check --on-change', *options])} together report {sent}, not {TROUBLED}"
