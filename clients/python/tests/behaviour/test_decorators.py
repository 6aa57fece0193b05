"""Names from arguments, the order of decorators, and retries. test_frameworks.py has the real queues."""

import asyncio
import functools
import types
import warnings

import pytest
from claviger.testing import MemoryServer


class Retry(Exception):
    pass


def test_a_template_gives_each_account_its_own_lock(client, server, name):
    lock = client.lock(name + "/{account.id}/{kind}", template=True)

    @lock.skip_if_taken
    def refresh(account, kind="cash"):
        return server.is_free(f"{name}/{account.id}/{kind}")

    @lock
    async def coroutine(account, **more):
        return server.is_free(f"{name}/{account.id}/{more['kind']}")

    one, two = types.SimpleNamespace(id=1), types.SimpleNamespace(id="{2}")
    with client.lock(name + "/1/cash"):
        assert [refresh(one), refresh(account=two), refresh(one, "gold")] == [None, False, False]
        assert asyncio.run(coroutine(one, kind="gold")) is False
    with pytest.raises(ValueError, match="do not fill"):
        refresh(1)
    for use in lock.acquire, lock.locked:
        with pytest.raises(TypeError, match="only a decorator"):
            use()


@pytest.mark.parametrize(("name", "message"), [("{other}", "It has: a"), ("{}", "no parameter"), ("a", "no field"), ("{a", "invalid")])
def test_a_wrong_template_is_refused_with_its_function(name, message):
    with pytest.raises(ValueError, match=message):
        MemoryServer().connect().lock(name, template=True)(lambda a: None)


def test_a_template_refuses_an_argument_that_differs_in_each_process():
    with pytest.raises(ValueError, match="address of an object"):
        MemoryServer().connect().lock("{a}", template=True)(lambda a: None)(object())


ACCOUNT = "account/{account_id}"


def test_O44_a_job_or_a_decorator_with_a_field_that_nothing_fills_is_refused_but_data_can_have_braces():
    client, brace = MemoryServer().connect(), "{"
    with client.lock(ACCOUNT) as lease, client.pool("{order.id:05d}", ["a"]):
        assert lease.name == ACCOUNT
    for describe in (
        *(lambda: client.once("a/{}", "v1"), lambda: client.once_per(ACCOUNT, "day"), lambda: client.once("${tenant:-a b}", "v1")),
        lambda: client.lock(brace + "id}")(lambda id: None),
    ):
        with pytest.raises(ValueError, match="would share one (lock|job)"):
            describe()
    assert client.lock(f"search/${brace}x}}")(lambda: True)()
    assert client.lock("{user}", template=False)(lambda user: True)(7)
    assert client.lock('{"id": 7}')(lambda id: True)(7) and client.lock(f"page/{brace}id}}")(lambda: True)()


def test_a_lock_above_a_decorator_that_keeps_the_function_is_refused():
    registry = []

    class Breaker:
        def __init__(self, function):
            self.function = function

        def __call__(self):
            return self.function()

        def reset(self):
            pass

    class Task(Breaker):
        def __init__(self, function):
            super().__init__(function)
            registry.append(self)

    def register(function):
        registry.append(function)
        return function

    def mark(function):
        function.is_exempt = True
        return function

    def wrap(function):
        return functools.wraps(function)(lambda: function())

    lock = MemoryServer().connect().lock("a")
    for decorator in lock, lock.skip_if_taken:
        for below in Task, register, lambda function: wrap(Task(function)):
            with pytest.raises(TypeError, match="without the lock"):

                @decorator
                @below
                def unlocked():
                    pass

        with warnings.catch_warnings():
            warnings.simplefilter("error")
            for below in mark, wrap, functools.cache, functools.partial, lock, Breaker, lambda switched_off: switched_off:

                @decorator
                @below
                def locked():
                    pass

            @register
            @decorator
            def alone():
                pass

            decorator(register), decorator(lambda: None)


def test_S15_a_minimum_time_does_not_skip_a_retry(client, name):
    @client.lock(name, at_least=600).skip_if_taken
    def task(failure):
        raise failure

    for failure in Retry, Retry, KeyError:
        with pytest.raises(failure):
            task(failure())
    assert task(Retry()) is None


def test_a_job_that_returns_a_retry_has_not_succeeded(client, name):
    job = client.once(name, "v1")
    with pytest.raises(Retry):
        job.run(lambda _: Retry())
    assert job.run(lambda attempt: str(attempt.number)).text == "2"


def test_a_template_skips_the_self_that_djangos_method_decorator_has_bound(client, name):
    class Accounts:
        def move(self, source, target=None):
            return [client.lock(f"{name}/{each}").locked() for each in (source, target)]

    bound = functools.wraps(Accounts.move)(functools.partial(Accounts().move))
    wrapped = functools.wraps(bound)(lambda *arguments: bound(*arguments))
    for function in bound, wrapped:
        assert client.lock(name + "/{source}", template=True)(function)(1, 2) == [True, False]


def test_an_adapter_of_asgiref_is_no_task_of_a_queue(client, name):
    class AsyncToSync:
        __module__ = "asgiref.sync"

        def __init__(self, awaitable):
            self.awaitable = awaitable

        def __call__(self):
            return self.main_wrap()

        def main_wrap(self):
            return self.awaitable()

    with warnings.catch_warnings():
        warnings.simplefilter("error")
        assert client.lock(name)(AsyncToSync(lambda: client.lock(name).locked()))()


def test_a_cache_of_joblib_is_no_task_of_a_queue(client, name):
    class MemorizedFunc:
        __module__ = "joblib.memory"

        def __init__(self, func):
            self.func = func

        def __call__(self):
            return self.call()

        def call(self):
            return self.func()

    assert client.lock(name)(MemorizedFunc(lambda: client.lock(name).locked()))()
