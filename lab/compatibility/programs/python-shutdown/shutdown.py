"""close() withdraws stand-bys, gives work 5 s, and frees no lock that another thread may still use."""
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import claviger

client, other = claviger.connect(connect_timeout=60), claviger.connect(connect_timeout=60)
holding, finish = threading.Barrier(4, timeout=60), threading.Event()


def job(attempt: object) -> None:
    holding.wait()
    finish.wait(60)


def lead() -> None:
    with client.lock("python-leader") as lease:
        holding.wait()
        lease.lost.wait(60)
        stopped.append(time.monotonic())
        finish.wait(60)


def idle() -> object:
    lease = client.lock("python-idle", ttl=600).acquire()
    holding.wait()
    finish.wait(60)
    return lease


stopped: list[float] = []
with other.lock("python-stand-by"), ThreadPoolExecutor(4) as threads:
    stand_by = threads.submit(client.once("python-stand-by", "v1").run, print)
    running = threads.submit(client.once("python-running", "v1").run, job)
    leader, keeper = threads.submit(lead), threads.submit(idle)
    holding.wait()
    began = time.monotonic()
    client.close()
    print("stand-by:", type(stand_by.exception(60)).__name__)
    for name in "running", "leader", "idle":
        print(f"the lock {name} is taken after close():", other.lock(f"python-{name}").locked())
    finish.set()
    print("leader:", type(leader.exception()).__name__)
    print("it was told to stop after 5 s:", stopped[0] - began > 4.9)
    print("the job that has not seen the signal ran:", running.result().ran)
