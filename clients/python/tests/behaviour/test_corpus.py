"""Programs in the shapes of public code, without a framework. The files of the same name have those with one."""

import asyncio
import contextlib
import time

import pytest


@pytest.fixture
def concurrently(threads):
    """Runs a program six times at once, and checks that each of its calls of `add` has counted."""
    count = 0

    def add():
        nonlocal count
        before = count
        time.sleep(0.005)
        count = before + 1

    def run(program):
        list(threads.map(lambda number: program(add, number), range(6)))
        assert count == 6

    return run


def test_S1_acquire_and_release_in_try_and_finally(client, name, concurrently):
    lock = client.lock(name)

    @concurrently
    def _(add, _):
        lock.acquire()
        try:
            add()
        finally:
            lock.release()


def test_S1_a_lease_that_another_thread_releases(client, server, name, threads):
    threads.submit(client.lock(name).acquire().release).result()
    assert server.is_free(name)


def test_S1_an_event_loop_for_each_task(client, name, concurrently):
    async def task(add):
        async with client.lock(name):
            add()

    concurrently(lambda add, _: asyncio.run(task(add)))


def test_S1_sorted_names_in_an_exit_stack(client, name, concurrently):
    @concurrently
    def _(add, number):
        with contextlib.ExitStack() as stack:
            for key in sorted({number % 3, 5}):
                stack.enter_context(client.lock(f"{name}/{key}"))
            add()


def test_S1_a_wrapper_that_threads_share(client, name, concurrently):
    class Wrapper:
        lock = client.lock(name)

        def __enter__(self):
            self.lock.__enter__()

        def __exit__(self, *failure):
            return self.lock.__exit__(*failure)

    @concurrently
    def _(add, _):
        with Wrapper():
            add()


def test_O44_a_name_with_a_hash_tag_of_redis(client):
    with client.lock("{orders}:sync") as lease:
        assert lease.name == "{orders}:sync"
