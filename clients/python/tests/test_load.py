"""Many waiters, few files, and no server."""

import contextlib
import threading
import time

import claviger
import pytest
from servers import LIMIT, reserved_port

CROWD = """
    import asyncio, resource
    url, name, tasks, names, files = *sys.argv[1:3], *map(int, sys.argv[3:])
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    client = claviger.connect(url)
    locks = [client.lock(f"{name}/{number}", ttl=60) for number in range(names)]
    served = []

    async def work(number):
        async with locks[number % names]:
            served.append(number)

    async def main():
        held = [await lock.acquire_async() for lock in locks]
        waiting = [asyncio.ensure_future(work(number)) for number in range(tasks)]
        await asyncio.sleep(0)
        async with client.lock(name, ttl=6) as lease:
            assert not await lease.lost.wait_async(6)
        assert len(sys._current_frames()) < 130
        for task in waiting[150:]:
            task.cancel()
        for lease in held:
            await lease.release_async()
        await asyncio.wait(waiting)
        assert sorted(served) == list(range(150))

    asyncio.run(main())
    """


@pytest.mark.parametrize(("tasks", "names", "files"), [(10_000, 1, 128), (200, 200, 24)])
def test_L6_waiters_neither_starve_a_holder_nor_need_threads_and_connections(server, name, start, tasks, names, files):
    crowd = start(CROWD, server.url, name, *map(str, (tasks, names, files)))
    errors = crowd.communicate(timeout=2 * LIMIT)[1]
    assert crowd.returncode == 0, errors


def test_an_error_names_the_lack_of_files(server, start):
    code = """
        import resource
        client = claviger.connect(sys.argv[1], connect_timeout=0.1, label="test")
        resource.setrlimit(resource.RLIMIT_NOFILE, (3, 3))
        try:
            client.lock("a").acquire()
        except claviger.UnavailableError as failure:
            print(failure)
        """
    assert "this process has too many open files" in start(code, server.url).communicate(timeout=LIMIT)[0]


@pytest.mark.parametrize("is_silent", [False, True])
def test_L5_calls_end_on_time_without_a_server_even_behind_others(threads, is_silent):
    def endless(lock):
        with contextlib.suppress(claviger.RejectedError):
            lock.acquire()

    with reserved_port() as port:
        if is_silent:
            port.listen(64)
        client = claviger.connect(f"http://127.0.0.1:{port.getsockname()[1]}", connect_timeout=10 * LIMIT)
        began = time.monotonic()
        for number in range(12):
            threading.Thread(target=endless, args=(client.lock(f"endless/{number}"),), daemon=True).start()
        calls = (
            client.lock("a").try_acquire,
            client.lock("a", timeout=0).acquire,
            client.lock("endless/0", timeout=1).acquire,
        )
        for call in [threads.submit(call) for call in calls]:
            assert isinstance(failure := call.exception(LIMIT), claviger.UnavailableError)
            assert ("no answer in time" if is_silent else "connection refused") in str(failure)
        assert time.monotonic() - began < 30
        client.close()
