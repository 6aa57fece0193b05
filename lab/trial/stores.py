"""The places of the locks, with what can happen to them. The instances reach them through proxies."""

from __future__ import annotations

import hashlib
import json
import os
import re
import secrets
import time
from abc import ABC, abstractmethod
from datetime import datetime
from pathlib import Path

from database import Database
from host import Host
from support import Server, environment, free_port, run
from tools import Proxies, Tools

# A server follows its access file within this time.
ACCESS_FILE_SECONDS = 5

ELECTION = re.compile(r"^(\S{23})\d*Z .* leads the cluster$", re.MULTILINE)


class Store(ABC):
    """A method that brings the store back returns when the store serves clients."""

    is_database: bool
    needs_deployment_for_password: bool

    def __init__(self, host: Host, tools: Tools, folder: Path, database: Database, proxies: Proxies) -> None:
        self.host, self.tools, self.folder, self.database, self.proxies = host, tools, folder, database, proxies

    def await_grant(self) -> None:
        run(self.tools.claviger, "run", "--connect-timeout", "2m", "trial", "--", "true", variables=self.administrator())

    @abstractmethod
    def start(self) -> None: ...

    @abstractmethod
    def variables(self, wrong_password: bool) -> dict[str, str]:
        """Returns what a new instance needs to reach its database and its locks."""

    @abstractmethod
    def administrator(self) -> dict[str, str]:
        """Returns the variables with which the command line reaches the store without a proxy."""

    @abstractmethod
    def logs(self) -> dict[str, Path]: ...

    @abstractmethod
    def stop(self) -> None: ...

    @abstractmethod
    def crash(self) -> None: ...

    @abstractmethod
    def resume(self) -> float:
        """Returns the time since which the store serves clients."""

    @abstractmethod
    def change_leader(self) -> None: ...

    @abstractmethod
    def repair(self) -> None:
        """Restores the redundancy after a change of the leader."""

    @abstractmethod
    def change_password(self) -> None: ...

    @abstractmethod
    def close(self) -> None: ...


class OwnDatabase(Store):
    """The locks are in the application's database."""

    is_database = True
    needs_deployment_for_password = True

    def start(self) -> None:
        self.database.sql(run(self.tools.claviger, "schema"))
        self._port = self.proxies.open(self.database.port)

    def variables(self, wrong_password: bool) -> dict[str, str]:
        password = "wrong" if wrong_password else self.database.password
        return {"DATABASE_PORT": str(self._port), "DATABASE_PASSWORD": password, "LOCKS_URL": ""}

    def administrator(self) -> dict[str, str]:
        return {"CLAVIGER_URL": f"postgresql://test@127.0.0.1:{self.database.port}/app"}

    def logs(self) -> dict[str, Path]:
        return {self.database.folder.name: self.database.folder / "log"}

    def stop(self) -> None:
        self.database.command("shutdown")
        self.proxies.call("refuse")

    def crash(self) -> None:
        self.database.command("crash")

    def resume(self) -> float:
        self.database.command("restart")
        self.proxies.call("heal")
        return time.time()

    def change_leader(self) -> None:
        self.database.switch_to(self.database.start_standby())
        self.await_grant()  # A promoted database grants nothing until the old holders have stopped.

    def repair(self) -> None:
        """The next change starts a standby of its own."""

    def change_password(self) -> None:
        self.database.change_password()

    def close(self) -> None:
        """The trial closes the database."""


class Servers(Store):
    """The locks are on servers, where the application has an identity. A host with `http` gets their HTTP ports."""

    is_database = False
    needs_deployment_for_password = False

    def _prepare(self, servers: int) -> None:
        self._text_ports = [free_port() for _ in range(servers)]
        self._http_ports = [free_port() for _ in range(servers if self.host.http else 0)]
        self._proxied = [self.proxies.open(port) for port in self._http_ports or self._text_ports]
        self._password = secrets.token_hex(16)
        self._write("password", self._password)
        self._write("wrong-password", secrets.token_hex(16))
        self._write("shared-password", secrets.token_hex(16))
        self._allow(self._password)

    def _write(self, name: str, text: str) -> None:
        draft = self.folder / "draft"
        draft.touch(0o600)
        draft.write_text(text + "\n")
        draft.rename(self.folder / name)

    def _allow(self, *passwords: str) -> None:
        hashes = ["sha256:" + hashlib.sha256(password.encode()).hexdigest() for password in passwords]
        self._write("access.yaml", json.dumps({"app": {"passwords": hashes, "allow": {"*": ["lock", "write"]}}}))

    def _server_variables(self) -> dict[str, str]:
        return {
            "CLAVIGER_ACCESS_FILE": str(self.folder / "access.yaml"),
            "CLAVIGER_PASSWORD_FILE": str(self.folder / "shared-password"),
            "CLAVIGER_JAVA_OPTS": "-XX:TieredStopAtLevel=1",
        }

    def _url(self, http: bool, ports: list[int], password: str) -> str:
        addresses = ",".join(f"127.0.0.1:{port}" for port in ports)
        return f"{'http' if http else 'claviger'}://{addresses}?password-file={self.folder / password}"

    def variables(self, wrong_password: bool) -> dict[str, str]:
        url = self._url(self.host.http, self._proxied, "wrong-password" if wrong_password else "password")
        return {"DATABASE_PORT": str(self.database.port), "DATABASE_PASSWORD": self.database.password, "LOCKS_URL": url}

    def administrator(self) -> dict[str, str]:
        return {"CLAVIGER_URL": self._url(False, self._text_ports, "shared-password")}

    def stop(self) -> None:
        self.crash()
        self.proxies.call("refuse")

    def change_password(self) -> None:
        old, self._password = self._password, secrets.token_hex(16)
        self._allow(old, self._password)
        time.sleep(ACCESS_FILE_SECONDS)
        self._write("password", self._password)
        self._allow(self._password)
        time.sleep(ACCESS_FILE_SECONDS)


class TlsServer(Servers):
    """The locks are on one server, with the certificates of `claviger certs init`."""

    _server: Server | None = None

    def start(self) -> None:
        self._prepare(1)
        run(self.tools.claviger, "certs", "init", "--dir", self.folder / "certs", "127.0.0.1")
        self.resume()

    def _url(self, http: bool, ports: list[int], password: str) -> str:
        return super()._url(http, ports, password).replace("http:", "https:", 1) + f"&ca={self.folder / 'certs/ca.pem'}"

    def logs(self) -> dict[str, Path]:
        return {"server": self.folder / "server.log"}

    def crash(self) -> None:
        if self._server:
            self._server.close()

    def resume(self) -> float:
        options: list[object] = ["--data-dir", self.folder / "data", "--text-port", self._text_ports[0]]
        options += ["--http-port", self._http_ports[0]] if self._http_ports else []
        options += ["--tls-cert", self.folder / "certs/server.pem", "--tls-key", self.folder / "certs/server-key.pem"]
        self._server = Server(self.tools.claviger, *options, env=environment(**self._server_variables()), log=self.logs()["server"])
        self.proxies.call("heal")
        self.await_grant()
        return time.time()

    def change_leader(self) -> None:
        """The only server is its own successor."""
        self.crash()
        self.resume()

    def repair(self) -> None:
        """One server has no redundancy."""

    def close(self) -> None:
        self.crash()


class Cluster(Servers):
    """The locks are on three nodes, which lab/cluster runs."""

    NODES = "abc"

    def start(self) -> None:
        self._prepare(len(self.NODES))
        self._node_ports = [free_port() for _ in self.NODES]
        self._command("start", len(self.NODES))

    def _command(self, *words: object) -> None:
        variables = {
            "DIST": str(self.tools.distribution),
            "CLUSTER_FOLDER": str(self.folder / "cluster"),
            "CLUSTER_PORTS": " ".join(f"{text} {node}" for text, node in zip(self._text_ports, self._node_ports)),
            "CLUSTER_HTTP_PORTS": " ".join(map(str, self._http_ports)),
            "CLAVIGER_INSECURE": "true",  # The nodes have no CA of their own, and listen on loopback.
        }
        run("lab/cluster", *words, variables={**variables, **self._server_variables()})

    def logs(self) -> dict[str, Path]:
        return {f"node-{node}": self.folder / f"cluster/{node}.log" for node in self.NODES}

    def crash(self) -> None:
        self._command("kill", *self.NODES)

    def resume(self) -> float:
        begin = time.time()
        self.proxies.call("heal")
        self._command("resume")
        # That command can notice the leader seconds after its election.
        stamps = [stamp for log in self.logs().values() for stamp in ELECTION.findall(log.read_text())]
        elections = [datetime.fromisoformat(stamp + "+00:00").timestamp() for stamp in stamps]
        return max((election for election in elections if election > begin), default=time.time())

    def change_leader(self) -> None:
        self._command("kill-leader")
        self.await_grant()

    def repair(self) -> None:
        self._command("resume")

    def close(self) -> None:
        if (self.folder / "cluster/nodes").exists():
            for name, log in self.logs().items():
                if log.exists():
                    os.link(log, self.folder / f"{name}.log")  # lab/cluster deletes its folder.
            self._command("stop")


STORES: dict[str, type[Store]] = {"postgresql": OwnDatabase, "server": TlsServer, "cluster": Cluster}
