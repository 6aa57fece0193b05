"""The toolkit of the laboratory. To import it, a program appends the folder `lab` to `sys.path`.

Everything that it starts listens on loopback, and ends with its `with` block:

    with temporary_folder() as folder, Server(distribution() / "bin/claviger", "--data-dir", folder) as server:
        with Relay(server.ports["text"]) as relay:
            run_cycles(f"claviger://{relay.address}")
"""

from support.commands import ROOT, Missing, distribution, environment, free_port, lab_class_path, run, shell, temporary_folder
from support.databases import Database, DynamoDb, MariaDb, Postgres
from support.programs import Program, Server
from support.relay import Relay
from support.waiting import PATIENCE_SECONDS, Failure, listens, wait_until

__all__ = [
    "PATIENCE_SECONDS", "ROOT", "Database", "DynamoDb", "Failure", "MariaDb", "Missing", "Postgres", "Program", "Relay", "Server",
    "distribution", "environment", "free_port", "lab_class_path", "listens", "run", "shell", "temporary_folder", "wait_until",
]  # fmt: skip
