"""Runs the recipes of docs/python.md with their frameworks."""

import contextlib
import http.client
import os
import re
import signal
import subprocess
import sys

import claviger
import pytest
from servers import LIMIT, PACKAGE, ROOT, environment, recipe, reserved_port, until

pytestmark = pytest.mark.recipe

SHOP = """
import os, time

def note(line):
    with open("notes", "a") as file:
        print(line, file=file)

def refresh():
    note("refresh")
    while not os.path.exists("go"):
        time.sleep(0.05)

def report():
    note("report")
    while not os.path.exists("go"):
        time.sleep(0.05)
    note("reported")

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
    for file in "tasks.py", "scheduler.py", "wsgi.py":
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
        start.last = started[-1]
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


# Beat catches up with a run that it has missed, so the test need not wait for the night.
MISSED = """
import datetime
app.conf.beat_schedule["report"]["last_run_at"] = app.now() - datetime.timedelta(days=9)
"""

RETRYING = """
import time

@app.task(bind=True)
@client.lock("retrying").skip_if_taken
def retrying(self):
    shop.note(f"try {self.request.retries}")
    if not self.request.retries:
        try:
            self.retry(countdown=0)
        finally:
            shop.refresh()
"""

ALONE = "--without-mingle", "--without-gossip", "--without-heartbeat"


@pytest.fixture
def forgotten(client):
    for record in client.records.list(".claviger/once/report/"):
        client.records.delete(record.key)


def runs(client):
    return [each.key.rpartition("/")[2] for each in client.records.list(".claviger/once/report/") if each.key[-1] != " "]


@pytest.mark.parametrize("pool", ["prefork", "gevent"])
def test_celery_skips_a_running_task_but_no_retry(run, server, tmp_path, pool):
    (tmp_path / "tasks.py").write_text(recipe("tasks.py") + RETRYING)
    celery, notes = ("celery", "-A", "tasks"), (tmp_path / "notes").read_text
    log = run(*celery, "worker", "-P", pool, "-c", "4", "-l", "info", *ALONE)
    for _ in range(2):
        run(*celery, "call", "tasks.refresh")
    until(lambda: re.search(r"tasks.refresh\S* succeeded", log()))
    assert until(notes) == "refresh\n" and not server.is_free("refresh")
    run(*celery, "call", "tasks.retrying")
    until(lambda: server.waiters("retrying"))
    (tmp_path / "go").touch()
    until(lambda: "try 1" in notes() and server.is_free("refresh"))
    assert "Traceback" not in log()


def test_celery_reports_once_for_two_beats_and_finishes_after_term(run, client, forgotten, tmp_path):
    from celery.schedules import crontab

    (tmp_path / "tasks.py").write_text(recipe("tasks.py") + MISSED)
    celery, notes = ("celery", "-A", "tasks"), (tmp_path / "notes").read_text
    before = claviger.planned_times(crontab(minute=0, hour=3, day_of_week="mon-fri"))[0]
    log, worker = run(*celery, "worker", "-c", "2", "-l", "info", *ALONE), run.last
    for number in range(2):
        run(*celery, "beat", "-l", "info", "-s", f"schedule{number}")
    until(lambda: "Retry in 5s: LockBusyError" in log() and notes())
    worker.terminate()
    until(lambda: "Warm shutdown" in log())
    (tmp_path / "go").touch()
    assert worker.wait(LIMIT) == 0 and notes() == "report\nreported\n"
    assert runs(client) == [before.strftime("%Y-%m-%dT03:00Z")]
    assert "state=succeeded" in client.records.get(f".claviger/once/report/{runs(client)[0]}").text


def test_the_task_of_the_guide_for_django_pays_once(start):
    project = f"""
import django, sys
sys.path.append({str(ROOT / "examples/django-shop")!r})
database = {{"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}}
from django.conf import settings
settings.configure(DATABASES={{"default": database}}, INSTALLED_APPS=["claviger.django", "shop"], CLAVIGER_URL="local:")
django.setup()
"""
    calls = """
from celery.schedules import crontab
from django.core.management import call_command
from shop.models import Account
call_command("migrate", verbosity=0)
Account.objects.create(balance=1000)
times = claviger.planned_times(crontab(minute=0, hour=3))
print(*(interest.apply([times]).state for _ in range(2)), Account.objects.get().balance)
"""
    assert start(recipe("interest.py") + calls, first=project).communicate(timeout=LIMIT) == ("SUCCESS SUCCESS 1010\n", "")


def start_schedulers(run, tmp_path, fields):
    code, replaced = re.subn(r"CronTrigger\(.*\)", f"CronTrigger({fields}, timezone='UTC')", recipe("scheduler.py"))
    assert replaced == 1
    (tmp_path / "scheduler.py").write_text(code)
    return [(run("scheduler"), run.last)[1] for _ in range(2)]


def test_apscheduler_runs_each_planned_time_once_despite_jitter(run, client, forgotten, tmp_path):
    (tmp_path / "go").touch()
    schedulers = start_schedulers(run, tmp_path, "second='*/3', jitter=2")
    until(lambda: len(runs(client)) >= 4)
    for each in schedulers:
        each.terminate()
    assert [each.wait(LIMIT) for each in schedulers] == [0, 0]
    assert (tmp_path / "notes").read_text() == "report\nreported\n" * len(runs(client))
    assert all(int(key[17:-1] or "0") % 3 == 0 for key in runs(client))


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_apscheduler_finishes_its_job_and_withdraws_its_stand_by(run, client, server, forgotten, tmp_path, number):
    schedulers = start_schedulers(run, tmp_path, "second='*/5'")
    until(lambda: (tmp_path / "notes").read_text() and server.waiters("report"))
    label = server.state("report")["holders"][0]["client"]["label"]
    holder, stand_by = sorted(schedulers, key=lambda each: f" pid {each.pid} " not in label)
    until(lambda: any(f" pid {stand_by.pid} " in each["client"]["label"] for each in server.state("report")["waiters"]))
    for each in schedulers:
        each.send_signal(number)
    assert stand_by.wait(LIMIT) == 0 and holder.poll() is None
    until(lambda: not server.waiters("report"))
    (tmp_path / "go").touch()
    assert holder.wait(LIMIT) == 0 and (tmp_path / "notes").read_text() == "report\nreported\n"
    assert "state=succeeded" in client.records.get(f".claviger/once/report/{runs(client)[0]}").text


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
