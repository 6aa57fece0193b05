"""The programs of `test_corpus_django`. Each prints its name, and its failure or None."""

import asyncio
import concurrent.futures
import contextlib
import logging
import threading
import time
import traceback

import claviger
from claviger.django import client, locked_transaction
from django.db import connection, models, transaction
from django.http import HttpResponse
from django.test import AsyncClient, Client
from django.urls import clear_url_caches, path

logging.disable()
urlpatterns = []


class Counter(models.Model):
    count = models.IntegerField(default=0)

    class Meta:
        app_label = "corpus"


with connection.schema_editor() as editor:
    editor.create_model(Counter)


def program(function):
    Counter.objects.all().delete()
    Counter.objects.bulk_create([Counter(id=1), Counter(id=2)])
    try:
        print(function.__name__, function(function.__name__))
    except Exception:
        print(function.__name__, repr(traceback.format_exc()))


def serve(view):
    urlpatterns[:] = [path("<int:number>", view)]
    clear_url_caches()


def requests(count, work):
    """Sends concurrent requests to a view, and returns their statuses."""
    serve(lambda _, number: [work(number), time.sleep(0.02), HttpResponse()][-1])

    def send(number):
        with contextlib.closing(connection):
            return Client(raise_request_exception=False).get(f"/{number}").status_code

    with concurrent.futures.ThreadPoolExecutor(count) as threads:
        return list(threads.map(send, range(count)))


def increase(key=1):
    counter = Counter.objects.get(id=key)
    counter.count += 1
    counter.save()


def count(key=1):
    return Counter.objects.get(id=key).count


def is_taken(name):
    return client.lock(name).locked()


@program
def a_read_and_a_write_in_the_block(name):
    assert requests(4, client.lock(name)(lambda _: increase())) == 4 * [200] and count() == 4


@program
def a_read_in_the_block_and_a_write_after_it(name):
    def work(_):
        with client.lock(name):
            counter = Counter.objects.get(id=1)
        time.sleep(0.02)
        counter.count += 1
        counter.save()

    assert requests(4, work) == 4 * [200] and count() == 4


@program
def two_short_locks_in_any_order(name):
    halfway = threading.Barrier(2, timeout=60)

    def work(number):
        count()
        for currency in sorted(["eur", "usd"], reverse=bool(number)):
            with client.lock(f"{name}/{currency}"):
                pass
            halfway.wait()

    assert requests(2, work) == [200, 200]


@program
def a_row_and_a_lock_in_any_order(name):
    halfway = threading.Barrier(2, timeout=60)

    def work(number):
        for step in [increase, halfway.wait, client.lock(name)(lambda: None)][:: 1 if number else -1]:
            step()

    assert requests(2, work) == [200, 200]


@program
def a_probe_leaves_the_lock_free(name):
    with transaction.atomic():
        client.lock(name).try_acquire().release()
        assert not is_taken(name)


@program
def a_write_and_then_a_cache_is_cleared_under_the_lock(name):
    with transaction.atomic():
        increase()
        with client.lock(name):
            pass
        assert is_taken(name)
    assert not is_taken(name)


@program
def a_write_that_bypasses_django(name):
    with transaction.atomic():
        with client.lock(name), connection.connection.cursor() as cursor:
            cursor.execute("INSERT INTO corpus_counter VALUES (3, 0)")
        assert is_taken(name)


@program
def until_commit_covers_the_work_after_the_block(name):
    assert requests(4, lambda _: [client.lock(name, until="commit").acquire().release(), increase()]) == 4 * [200] and count() == 4


@program
def until_commit_keeps_each_kind_of_lock(name):
    with transaction.atomic():
        for _ in range(3):
            with client.lock(name + "/limit", limit=2, until="commit", timeout=0), client.lock(name + "/read", mode="read", until="commit"):
                pass
            with concurrent.futures.ThreadPoolExecutor(1) as other:
                other.submit(client.lock(name + "/limit", limit=2, timeout=0)(lambda: None)).result()
        with client.pool(name + "/pool", ["a"], until="commit"):
            pass
        for end in None, "block":
            with client.lock(f"{name}/{end}", until=end), client.lock(f"{name}/{end}", until="commit", reentrant=True):
                pass
        names = [f"{name}/{each}" for each in (None, "block", "limit", "read", "pool")]
        assert all(map(is_taken, names))
    assert not any(map(is_taken, names))


@program
def until_block_and_ttl_end_before_the_commit(name):
    with transaction.atomic():
        for end in "block", "ttl":
            client.lock(name, until=end)(increase)()
            assert not is_taken(name)
        locked_transaction(client.lock(name, until="block"))(increase)()
        with concurrent.futures.ThreadPoolExecutor(1) as other:
            other.submit(locked_transaction(client.lock(name, timeout=0))(lambda: None)).result()


@program
def a_nested_lock_is_refused_at_once(name):
    with contextlib.suppress(claviger.RejectedError), client.lock(name), client.lock(name):
        raise AssertionError("it was granted twice")


@program
def an_import_takes_many_locks_in_one_transaction(name):
    with transaction.atomic():
        for key in range(20):
            client.lock(f"{name}/{key}")(Counter.objects.get_or_create)(id=key)
        with contextlib.ExitStack() as stack:
            for key in range(20):
                stack.enter_context(client.lock(f"{name}/nested/{key}"))
            assert len(connection.execute_wrappers) == 1  # Each further one would deepen the stack of a query.
            assert Counter.objects.count() == 20


@program
def an_asynchronous_view(name):
    @transaction.non_atomic_requests
    async def view(_, number):
        async with client.lock(name):
            counter = await Counter.objects.aget(id=1)
            counter.count += 1
            await counter.asave()
        return HttpResponse()

    async def send():
        await asyncio.gather(*(AsyncClient().get("/1") for _ in range(4)))

    serve(view)
    asyncio.run(send())
    assert count() == 4


@program
def a_rollback_ends_the_lock(name):
    assert requests(4, lambda number: [client.lock(name)(increase)(), 1 / (number % 2)]) == [500, 200, 500, 200] and count() == 2
    client.lock(name, timeout=60).acquire().release()


@program
def transfers_in_both_directions(name):
    def work(number):
        with locked_transaction(*(client.lock(f"{name}/{key}") for key in (1 + number % 2, 2 - number % 2))):
            increase(1), increase(2)

    assert requests(4, work) == 4 * [200] and (count(1), count(2)) == (4, 4)


@program
def a_wrapper_of_the_application_around_a_lease(name):
    seen = []
    with transaction.atomic():
        with connection.execute_wrapper(lambda execute, *rest: [seen.append(1), execute(*rest)][1]):
            lease = client.lock(name).acquire()
        count()
        lease.release()
        assert (seen, connection.execute_wrappers, is_taken(name)) == ([], [], True)
