"""A decorated function that returns the work that it has started"""

import subprocess
from concurrent.futures import Future

from servers import until


def test_a_returned_future_keeps_the_lock(client, name):
    work = Future()
    assert client.lock(name)(lambda: work)() is work
    assert client.lock(name).try_acquire() is None
    work.set_result(None)
    with client.lock(name, timeout=0) as lease:
        assert lease.valid


def test_a_returned_process_keeps_the_lock_and_its_output(client, name):
    start = client.lock(name)(lambda: subprocess.Popen(["cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE))
    with start() as process:
        assert client.lock(name).try_acquire() is None
        assert process.communicate(b"rows")[0] == b"rows"
    until(lambda: not client.lock(name).locked())
