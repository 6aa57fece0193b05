"""The workers of lab/limit-trial in Python. The argument is the URL."""

import os
import sys
import threading
from typing import Any

import claviger  # type: ignore[import-not-found]

client = claviger.connect(sys.argv[1], connect_timeout=60)
leases: dict[str, Any] = {}


def ask_again(worker: str, limit: str) -> None:
    try:
        if worker in leases:
            leases.pop(worker).release()
        leases[worker] = client.lock("api", limit=int(limit)).acquire()
        report = worker
    except Exception as failure:
        report = f"{worker} in Python: {failure!r}"
    os.write(1, f"{report}\n".encode())  # print() could mix the lines of two threads.


print("ready", flush=True)
for line in sys.stdin:
    threading.Thread(target=ask_again, args=line.split(), daemon=True).start()
