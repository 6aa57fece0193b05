"""A coroutine releases its lock while the thread of `sync_to_async` waits for one."""

import textwrap

import pytest
from django_programs import lines

PROGRAM = """
import asyncio, contextlib
from asgiref.sync import ThreadSensitiveContext, async_to_sync, sync_to_async
lock, inner = client.lock(name, timeout=20), client.lock(name + "inner", timeout=20)

async def contend(work):
    async with lock:
        waiter = asyncio.ensure_future(sync_to_async(wait)())
        while not client._contexts.current().waiters.of(name):
            await asyncio.sleep(0.01)
        await work()
    await waiter

def wait():
    with lock:
        print("taken")

async def nothing():
    pass

async def take_inner():
    for _ in range(2):
        async with inner:
            pass
"""


def program(code):
    return PROGRAM + textwrap.dedent(code)


@pytest.mark.parametrize("work", ["nothing", "take_inner"])
def test_a_release_does_not_queue_behind_a_waiter(django, work):
    code = f"""
        async_to_sync(contend)({work})
        print(is_held(), is_held("inner"))
        """
    assert lines(django(program(code))) == ["taken", "False False"]


def test_S1_a_waiter_in_the_same_transaction_gets_the_lock_which_outlasts_its_savepoint(django):
    code = """
        def wait():
            with transaction.atomic(), lock:
                print("taken")
                transaction.set_rollback(True)

        with transaction.atomic():
            async_to_sync(contend)(take_inner)
            time.sleep(0.2)
            print(is_held(), is_held("inner"))
        until(lambda: not is_held() and not is_held("inner"))
        """
    assert lines(django(program(code))) == ["taken", "True True"]


def test_a_timeout_releases_the_lock_to_a_waiter_in_the_same_thread(django):
    code = """
        async def main():
            with contextlib.suppress(asyncio.TimeoutError):
                async with lock:
                    waiter = asyncio.ensure_future(sync_to_async(wait)())
                    while not client._contexts.current().waiters.of(name):
                        await asyncio.sleep(0.01)
                    raise asyncio.TimeoutError
            await waiter

        async def request():
            async with ThreadSensitiveContext():
                await main()

        asyncio.run(main()), asyncio.run(request())
        """
    assert lines(django(program(code))) == ["taken", "taken"]


def test_S1_a_cancelled_call_keeps_the_lock_while_it_waits_for_another_one(django):
    code = """
        async def hold():
            async with lock:
                await sync_to_async(inner(lambda: print(is_held())))()

        async def other_request():
            async with ThreadSensitiveContext():
                await sync_to_async(wait)()

        async def main():
            async with inner:
                holder = asyncio.ensure_future(hold())
                while not client._contexts.current().waiters.of(inner.name):
                    await asyncio.sleep(0.01)
                waiter = asyncio.ensure_future(other_request())
                holder.cancel()
                await asyncio.sleep(0.5)
                print(waiter.done())
            await waiter

        asyncio.run(main())
        """
    assert lines(django(program(code))) == ["False", "True", "taken"]
