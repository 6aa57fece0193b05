"""The programs of the fixture `django`. Each has settings of its own."""

from servers import LIMIT

SETUP = """
import claviger, django, os, sys, threading
from django.conf import settings
from django.core.management import call_command
from django.db import connection, transaction

database = {"ENGINE": "django.db.backends.postgresql", "HOST": "127.0.0.1", "USER": "test", "NAME": "postgres", "PORT": sys.argv[1]}
options = {"DATABASES": {"default": database}, "INSTALLED_APPS": ["claviger.django"]}
%s
settings.configure(**options)
django.setup()
from claviger.django import client, locked_transaction, memory_server, with_receipt
name = sys.argv[2]

def add(*_):
    connection.cursor().execute("INSERT INTO entry VALUES (%%s)", [name])

def entries():
    cursor = connection.cursor()
    cursor.execute("SELECT count(*) FROM entry WHERE name = %%s", [name])
    return cursor.fetchone()[0]

def is_held(suffix=""):
    return client.lock(name + suffix).locked()

def in_thread(action):
    import concurrent.futures
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        return thread.submit(action).result()

def until(condition):
    while not condition():
        time.sleep(0.01)

def failure(action):
    try:
        action()
    except Exception as error:
        return f"{type(error).__name__}: {error}"
"""


def lines(process):
    output, errors = process.communicate(timeout=2 * LIMIT)
    assert (process.returncode, errors) == (0, ""), errors
    return output.splitlines()
