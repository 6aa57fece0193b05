"""Finds the programs that lab/bench/peers measures, and starts them on free ports of loopback."""

from __future__ import annotations

import os
import re
import socket
import subprocess
import tempfile
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from peers_disk import SlowDisk
from peers_processes import ROOT, Failure, Processes, free_ports, shell, without_claviger_settings
from peers_settings import CLUSTERS, Settings

VERSION_COMMANDS = {"redis": "redis-server --version", "postgres": "initdb --version", "etcd": "etcd --version"}
RELAY_FLAGS = ["-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmn256m"]
QUIET_LOGGING = "-Dslf4j.internal.verbosity=ERROR"


class Server(NamedTuple):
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
        script = f'find_peer {peer}; echo "$PATH"; echo "${{LD_LIBRARY_PATH:-}}"; {VERSION_COMMANDS[peer]}'
        path, libraries, version = shell(script).splitlines()[:3]
        self.variables[peer] = {"PATH": path, "LD_LIBRARY_PATH": libraries}
        self.version[peer] = re.findall(r"[0-9]+\.[0-9.]+", version)[0]

    def among(self, peers: Iterable[str]) -> list[str]:
        return [peer for peer in peers if peer in self.version]

    def versions(self) -> str:
        return "measured: " + ", ".join(f"{name} {what}" for name, what in [*self.builds.items(), *self.version.items()])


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
        relays = self.processes.start(f"{name}-relays", command, {"CLASSPATH": self.programs.class_path}, piped=True)
        assert relays.stdout
        if not (line := relays.stdout.readline()):
            raise Failure(f"the relays of {name} failed, see above")
        return [int(port) for port in line.split()]

    def start(self, name: str, setting: str) -> Server:
        """Returns when the service accepts clients."""
        if name in self.programs.builds:
            return self.claviger_cluster(name, setting) if setting in CLUSTERS else self.claviger(name, setting)
        return {"redis": self.redis, "postgres": self.postgres, "etcd": self.etcd, "zookeeper": self.zookeeper}[name](setting)

    def start_client(self, name: str, server: Server) -> subprocess.Popen[bytes]:
        service, options, class_path = name, [], self.programs.class_path
        if dist := self.programs.builds.get(name):
            jars = [str(jar) for module in ("core", "client") for jar in dist.glob(f"lib/claviger-{module}-*.jar")]
            service, class_path = "claviger", ":".join([*jars, class_path])
            options = self.settings.client_opts.replace("{name}", f"{name}-client").split()
        java = [self.programs.java, QUIET_LOGGING, *self.settings.client_flags, *options]
        query = f"?{self.settings.url_options}" if name == "claviger" and self.settings.url_options else ""
        load = [f"service={service}", f"at={server.address}{query}", "server-pid=" + ",".join(map(str, server.pids))]
        command = [*java, "io.claviger.lab.bench.client.CycleLoad", *load]
        return self.processes.start(f"{name}-client", command, {"CLASSPATH": class_path}, piped=True)

    def serve(self, build: str, name: str, options: list[object], all_listeners: bool = False) -> int:
        others = ["--grpc-port", "off", "--http-port", "off", "--ipc-socket", "off"]
        if all_listeners:
            # The path of a socket must be short.
            sockets = self.processes.endings.enter_context(tempfile.TemporaryDirectory())
            others = ["--grpc-port", "0", "--http-port", "0", "--ipc-socket", f"{sockets}/socket"]
        command = [self.programs.builds[build] / "bin/claviger", "serve", *options, *others]
        variables = {"CLAVIGER_JAVA_OPTS": self.settings.server_opts.replace("{name}", name), **self.disk_variables}
        return self.processes.start(name, command, variables).pid

    def claviger(self, build: str, setting: str) -> Server:
        name = f"{build}-{setting}"
        storage: list[object] = ["--volatile"] if setting == "memory" else ["--data-dir", self.folder / name]
        pid = self.serve(build, name, [*storage, "--text-port", 0], all_listeners=setting == "idle")
        ready = re.compile(r"^text (\S+)$.*^ready$", re.MULTILINE | re.DOTALL)
        address = self.processes.wait_for(name, lambda: ready.search(self.processes.log(name).read_text()))[1]
        return Server(f"claviger://{address}", [pid], jvms=1)

    def claviger_cluster(self, build: str, setting: str) -> Server:
        ports = free_ports(6)
        urls = {node: f"claviger://127.0.0.1:{port}" for node, port in zip("abc", ports)}
        members = ",".join(f"{node}=127.0.0.1:{port}" for node, port in zip("abc", self.relayed(build, setting, ports[3:])))
        pids = []
        for node, port, node_port in zip("abc", ports, ports[3:]):
            name = f"{build}-node-{node}"
            options = ["--node", node, "--cluster", members, "--data-dir", self.folder / name, "--text-port", port]
            options += ["--node-listen", f"127.0.0.1:{node_port}"] if CLUSTERS[setting] else []
            pids.append(self.serve(build, name, options))

        def leader() -> str | None:
            if "\nready\n" not in self.processes.log(f"{build}-node-a").read_text():
                return None
            command = [str(self.programs.builds[build] / "bin/claviger"), "cluster", "status", "--url", urls["a"]]
            status = subprocess.run(command, env=without_claviger_settings(), capture_output=True, text=True).stdout
            roles = re.findall(r"^(\w) +\S+ +(leads|follows)\b", status, re.MULTILINE)
            return next((node for node, role in roles if role == "leads"), None) if len(roles) == 3 else None

        return Server(urls[self.processes.wait_for(f"a leader of {build}", leader)], pids, jvms=3)

    def redis(self, setting: str) -> Server:
        [port] = free_ports(1)
        storage = ["no"] if setting == "memory" else ["yes", "--appendfsync", "always"]
        command = ["redis-server", "--port", port, "--bind", "127.0.0.1", "--dir", self.folder, "--save", "", "--appendonly"]
        process = self.processes.start("redis", [*command, *storage], {**self.programs.variables["redis"], **self.disk_variables})
        self.processes.wait_for("redis", lambda: b"PONG" in ask(port, b"PING\r\nQUIT\r\n"))
        return Server(str(port), [process.pid])

    def postgres(self, _: str) -> Server:
        # Advisory locks write nothing, and the server may run as a user who cannot enter the folder of the others.
        folder = Path(self.processes.endings.enter_context(tempfile.TemporaryDirectory()))
        folder.chmod(0o755)
        database, data = str(ROOT / "lab/database"), folder / "postgres"

        def stop() -> None:
            if (data / "port").exists():
                subprocess.run([database, "stop", str(data)])

        self.processes.endings.callback(stop)
        variables = {**os.environ, **self.programs.variables["postgres"]}
        url = subprocess.check_output([database, "start", "postgresql", str(data)], env=variables, text=True)
        return Server(url.strip(), [int((data / "pid").read_text())])

    def etcd(self, setting: str) -> Server:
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
            pids.append(self.processes.start(f"etcd-{node}", command, self.programs.variables["etcd"]).pid)
        leader = self.leader("etcd", ports, b"GET /metrics HTTP/1.0\r\n\r\n", b"\netcd_server_is_leader 1", b"_has_leader 1")
        return Server(str(leader), pids)

    def zookeeper(self, _: str) -> Server:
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
            pids.append(self.processes.start(data.name, command, {"CLASSPATH": self.programs.class_path}).pid)
        return Server(str(self.leader("zookeeper", free[:3], b"srvr", b"Mode: leader", b"Mode: ")), pids, jvms=3)

    def leader(self, name: str, ports: list[int], request: bytes, leads: bytes, has_joined: bytes) -> int:
        """Waits until all nodes have joined, and returns the port of the leader."""

        def probe() -> int | None:
            answers = {port: ask(port, request) for port in ports}
            if not all(has_joined in answer for answer in answers.values()):
                return None
            return next((port for port, answer in answers.items() if leads in answer), None)

        return self.processes.wait_for(f"a leader of {name}", probe)
