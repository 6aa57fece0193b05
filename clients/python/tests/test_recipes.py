"""Runs the recipes of docs/python.md with their frameworks."""

import contextlib
import datetime
import http.client
import os
import re
import signal
import subprocess
import sys

import pytest
from claviger.testing import MemoryServer
from servers import LIMIT, PACKAGE, environment, recipe, reserved_port, until

pytestmark = pytest.mark.recipe

SHOP = """
import asyncio, os, time

REPORT_SCHEDULE = 0.5

def note(line):
    with open("notes", "a") as file:
        print(line, file=file)

def refresh():
    note("refresh")
    while not os.path.exists("go"):
        time.sleep(0.05)

def report():
    note("report")

async def pay(number, token):
    note("begins")
    await asyncio.sleep(0.02)
    note("ends")
    return token

def export():
    note("begins")
    time.sleep(0.1)
    note("ends")
    return str(os.getpid()).encode()
"""

# A broker in files, so that the test needs no further server.
BROKER = """
broker_url = "filesystem://"
broker_transport_options = {"data_folder_in": "queue", "data_folder_out": "queue", "polling_interval": 0.1}
"""


@pytest.fixture
def run(server, tmp_path):
    """Starts a module beside the recipes, and returns a function that reads its log."""
    for file in "tasks.py", "api.py", "wsgi.py":
        (tmp_path / file).write_text(recipe(file))
    (tmp_path / "shop.py").write_text(SHOP)
    (tmp_path / "celeryconfig.py").write_text(BROKER)
    (tmp_path / "queue").mkdir()
    (tmp_path / "notes").touch()
    variables = environment(CLAVIGER_URL=server.url, PYTHONPATH=f"{PACKAGE / 'src'}:{tmp_path}", HOME=str(tmp_path))
    started = []

    def start(*arguments, **options):
        log = tmp_path / f"{len(started)}.log"
        with log.open("w") as file:
            started.append(
                subprocess.Popen(
                    [sys.executable, "-m", *arguments],
                    cwd=tmp_path,
                    env={**variables, "CELERY_CONFIG_MODULE": "celeryconfig"},
                    stdout=file,
                    stderr=file,
                    start_new_session=True,
                    **options,
                )
            )
        return log.read_text

    yield start
    for process in started:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


@pytest.fixture
def listener():
    with reserved_port() as port:
        port.listen(16)
        yield port


def call(listener, method, path):
    with contextlib.closing(http.client.HTTPConnection(*listener.getsockname(), timeout=LIMIT)) as connection:
        connection.request(method, path)
        response = connection.getresponse()
        return response.status, response.read()


@pytest.mark.parametrize("pool", ["prefork", "gevent"])
def test_celery_skips_a_running_task_and_reports_once_for_two_beats(run, client, server, tmp_path, pool):
    client.once_per("report", "day", zone=datetime.timezone.utc).forget()
    celery, notes = ("celery", "-A", "tasks"), (tmp_path / "notes").read_text
    alone = "--without-mingle", "--without-gossip", "--without-heartbeat"
    log = run(*celery, "worker", "-P", pool, "-c", "3", "-l", "info", *alone)
    for _ in range(2):
        run(*celery, "call", "tasks.refresh")
    until(lambda: re.search(r"tasks.refresh\S* succeeded", log()))
    assert notes() == "refresh\n" and not server.is_free("refresh")
    (tmp_path / "go").touch()
    until(lambda: server.is_free("refresh"))
    beats = [run(*celery, "beat", "-l", "info", "-s", f"schedule{number}") for number in range(2)]
    until(lambda: all("Sending due task" in beat() for beat in beats))
    until(lambda: len(re.findall(r"tasks.report\S* succeeded", log())) >= 4)
    days = [day for day in client.records.list(".claviger/once/report/") if re.search(r"/\d{4}-\d\d-\d\d$", day.key)]
    assert notes().count("report") == len(days) >= 1
    assert "Traceback" not in log()


def test_a_lock_above_a_task_of_celery_is_refused():
    import celery

    lock, app = MemoryServer().connect().lock("refresh"), celery.Celery(broker="memory://")
    for decorator in lock, lock.skip_if_taken:
        for task in app.task, app.task(bind=True), celery.shared_task:
            with pytest.raises(TypeError, match="without the lock. Write the lock below @app.task"):

                @decorator
                @task
                def refresh(*_):
                    pass


def test_fastapi_pays_in_turn_and_answers_409_for_a_busy_lock(run, client, listener, threads, tmp_path):
    run("uvicorn", "api:app", "--fd", str(listener.fileno()), pass_fds=[listener.fileno()])
    with client.lock("invoices/1"):
        assert call(listener, "POST", "/invoices/1/pay")[0] == 409
    answers = list(threads.map(lambda _: call(listener, "POST", "/invoices/1/pay"), range(4)))
    paid = {token for status, token in answers if status == 200}
    assert paid and {status for status, _ in answers} <= {200, 409}
    assert (tmp_path / "notes").read_text() == "begins\nends\n" * len(paid)


@pytest.mark.parametrize("kind", ["sync", "gevent"])
def test_the_workers_of_a_preloaded_gunicorn_take_turns(run, server, listener, threads, tmp_path, kind):
    options = "--preload", "-w", "2", "-k", kind, "-b", f"fd://{listener.fileno()}"
    run("gunicorn", *options, "wsgi:app", pass_fds=[listener.fileno()])
    answers = []

    def both_have_worked():
        answers.extend(threads.map(lambda _: call(listener, "GET", "/"), range(4)))
        return len({process for _, process in answers}) == 2

    until(both_have_worked)
    assert {status for status, _ in answers} == {200} and server.is_free("export")
    assert (tmp_path / "notes").read_text() == "begins\nends\n" * len(answers)
