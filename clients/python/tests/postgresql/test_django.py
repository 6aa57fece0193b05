"""The app for Django. Each test is a program with settings of its own."""

import subprocess
import sys
import textwrap

import claviger
import pytest
from databases import Database
from django_programs import lines
from servers import LIMIT, PACKAGE, ROOT, environment, until

SHOP = ROOT / "examples/django-shop"


def test_the_shop_runs_and_the_guide_quotes_it():
    ran = subprocess.run([SHOP / "run"], env=environment(SHOP_PYTHON=sys.executable), capture_output=True, text=True, timeout=5 * LIMIT)
    assert ran.returncode == 0, ran.stdout + ran.stderr
    blocks = [each.partition("```")[0] for each in (ROOT / "docs/django.md").read_text("utf-8").split("```python\n# shop/")[1:]]
    assert len(blocks) >= 4
    for file, _, code in (each.partition("\n") for each in blocks):
        assert textwrap.dedent(code) in (source := (SHOP / "shop" / file).read_text()) or code in source, file


def test_migrate_installs_the_schema_and_the_client_follows_the_settings(django, server):
    server.sql("CREATE DATABASE fresh")
    code = """
        print(failure(client.lock(name).acquire))
        call_command("migrate", verbosity=0)
        call_command("makemigrations", check=True, verbosity=0)
        call_command("migrate", "claviger", "zero", verbosity=0)
        call_command("migrate", verbosity=0)
        with client.lock(name):
            call_command("claviger", "ls")
        """
    options = "database.update(NAME='fresh', OPTIONS={'assume_role': 'test', 'isolation_level': 4, 'sslmode': 'disable'}); options['CLAVIGER_DATABASE'] = 'default'"
    refusal, _, held = lines(django(code, options, CLAVIGER_URL="http://127.0.0.1:1", CLAVIGER_LABEL="ignored"))
    assert refusal.startswith("RejectedError") and "Install it with: manage.py claviger schema --install" in refusal
    assert held.split()[1] == "holds" and "ignored" not in held


def test_the_settings_choose_another_database_or_memory_and_mistakes_are_explained(django, server):
    code = """
        for url, chosen in (None, "default"), (None, "lock"), (None, {"name": "a"}), ("nonsense://", None), ("local:", None), (None, "locks"):
            settings.CLAVIGER_URL, settings.CLAVIGER_DATABASE = url, chosen
            print(failure(lambda: client.records.put(name, str(url))))
        print(failure(memory_server))
        import pickle
        print(pickle.loads(pickle.dumps(client.records)).get(name).text)
        """
    options = "options['DATABASES'] = {'default': {'ENGINE': 'django.db.backends.sqlite3', 'NAME': ':memory:'}, 'locks': database}"
    sqlite, alias, key, url, local, chosen, memory, value = lines(django(code, options))
    assert "is SQLite" in sqlite and "(default, locks)" in alias and "unknown key 'name'" in key and "CLAVIGER_URL is wrong" in url
    assert (local, chosen, value) == ("None", "None", "None") and "is for tests" in memory


@pytest.mark.parametrize("url", ["local:", "http://127.0.0.1:1"])
def test_the_recipe_for_a_deployment_goes_on_if_the_locks_need_no_schema(django, url):
    assert "no schema" in lines(django("call_command('claviger', 'schema', '--install')", f"options['CLAVIGER_URL'] = {url!r}"))[0]


def test_migrate_explains_a_missing_right_and_accepts_the_schema_of_another_role(django, own_database):
    def migrate():
        code = "print(failure(lambda: call_command('migrate', verbosity=0)))"
        return " ".join(lines(django(code, "database.update(NAME='of_another', USER='guest')", own_database.port)))

    own_database.sql("CREATE ROLE guest LOGIN")
    own_database.sql("CREATE DATABASE of_another")
    own_database.sql("GRANT CREATE ON SCHEMA public TO guest", database="of_another")
    assert "permission denied" in (refusal := migrate()) and "schema --install --grant ROLE" in refusal
    own_database.sql(claviger.schema_sql(grant=["guest"]), database="of_another")
    assert migrate() == "None"


def test_a_stand_by_takes_over_although_its_connection_has_broken_while_it_waited(django, own_database, name):
    with own_database.connect() as holder, holder.lock(name):
        code = """
            call_command("migrate", verbosity=0)
            print(connection.connection.info.backend_pid, flush=True)
            print(client.once(name, "v1", attempts=1).run(with_receipt(lambda _: "paid")).text)
            """
        standing_by = django(code, port=own_database.port)
        assert own_database.sql("SELECT pg_terminate_backend($1, 10000)", int(standing_by.stdout.readline())) == [(True,)]
    assert lines(standing_by) == ["paid"]


def test_a_step_with_a_receipt_is_refused_before_it_works(django):
    code = """
        import asyncio
        call_command("migrate", verbosity=0)
        job = client.once(name, "v1", attempts=2)
        print(failure(lambda: job.run(lambda attempt: with_receipt(add)(attempt))))
        print(failure(lambda: asyncio.run(job.run_async(with_receipt(add)))), entries())

        def with_a_retry_a_lock_and_a_mail(attempt):
            failure(transaction.atomic(lambda: [add(), 1 / 0]))
            locked_transaction(client.lock(name + "/row"))(add)()
            transaction.on_commit(lambda: print("mail"))

        print(job.run(with_receipt(with_a_retry_a_lock_and_a_mail)).ran, entries())
        """
    step, asynchronous, *others = lines(django(code))
    assert "only one receipt" in step and asynchronous.endswith("sync_to_async 0") and others == ["mail", "True 1"]


def test_the_work_of_a_receipt_writes_to_another_database_only_if_that_is_allowed(django):
    code = """
        from django.db import connections
        call_command("migrate", verbosity=0)

        def work(attempt):
            connections["other"].cursor().execute("SELECT 1")
            print("has read")
            connections["other"].cursor().execute("WITH new AS (INSERT INTO entry VALUES (%s) RETURNING 1) SELECT 1", [name])

        print(failure(lambda: client.once(name, "v1").run(with_receipt(work))), entries())
        print(client.once(name, "v1").run(with_receipt(work, unprotected=["other"])).ran, entries())
        print(client.once(name, "v2").run(with_receipt(work, using="other")).ran, entries())
        """
    has_read, refusal, _, allowed, _, moved = lines(django(code, "options['DATABASES']['other'] = dict(database)"))
    assert has_read == "has read" and "using='other'" in refusal and refusal.endswith(" 0") and (allowed, moved) == ("True 1", "True 2")


def test_a_transaction_commits_inside_its_lock_and_rolls_back_after_a_loss(django):
    code = """
        def other_process_sees():
            with claviger.connect(f"postgresql://test@127.0.0.1:{sys.argv[1]}/postgres") as other:
                print(other.lock(name).locked())

        commit = connection.commit
        connection.commit = lambda: [commit(), other_process_sees()]
        locked_transaction(client.lock(name))(add)()
        connection.commit = commit

        def lose(lease):
            lease._claim.validity.lose("the test has taken it")

        def lost_before_the_commit():
            with locked_transaction(client.lock(name)) as lease:
                add()
                lose(lease)

        def lost_after_the_commit():
            with locked_transaction(client.lock(name)) as lease:
                add()
                transaction.on_commit(lambda: lose(lease))

        import logging; logging.disable()
        locked = locked_transaction(client.lock(name))
        for action in lost_before_the_commit, lost_after_the_commit, locked(lambda: [add(), 1 / 0]):
            print(entries() if (text := failure(action)) is None else f"{entries()} {text}")
        async def view(): pass
        print(failure(lambda: locked(view)))
        """
    is_held, before, after, failed, asynchronous = lines(django(code))
    assert is_held == "True" and before.startswith("1 LockLostError") and after == "2" and failed.startswith("2 ZeroDivisionError")
    assert "sync_to_async" in asynchronous


def test_S1_a_locked_transaction_joins_an_open_one_and_the_work_of_a_receipt(django):
    code = """
        import logging; logging.disable()
        call_command("migrate", verbosity=0)
        locked = locked_transaction(client.lock(name, timeout=0))
        with transaction.atomic():
            locked(add)(), locked(add)(), failure(locked(lambda: [add(), 1 / 0]))
            print(is_held(), entries(), in_thread(entries))
        print(is_held(), in_thread(entries))

        def work(attempt):
            with locked as lease:
                add()
            if attempt.number == 1:
                lease._claim.validity.lose("the test has taken it")

        print(failure(lambda: client.once(name + "/job", "v1").run(with_receipt(work))), entries())
        until(lambda: not is_held())
        print(client.once(name + "/job", "v1").run(with_receipt(work)).ran, entries())
        with transaction.atomic():
            connection.cursor().execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ")
            print(failure(locked(add)))
        transaction.set_autocommit(False)
        print(failure(locked(add)))
        """
    joined, committed, lost, repeated, snapshot, manual = lines(django(code))
    assert (joined, committed, repeated) == ("True 2 0", "False 2", "True 3") and lost.startswith("LockLostError") and lost.endswith(" 2")
    assert "REPEATABLE READ" in snapshot and "needs autocommit" in manual


def test_transfers_in_opposite_directions_take_their_locks_in_one_order(django):
    code = """
        import concurrent.futures

        @locked_transaction(*(client.lock(name + field, template=True) for field in ("/{source}", "/{target}")))
        def transfer(source, target):
            return is_held(f"/{source}") and is_held(f"/{target}")

        with concurrent.futures.ThreadPoolExecutor(4) as threads:
            print(all(threads.map(transaction.atomic(transfer), 10 * "aba", 10 * "baa")))
        with locked_transaction(client.lock(name + "/b"), client.lock(name + "/a")) as (second, first):
            print(first.name[-1], first.token < second.token)
        """
    assert lines(django(code)) == ["True", "a True"]


def test_an_exception_that_the_rest_framework_catches_rolls_back(django):
    code = """
        from django.test import RequestFactory
        from django.utils.decorators import method_decorator
        from rest_framework import exceptions, response, views

        @method_decorator(locked_transaction(client.lock(name)), name="dispatch")
        class Transfer(views.APIView):
            def post(self, request, raises):
                add()
                if raises:
                    raise exceptions.ValidationError("the account is empty")
                return response.Response(status=400)

        for raises in True, False:
            print(Transfer.as_view()(RequestFactory().post("/"), raises=raises).status_code, entries())
        """
    options = "options['REST_FRAMEWORK'] = {'DEFAULT_AUTHENTICATION_CLASSES': [], 'UNAUTHENTICATED_USER': None}"
    assert lines(django(code, options)) == ["400 0", "400 1"]


def test_class_based_and_async_views_work_under_atomic_requests(django):
    code = """
        from asgiref.sync import sync_to_async
        from django.http import HttpResponse
        from django.test import Client
        from django.urls import path
        from django.utils.decorators import method_decorator
        from django.views import View

        locked = locked_transaction(client.lock(name + "/{number}", template=True))

        def state(number):
            return HttpResponse(f"{connection.in_atomic_block} {client.lock(f'{name}/{number}').locked()}")

        @method_decorator(locked, name="dispatch")
        class Deposit(View):
            def post(self, request, number):
                return state(number)

        @transaction.non_atomic_requests
        async def deposit(request, number):
            return await sync_to_async(locked(state))(number)

        urlpatterns = [path("class/<int:number>", Deposit.as_view()), path("async/<int:number>", deposit)]
        for url in "/class/7", "/async/8":
            print(Client().post(url).content.decode())
        """
    options = "database['ATOMIC_REQUESTS'] = True; options.update(ROOT_URLCONF='__main__', ALLOWED_HOSTS=['testserver'], SECRET_KEY='a')"
    assert lines(django(code, options)) == 2 * ["True True"]


def test_S1_the_next_holder_waits_for_the_transaction_of_a_paused_one(django, server, name):
    paused = django("""
        import logging; logging.disable()
        commit = connection.commit
        connection.commit = lambda: [print("checked"), input(), commit()]
        locked_transaction(client.lock(name))(add)()
        """)
    assert paused.stdout.readline() == "checked\n"
    server.sql("SELECT claviger.unlock($1, at_once => true)", name.encode())
    following = django("""
        print(failure(locked_transaction(client.lock(name, timeout=0.3))(add)))
        print(locked_transaction(client.lock(name))(entries)())
        """)
    assert "its transaction is still open" in following.stdout.readline()
    until(lambda: not server.is_free(name))
    print(file=paused.stdin, flush=True)
    assert lines(following) == ["1"] and lines(paused) == []


def test_a_starved_pool_is_explained_and_a_pool_for_the_locks_helps(django, own_database):
    code = """
        with transaction.atomic():
            connection.cursor().execute("SELECT 1")
            print(failure(lambda: client.lock(name, timeout=0).locked()))
        """
    with Database("pgbouncer", own_database) as pooled:
        configuration = pooled.folder / "pgbouncer.ini"
        pools = "".join(f"{pool} = host=127.0.0.1 port={own_database.port} user=test dbname=postgres pool_size=1\n" for pool in ("shop", "shop_locks"))
        configuration.write_text(configuration.read_text().replace("[databases]\n", "[databases]\n" + pools))
        subprocess.run(["kill", "-HUP", (pooled.folder / "pid").read_text().strip()], check=True)
        until(lambda: "SIGHUP" in (pooled.folder / "log").read_text())
        [starved] = lines(django(code, "database['NAME'] = 'shop'", pooled.port))
        assert starved.startswith("UnavailableError") and "PgBouncer" in starved and "CLAVIGER_DATABASE" in starved
        assert lines(django(code, "database['NAME'] = 'shop'; options['CLAVIGER_DATABASE'] = {'NAME': 'shop_locks'}", pooled.port)) == ["None"]


TESTS = """
import pytest
from claviger.django import client, locked_transaction, memory_server, with_receipt
from django.db import transaction
from django.test import SimpleTestCase, TestCase

@locked_transaction(client.lock("imported"))
def decorated():
    return memory_server().is_held("imported")

def runs_anew():
    assert client.lock("left over", timeout=0).acquire() and client.once("job", "v1").run(lambda _: None).ran

class WithDatabase(TestCase):
    def test_first(self):
        runs_anew()
        assert decorated() and client.once("paid", "v1").run(with_receipt(lambda _: "yes")).text == "yes"
        with transaction.atomic(), self.assertRaises(transaction.TransactionManagementError):
            client.once("in a transaction", "v1").run(print)
        with self.captureOnCommitCallbacks() as callbacks:
            for rolls_back in False, True:
                with transaction.atomic():
                    client.lock("short").acquire().release()
                    with client.lock("plain", timeout=0):
                        transaction.get_connection().cursor().execute("SELECT 1")
                    assert memory_server().is_held("plain") and not memory_server().is_held("short")
                    transaction.set_rollback(rolls_back)
                assert not memory_server().is_held("plain")  # The transaction of the test itself never commits.
        assert callbacks == []
        with self.assertRaisesMessage(ValueError, "CLAVIGER_SESSION_TTL"):
            client.lock("long", ttl=600).acquire()
        with self.settings(CLAVIGER_SESSION_TTL=600):
            client.lock("long", ttl=600).acquire()
        with self.settings(CLAVIGER_SESSION_TTL=10), self.assertRaisesMessage(ValueError, "at most 10 s"):
            client.lock("never renewed", ttl=20, until="ttl").acquire()

    test_second = test_first

class WithoutDatabase(SimpleTestCase):
    def test_first(self):
        runs_anew()

    test_second = test_first

@pytest.mark.parametrize("number", range(2))
def test_of_pytest(number):
    runs_anew()
"""

MANAGE = """
import multiprocessing
import django.core.management

if __name__ == "__main__":
    if django.VERSION < (6, 0):  # Its parallel tests do not work with Python's default, forkserver.
        multiprocessing.set_start_method("fork")
    django.core.management.execute_from_command_line()
"""


@pytest.mark.parametrize("runner", [["manage", "test", "--parallel", "2"], ["pytest", "-p", "claviger.testing", "-p", "no:cacheprovider"]])
def test_each_test_has_its_own_locks_in_memory(own_database, tmp_path, runner):
    (tmp_path / "test_shop.py").write_text(TESTS)
    (tmp_path / "manage.py").write_text(MANAGE)
    variables = {"PGHOST": "127.0.0.1", "PGPORT": str(own_database.port), "PGUSER": "test", "PGDATABASE": "postgres"}
    variables = environment(PYTHONPATH=f"{PACKAGE / 'src'}:{SHOP}", DJANGO_SETTINGS_MODULE="shop.settings", **variables)
    before = own_database.sql("SELECT last_value FROM claviger.counter")
    ran = subprocess.run([sys.executable, "-m", *runner], cwd=tmp_path, env=variables, capture_output=True, text=True, timeout=2 * LIMIT)
    assert ran.returncode == 0 and ("Ran 4 tests" in ran.stderr or "6 passed" in ran.stdout), ran.stdout + ran.stderr
    assert own_database.sql("SELECT last_value FROM claviger.counter") == before


def test_an_option_of_a_pooling_backend_does_not_reach_libpq(django):
    assert lines(django("print(is_held())", "database['OPTIONS'] = {'MAX_CONNS': 20, 'sslmode': 'disable'}")) == ["False"]


def test_a_setting_allows_a_longer_ttl(django, own_database):
    code = """
        print(failure(client.lock(name, ttl=121).acquire))
        with client.lock(name, ttl=120) as lease:
            print(lease.remaining > 30)
        """
    refusal, is_longer = lines(django(code, "options['CLAVIGER_SESSION_TTL'] = 120", own_database.port))
    assert "CLAVIGER_SESSION_TTL" in refusal and is_longer == "True"


def test_S1_the_locks_of_real_data_are_never_silently_in_another_store(django, client, name):
    shell = "from django.test.utils import setup_test_environment; setup_test_environment(); print(is_held())"
    with client.lock(name):
        assert lines(django(shell, "del os.environ['PYTEST_CURRENT_TEST']")) == ["True"]
    assert lines(django(shell, "del os.environ['PYTEST_CURRENT_TEST']; database['NAME'] = 'test_shop'")) == ["False"]
    [refusal] = lines(django("print(failure(is_held))", CLAVIGER_URL="http://127.0.0.1:1"))
    assert refusal.startswith("ImproperlyConfigured") and "CLAVIGER_DATABASE = 'default'" in refusal
    check = "print('claviger.E001' in str(failure(lambda: call_command('check', deploy=True))))"
    assert lines(django(check, "options['CLAVIGER_URL'] = 'local:'")) == ["True"]
