"""`with_receipt` of the app for Django."""

import hashlib
import signal
import textwrap

import pytest
from servers import LIMIT

# The format `receipt 1`, as Java creates it.
TABLES = """
DROP TABLE IF EXISTS claviger_receipt, charge;
CREATE TABLE claviger_receipt (id char(64) PRIMARY KEY, job text NOT NULL, run_key text NOT NULL, result bytea,
    created timestamp with time zone NOT NULL DEFAULT CURRENT_TIMESTAMP);
CREATE INDEX ON claviger_receipt (created);
CREATE TABLE charge (invoice text);
"""

SHOP = """
import claviger, django, os, signal, sys
from django.conf import settings
from django.db import connection, transaction

database = {"ENGINE": "django.db.backends.postgresql", "HOST": "127.0.0.1", "USER": "test", "NAME": "postgres"}
settings.configure(DATABASES={"default": {**database, "PORT": sys.argv[1]}}, INSTALLED_APPS=["claviger.django"])
django.setup()
from claviger.django import client, with_receipt

def charge(number):
    connection.cursor().execute("INSERT INTO charge VALUES (%s)", [str(number)])
    if "KILL" in os.environ:
        transaction.on_commit(lambda: os.kill(os.getpid(), signal.SIGKILL))
    return "charged by Django"

def charge_once(number):
    return client.once(f"invoice/{number}", str(number)).run(with_receipt(lambda attempt: charge(number))).text

name = sys.argv[2]
"""


@pytest.fixture
def sql(server):
    """Returns the rows of a statement as psql prints them."""
    for statement in TABLES.strip().split(";\n"):
        server.sql(statement)
    return lambda statement: "\n".join("|".join(map(str, row)) for row in server.sql(statement))


@pytest.fixture
def django(sql, server, start, name):
    return lambda code, **variables: start(textwrap.dedent(code), str(server.port), name, first=SHOP, **variables)


def output_of(process):
    output, errors = process.communicate(timeout=LIMIT)
    assert process.returncode == 0, errors
    return output.splitlines()


def sha256(text):
    return hashlib.sha256(text.encode()).hexdigest()


def kill_after_the_commit(django, server, name, code):
    assert django(code, KILL="yes").wait(LIMIT) == -signal.SIGKILL
    assert server.sql("SELECT claviger.unlock($1, at_once => true)", name.encode()) == [(1,)]


def test_after_a_kill_the_next_attempt_returns_the_result_of_the_commit(django, server, sql):
    kill_after_the_commit(django, server, "invoice/7", "charge_once(7)")
    assert output_of(django("print(charge_once(7))\nprint(charge_once(7))")) == 2 * ["charged by Django"]
    assert sql("TABLE charge") == "7"
    row = sql("SELECT id, job, run_key, convert_from(result, 'UTF8') FROM claviger_receipt")
    assert row == sha256("9:invoice/77") + "|invoice/7|7|charged by Django"


def test_without_a_receipt_the_same_kill_charges_twice(django, server, sql, name):
    code = "client.once(name, '7').run(transaction.atomic(lambda attempt: charge(7)))"
    kill_after_the_commit(django, server, name, code)
    output_of(django(code))
    assert sql("SELECT count(*) FROM charge") == "2"


def test_a_kill_in_the_last_attempt_is_a_success_by_its_receipt(django, server, sql, name):
    code = "print(client.once(name, '7', attempts=1).run(with_receipt(lambda attempt: charge(7))).text)\n"
    kill_after_the_commit(django, server, name, code)
    assert output_of(django(code + "print(client.check_jobs(name)[0].state)")) == ["charged by Django", "ok"]
    assert sql("TABLE charge") == "7"


def test_an_exit_with_0_commits_and_a_failed_callback_does_not_hide_the_commit(django, sql):
    code = """
        for key, end in ("exit", lambda: sys.exit(0)), ("callback", lambda: transaction.on_commit(lambda: 1 / 0)):
            try:
                client.once(name + key, "7", attempts=1).run(with_receipt(lambda attempt: charge(key) and end()))
            except BaseException as error:
                print(type(error).__name__, client.check_jobs(name + key)[0].state)
        """
    assert output_of(django(code)) == ["SystemExit ok", "ZeroDivisionError ok"]
    assert sql("TABLE charge") == "exit\ncallback"


def test_results_and_names_count_their_bytes(django, sql):
    code = """
        for key, text in {"none": None, "empty": "", "fits": "é" * 32768}.items():
            job = client.once("发票", key)
            first = job.run(with_receipt(lambda attempt: text)).result
            job.forget()
            print(first == job.run(with_receipt(charge)).result, first if first is None else len(first))
        """
    assert output_of(django(code)) == ["True None", "True 0", "True 65536"]
    assert sql("TABLE charge") == ""
    assert sql("SELECT id FROM claviger_receipt WHERE run_key = 'none' AND result IS NULL") == sha256("6:发票none")


def test_a_failure_a_lost_lock_and_an_outer_transaction_commit_nothing(django, sql):
    code = """
        def failing(attempt):
            charge(7)
            raise KeyError

        def late(attempt):
            charge(7)
            attempt.lease.lost.wait()

        for call in (
            lambda: client.once(name, "failing").run(with_receipt(failing)),
            lambda: client.once(name, "late", at_most=2).run(with_receipt(late)),
            lambda: client.once(name, "large").run(with_receipt(lambda _: charge(7) + "é" * 32768)),
            transaction.atomic(lambda: client.once(name, "nested").run(with_receipt(charge))),
        ):
            try:
                call()
            except Exception as error:
                print(type(error).__name__)
        """
    assert output_of(django(code)) == ["KeyError", "LockLostError", "ValueError", "TransactionManagementError"]
    assert sql("TABLE charge") == sql("SELECT id FROM claviger_receipt") == ""


def test_of_two_overlapping_attempts_only_the_first_commits(django, sql, name):
    code = """
        def paused(attempt):
            print(charge(7))
            input()

        print(client.once(name, "7").run(with_receipt(paused)).text)
        """
    process = django(code)
    assert process.stdout.readline() == "charged by Django\n"
    values = f"'{sha256(f'{len(name)}:{name}7')}', '{name}', '7', 'charged by another host'"
    sql(f"INSERT INTO claviger_receipt (id, job, run_key, result) VALUES ({values})")
    print(file=process.stdin, flush=True)
    assert output_of(process) == ["charged by another host"]
    assert sql("TABLE charge") == ""
