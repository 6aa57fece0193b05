"""A holder, a connected client and a daily job outlast an outage. Other calls of a new client fail."""
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import claviger

client = claviger.connect(connect_timeout=60)
asked = time.monotonic()
with client.lock("python-holder") as lease, ThreadPoolExecutor(4) as threads:
    remaining = lease.remaining
    print("the ttl is about 30 s:", 27 - (time.monotonic() - asked) < remaining <= 30)
    Path("outage").touch()
    began = time.monotonic()
    read = threads.submit(client.records.get, "python-absent")
    daily = threads.submit(claviger.connect().once_per("python-patient", "day").run, lambda attempt: None)
    keyed = threads.submit(claviger.connect().once("python-keyed", "v1").run, lambda attempt: None)
    plain = threads.submit(claviger.connect().lock("python-plain").acquire)
    try:
        print("lock of a new client:", type(plain.exception(60)).__name__)
        print("it has tried for over 4 s:", time.monotonic() - began > 4)
        print("job with a key:", type(keyed.exception(60)).__name__)
        time.sleep(2)
    finally:
        Path("outage").unlink()
    print("read of the connected client:", read.result())
    print("the daily job ran:", daily.result().ran)
    print("the holder has its lock:", lease.valid)
