"""Compares what programs get from the server of a release with what they get from the new one."""
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import api_alerts
import api_commands
import api_http
import api_jobs
import api_node
import api_openapi
import api_python
from api_facts import is_shown, lost
from place import ROOT, Failure, Json, Place, Process, distribution_in
from releases import Release


@contextmanager
def server(place: Place, dist: Path) -> Iterator[Process]:
    """Runs a server with an empty data directory. Otherwise, an old event or lock could hide a missing field."""
    try:
        yield place.start_server(dist, "--data-dir", "data", "--grpc-port", place.port + 7, "--http-port", place.port + 8,
                                 "--ipc-socket", place.folder / "socket")
    finally:
        place.kill_all()
        shutil.rmtree(place.folder / "data", ignore_errors=True)


def use_clients(place: Place, checkout: Path) -> set[str]:
    """Uses the commands and the packages for Python and Node of a checkout."""
    dist = distribution_in(checkout)
    found = api_commands.use(place, dist, place.url(), api_commands.SCRIPT)
    for program, *words in (["tcpnetlock_do", "--host", "127.0.0.1", "--port", str(place.port + 6), "--", "true"],
                            ["ldlm-lock", "-s", "socket", "list"]):
        result = place.attempt(dist / "bin" / program, *words, java=api_commands.java_options(place, dist))
        found.add(f"{program}: status {result.status}")
    address = api_http.address(place)
    return found | api_python.use(place, checkout, address) | api_node.use(place, checkout, address)


def use_new(place: Place) -> set[str]:
    """Returns the facts of the new server with the new clients."""
    with server(place, place.dist):
        return use_clients(place, ROOT) | api_http.use(place)


def description(place: Place, dist: Path) -> Json:
    with server(place, dist):
        return api_http.description(place)


def openapi_breaks(place: Place, release: Release) -> Iterator[str]:
    old = description(place, release.dist)
    yield from api_openapi.compare(old, description(place, place.dist), release.docs)
    print(f"      compared {len(api_openapi.Description(old).parts)} facts")


def breaks(place: Place, release: Release) -> Iterator[str]:
    with server(place, release.dist) as old:
        clients, http = use_clients(place, release.checkout), api_http.use(place)
        yield from (f"old server: {text}" for text in api_jobs.breaks(place, release, place.url()))
        job = api_commands.Job(place, release, place.url())
        place.stop(old)
        try:
            place.serve(place.folder / "data")
            job.finish()
        except Failure as failure:
            yield f"an upgrade while a job holds a lock: {failure}"
    try:
        yield from lost("new clients, new server", {fact for fact in clients | http if is_shown(fact, release.docs)}, use_new(place))
    except Failure as failure:
        yield f"new clients, new server: {failure}"
    try:
        with server(place, place.dist):
            yield from lost("old clients, new server", clients, use_clients(place, release.checkout))
            yield from api_alerts.breaks(place, release, place.url())
    except Failure as failure:
        yield f"old clients, new server: {failure}"
    print(f"      compared {len(clients)} facts of clients, and {len(http)} of HTTP calls and metrics")
