"""Writes the directories of clusters of format 1 that ended at a bad moment. It needs the release d9fb36b6.

Some moments last for milliseconds. If one is missed, the fixture is refused, and make-data must run again."""
import base64
import shutil
import signal
import time
from collections.abc import Container
from pathlib import Path

import journal
from client import Client
from content import describe, name, nothing, start_cluster, write_state
from place import PATIENCE, Json, Place, Process, require, until

KIND = "cluster-accident"
SMALL_SNAPSHOTS = "-Dclaviger.cluster.snapshot-bytes=4000000"


def numbers(expected: Json, nodes: Container[str]) -> list[int]:
    return [number for number, node in enumerate(expected["members"]) if node in nodes]


def kill(servers: dict[str, Process]) -> None:
    for process in servers.values():
        process.kill()
    while servers:
        servers.popitem()[1].wait()


def freeze_all_but(servers: dict[str, Process], *running: str) -> None:
    for node in servers.keys() - running:
        servers[node].send_signal(signal.SIGSTOP)


def await_group(node: Path) -> None:
    """Returns within a millisecond of the moment at which a node gives its directory to a cluster."""
    file, end = node / "claviger.properties", time.monotonic() + PATIENCE
    while not (file.exists() and "group=" in file.read_text()):
        require(time.monotonic() < end, f"{node.name} joins no cluster")
        time.sleep(0.0005)


def finish(place: Place, nodes: list[int], expected: Json) -> None:
    """The history is left out, because it is not a part of the log, and an accident may cost events."""
    expected.update(kind=KIND, history=[])
    describe(place, nodes, expected)


def leave_tail(place: Place, data: Path, expected: Json, servers: dict[str, Process]) -> tuple[str, bytes]:
    """Kills all nodes while only the leader has a record. Returns the leader, and the key of the record."""
    leader = place.leader(place.url(numbers(expected, servers)), len(servers) - 1)
    client, key = Client(place), name("unconfirmed")
    client("connect", place.url(numbers(expected, [leader])))
    client("put", key, "BYTES", "", 0)
    client("delete", key)
    freeze_all_but(servers, leader)
    key += "-tail"
    client.send("put", key, "BYTES", base64.b64encode(b"never confirmed " * 128).decode(), 0)
    until(lambda: any(key.encode() in record.form for record in journal.records(data / leader)), "the tail")
    client.process.kill()
    kill(servers)
    return leader, key.encode()


def cluster_deposed(place: Place, data: Path) -> Json:
    """No snapshot. One former leader has a replaced entry in its journal, and another a tail that must be replaced."""
    expected, servers = start_cluster(place, data, place.port)
    members = expected["members"]
    write_state(place, [0, 1, 2], expected)
    for first in True, False:
        deposed, _ = leave_tail(place, data, expected, servers)
        servers = {node: place.serve_node(data, members, node) for node in members if node != deposed}
        place.leader(place.url(numbers(expected, servers)), 1)
        if first:
            servers[deposed] = place.serve_node(data, members, deposed)

            def is_replaced(node: Path = data / deposed) -> bool:
                entries = [record.entry for record in journal.records(node) if record.kind <= journal.MEMBERS]
                return len(set(entries)) < len(entries)
            until(is_replaced, "the replacement of the tail")
    write_state(place, numbers(expected, servers), expected)
    finish(place, numbers(expected, servers), expected)
    return {**expected, "deposed": deposed, "late": [min(servers)]}


def cluster_follower_lost(place: Place, data: Path) -> Json:
    """The leader has a snapshot and a torn end. One follower has received a snapshot, and lags. The other is gone."""
    expected, servers = start_cluster(place, data, place.port, SMALL_SNAPSHOTS)
    members = expected["members"]
    write_state(place, [0, 1, 2], expected)
    lagging = min(servers.keys() - {place.leader(place.url([0, 1, 2]), 2)})
    place.stop(servers.pop(lagging))
    client, current = Client(place), numbers(expected, servers)
    client("connect", place.url(current))
    client("fill", "filler", 9)
    client("close")
    returned = place.serve_node(data, members, lagging, SMALL_SNAPSHOTS)
    until(lambda: any(record.kind == journal.SNAPSHOT for record in journal.records(data / lagging)), "the snapshot")
    place.stop(returned)
    write_state(place, current, expected)
    finish(place, current, expected)
    leader, key = leave_tail(place, data, expected, servers)
    require(any((data / leader / "cluster/snapshot").iterdir()), "the leader has no snapshot")
    journal.tear(data / leader, key)
    lost, = members.keys() - {leader, lagging}
    shutil.rmtree(data / lost)
    return {**expected, "lagging": lagging, "lost": lost}


def cluster_adding(place: Place, data: Path) -> Json:
    """Only the leader and the new node have the entry of a `cluster add`."""
    expected, servers = start_cluster(place, data, place.port)
    write_state(place, [0, 1, 2], expected)
    finish(place, [0, 1, 2], expected)
    members, added = expected["members"], "new"
    members[added] = f"127.0.0.1:{place.port + 3}"
    servers[added] = place.serve_node(data, members, added)
    leader = place.leader(place.url([0, 1, 2]), 2)
    followers = sorted(servers.keys() - {leader, added})
    place.start(place.dist / "bin/claviger", "cluster", "add", f"{added}={members[added]}",
                "--url", place.url(numbers(expected, [leader])))
    await_group(data / added)
    freeze_all_but(servers, leader, added)
    time.sleep(3)
    kill(servers)
    found = [journal.last_members(data / node) for node in (leader, *followers)]
    require(found == [[4, 3], [3, 0], [3, 0]], f"the moment was missed: the members are {found}")
    return {**expected, "late": followers[:1]}


def found(place: Place, data: Path, expected: Json, last: str) -> Json:
    """Starts the founder `a` and two new nodes, and kills them when one of them has given its directory to the cluster."""
    members = {node: f"127.0.0.1:{place.port + number}" for number, node in enumerate("abc")}
    servers = {node: place.serve_node(data, members, node) for node in "bc"}
    # The founder waits for this node, so it does nothing before it is watched.
    servers["c"].send_signal(signal.SIGSTOP)
    servers["a"] = place.serve_node(data, members, "a")
    servers["c"].send_signal(signal.SIGCONT)
    await_group(data / last)
    kill(servers)
    require(journal.last_members(data / "a") == [1, 0], "the moment was missed: the founder has added the others")
    require(not (data / "c/claviger.properties").exists(), "the moment was missed: c was invited")
    return {**expected, "kind": KIND, "members": members}


def cluster_founding(place: Place, data: Path) -> Json:
    """The founder is the only member, and has written the first state. It has invited one of the two others."""
    return found(place, data, {**nothing(KIND), "tokens": None, "locks": [], "highest_token": int(time.time() * 1e6)}, "b")


def server_becoming_cluster(place: Place, data: Path) -> Json:
    """A single server has founded a cluster, but its data is not in the log of the cluster yet."""
    expected, process = nothing(KIND), place.serve(data / "a")
    write_state(place, [0], expected)
    finish(place, [0], expected)
    time.sleep(2)
    place.stop(process)
    expected = found(place, data, expected, "a")
    require(all(record.kind != journal.COMMAND for record in journal.records(data / "a")),
            "the moment was missed: the log of the cluster has the data")
    return expected


MAKERS = cluster_deposed, cluster_follower_lost, cluster_adding, cluster_founding, server_becoming_cluster
