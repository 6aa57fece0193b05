"""Finds the programs that lab/bench/peers measures, and starts them on free ports of loopback."""

from __future__ import annotations

import re
import socket
import subprocess
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from peers_disk import SlowDisk
from peers_processes import Processes
from peers_settings import CLUSTERS, Settings
from support import Failure, Postgres, Server, environment, free_port, shell, temporary_folder

VERSION_COMMANDS = {"redis": "redis-server --version", "postgres": "initdb --version", "etcd": "etcd --version"}
RELAY_FLAGS = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmn256m"]
QUIET_LOGGING = "-Dslf4j.internal.verbosity=ERROR"


class Service(NamedTuple):
    address: str  # of the leader, as CycleLoad wants it
    pids: list[int]
    jvms: int = 0


class Programs:
    """The distributions of Claviger, and the peers that this machine has or can fetch."""

    def __init__(self, settings: Settings) -> None:
        script = 'build_lab; build_distribution; echo "$JAVA"; echo "$CLASSPATH"; realpath "$DIST"'
        self.java, self.class_path, dist = shell(script, DIST=str(settings.dist or "")).splitlines()
        self.builds = {"claviger": Path(dist), **({"base": settings.base} if settings.base else {})}
        self.variables: dict[str, dict[str, str]] = {}
        self.version: dict[str, str] = {}
        for peer in settings.peers:
            try:
                self.find(peer)
            except Failure:
                if settings.peers_are_required:
                    raise Failure(f"PEERS names {peer}, which is missing") from None
                print(f"skip: {peer}: it is not installed, and cannot be fetched")

    def find(self, peer: str) -> None:
        if peer == "zookeeper":
            jar = re.search(r"/zookeeper-([0-9.]+)\.jar", self.class_path)
            if not jar:
                raise Failure
            self.version[peer] = jar[1]
            return
        self.variables[peer] = peer_variables(peer)
        self.version[peer] = re.findall(r"[0-9]+\.[0-9.]+", shell(VERSION_COMMANDS[peer], **self.variables[peer]))[0]

    def among(self, peers: Iterable[str]) -> list[str]:
        return [peer for peer in peers if peer in self.version]

    def versions(self) -> str:
        return "measured: " + ", ".join(f"{name} {what}" for name, what in [*self.builds.items(), *self.version.items()])


def peer_variables(peer: str) -> dict[str, str]:
    """Returns the variables with which the programs of a peer are found."""
    return dict(zip(["PATH", "LD_LIBRARY_PATH"], shell(f'find_peer {peer}; echo "$PATH"; echo "${{LD_LIBRARY_PATH:-}}"').split("\n")))


def free_ports(count: int) -> list[int]:
    return [free_port() for _ in range(count)]


def start_redis(processes: Processes, port: int, *options: str, **variables: str) -> subprocess.Popen[bytes]:
    command = ["redis-server", "--port", port, "--bind", "127.0.0.1", "--dir", processes.folder, "--save", "", *options]
    redis = processes.start("redis", *command, **variables)
    processes.wait_for("redis", lambda: b"PONG" in ask(port, b"PING\r\nQUIT\r\n"))
    return redis.process


def ask(port: int, request: bytes) -> bytes:
    """Sends a request after which the server closes the connection, and returns the answer."""
    with socket.create_connection(("127.0.0.1", port), timeout=5) as connection:
        connection.sendall(request)
        return b"".join(iter(lambda: connection.recv(65536), b""))


class Servers:
    def __init__(self, settings: Settings, programs: Programs, processes: Processes, disk: SlowDisk | None = None) -> None:
        self.settings, self.programs, self.processes = settings, programs, processes
        self.folder, self.disk = processes.folder, disk
        self.disk_variables = disk.variables if disk else {}

    def delay_syncs(self, millis: int) -> None:
        if self.disk:
            self.disk.delay(millis)

    def relayed(self, name: str, setting: str, ports: list[int]) -> list[int]:
        """Returns the ports at which the nodes reach each other."""
        if not CLUSTERS.get(setting):
            return ports
        command = [self.programs.java, *RELAY_FLAGS, "io.claviger.lab.bench.client.NodeRelays"]
        command += [f"distance={CLUSTERS[setting]}", "ports=" + ",".join(map(str, ports))]
        relays = self.processes.start_piped(f"{name}-relays", *command, CLASSPATH=self.programs.class_path)
        assert relays.stdout
        if not (line := relays.stdout.readline()):
            raise Failure(f"the relays of {name} failed, see above")
        return [int(port) for port in line.split()]

    def start(self, name: str, setting: str) -> Service:
        """Returns when the service accepts clients."""
        if name in self.programs.builds:
            return self.claviger_cluster(name, setting) if setting in CLUSTERS else self.claviger(name, setting)
        return {"redis": self.redis, "postgres": self.postgres, "etcd": self.etcd, "zookeeper": self.zookeeper}[name](setting)

    def start_client(self, name: str, server: Service) -> subprocess.Popen[bytes]:
        service, options, class_path = name, [], self.programs.class_path
        if dist := self.programs.builds.get(name):
            jars = [str(jar) for module in ("core", "client") for jar in dist.glob(f"lib/claviger-{module}-*.jar")]
            service, class_path = "claviger", ":".join([*jars, class_path])
            options = self.settings.client_opts.replace("{name}", f"{name}-client").split()
        java = [self.programs.java, QUIET_LOGGING, *self.settings.client_flags, *options]
        query = f"?{self.settings.url_options}" if name == "claviger" and self.settings.url_options else ""
        load = [f"service={service}", f"at={server.address}{query}", "server-pid=" + ",".join(map(str, server.pids))]
        command = [*java, "io.claviger.lab.bench.client.CycleLoad", *load]
        return self.processes.start_piped(f"{name}-client", *command, CLASSPATH=class_path)

    def serve(self, build: str, name: str, options: list[object]) -> Server:
        java_options = self.settings.server_opts.replace("{name}", name)
        return self.processes.serve(name, self.programs.builds[build], *options, CLAVIGER_JAVA_OPTS=java_options, **self.disk_variables)

    def claviger(self, build: str, setting: str) -> Service:
        name = f"{build}-{setting}"
        options: list[object] = [] if setting == "memory" else ["--data-dir", self.folder / name]
        if setting == "idle":
            # The path of a socket must be short.
            sockets = self.processes.endings.enter_context(temporary_folder())
            options += ["--grpc-port", 0, "--http-port", 0, "--ipc-socket", sockets / "socket"]
        server = self.serve(build, name, options)
        return Service(server.url, [server.pid], jvms=1)

    def claviger_cluster(self, build: str, setting: str) -> Service:
        ports = free_ports(6)
        urls = {node: f"claviger://127.0.0.1:{port}" for node, port in zip("abc", ports)}
        members = ",".join(f"{node}=127.0.0.1:{port}" for node, port in zip("abc", self.relayed(build, setting, ports[3:])))
        pids = []
        for node, port, node_port in zip("abc", ports, ports[3:]):
            name = f"{build}-node-{node}"
            options = ["--node", node, "--cluster", members, "--data-dir", self.folder / name, "--text-port", port]
            options += ["--node-listen", f"127.0.0.1:{node_port}"] if CLUSTERS[setting] else []
            pids.append(self.serve(build, name, options).pid)

        def leader() -> str | None:
            command = [str(self.programs.builds[build] / "bin/claviger"), "cluster", "status", "--url", urls["a"]]
            status = subprocess.run(command, env=environment(), capture_output=True, text=True).stdout
            roles = re.findall(r"^(\w) +\S+ +(leads|follows)\b", status, re.MULTILINE)
            return next((node for node, role in roles if role == "leads"), None) if len(roles) == 3 else None

        return Service(urls[self.processes.wait_for(f"a leader of {build}", leader)], pids, jvms=3)

    def redis(self, setting: str) -> Service:
        port, storage = free_port(), ["no"] if setting == "memory" else ["yes", "--appendfsync", "always"]
        redis = start_redis(self.processes, port, "--appendonly", *storage, **self.programs.variables["redis"], **self.disk_variables)
        return Service(str(port), [redis.pid])

    def postgres(self, _: str) -> Service:
        # Advisory locks write nothing, and the server may run as a user who cannot enter the folder of the others.
        folder = self.processes.endings.enter_context(temporary_folder())
        database = self.processes.endings.enter_context(Postgres(folder / "postgres", self.programs.variables["postgres"]))
        return Service(database.url, [database.pid])

    def etcd(self, setting: str) -> Service:
        nodes = "abc" if setting in CLUSTERS else "a"
        free = free_ports(2 * len(nodes))
        ports, node_ports = free[: len(nodes)], free[len(nodes) :]
        peer_urls = {node: f"http://127.0.0.1:{port}" for node, port in zip(nodes, self.relayed("etcd", setting, node_ports))}
        members = ",".join(f"{node}={url}" for node, url in peer_urls.items())
        pids = []
        for node, port, node_port in zip(nodes, ports, node_ports):
            url = f"http://127.0.0.1:{port}"
            command = ["etcd", "--name", node, "--data-dir", self.folder / f"etcd-{node}", "--initial-cluster", members]
            command += ["--listen-client-urls", url, "--advertise-client-urls", url]
            command += ["--listen-peer-urls", f"http://127.0.0.1:{node_port}", "--initial-advertise-peer-urls", peer_urls[node]]
            pids.append(self.processes.start(f"etcd-{node}", *command, **self.programs.variables["etcd"]).pid)
        leader = self.leader("etcd", ports, b"GET /metrics HTTP/1.0\r\n\r\n", b"\netcd_server_is_leader 1", b"_has_leader 1")
        return Service(str(leader), pids)

    def zookeeper(self, _: str) -> Service:
        free = free_ports(9)
        members = [f"server.{i + 1}=127.0.0.1:{free[3 + i]}:{free[6 + i]}" for i in range(3)]
        pids = []
        for number, port in enumerate(free[:3], 1):
            data = self.folder / f"zookeeper-{number}"
            data.mkdir()
            (data / "myid").write_text(f"{number}\n")
            # The times and the heap are those of ZooKeeper's distribution.
            lines = ["tickTime=2000", "initLimit=10", "syncLimit=5", f"dataDir={data}", "admin.enableServer=false"]
            lines += [f"clientPort={port}", "clientPortAddress=127.0.0.1", *members]
            (data / "zoo.cfg").write_text("\n".join(lines))
            command = [self.programs.java, "-Xmx1000m", "org.apache.zookeeper.server.quorum.QuorumPeerMain", data / "zoo.cfg"]
            pids.append(self.processes.start(data.name, *command, CLASSPATH=self.programs.class_path).pid)
        return Service(str(self.leader("zookeeper", free[:3], b"srvr", b"Mode: leader", b"Mode: ")), pids, jvms=3)

    def leader(self, name: str, ports: list[int], request: bytes, leads: bytes, has_joined: bytes) -> int:
        """Waits until all nodes have joined, and returns the port of the leader."""

        def probe() -> int | None:
            answers = {port: ask(port, request) for port in ports}
            if not all(has_joined in answer for answer in answers.values()):
                return None
            return next((port for port, answer in answers.items() if leads in answer), None)

        return self.processes.wait_for(f"a leader of {name}", probe)
