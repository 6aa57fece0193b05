"""The long job, which the beat of each instance sends, and the frequent one."""

# The linters run without the frameworks.
# mypy: disable-error-code="import-not-found, untyped-decorator"

from __future__ import annotations

import datetime
import os
import pathlib
import time

import claviger
from celery import Celery, Task
from celery.beat import BeatLazyFunc
from celery.schedules import crontab
from django.db import transaction

from .work import client, count_pages, note, recorded

REPORT_SECONDS = 10
PAGE_SECONDS = 0.25

app = Celery("shop")
app.config_from_object("django.conf:settings", namespace="CELERY")
minutes = crontab()
app.conf.beat_schedule = {
    "report": {"task": "shop.tasks.report", "schedule": minutes, "args": [BeatLazyFunc(claviger.planned_times, minutes)]},
    "prices": {"task": "shop.tasks.refresh_prices", "schedule": 2, "options": {"queue": os.environ["INSTANCE"]}},
}


def write_report(attempt: claviger.Attempt) -> None:
    end = time.time() + REPORT_SECONDS
    with recorded(attempt.lease) as write:
        while time.time() < end:
            time.sleep(PAGE_SECONDS)
            with transaction.atomic():
                write()


@app.task(bind=True, max_retries=None)
def report(self: Task, times: list[datetime.datetime]) -> None:
    try:
        client.once_at("report", *times, timeout=0).run(write_report)
    except (claviger.LockBusyError, claviger.UnavailableError) as error:
        raise self.retry(exc=error, countdown=5, expires=times[1]) from error


@app.task
def refresh_prices() -> None:
    """Runs in every instance, without a lock."""
    count_pages()
    note("tick")
    pathlib.Path("ready").touch()
