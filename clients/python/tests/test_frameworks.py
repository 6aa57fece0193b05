"""The decorators of task queues, and the schedules of APScheduler and Celery."""

import concurrent.futures
import datetime
import uuid
import warnings
from zoneinfo import ZoneInfo

import claviger
import freezegun
import pytest
from claviger.testing import MemoryServer
from servers import LIMIT, until

pytestmark = pytest.mark.recipe


@pytest.fixture
def memory():
    with MemoryServer() as server:
        yield server


@pytest.fixture
def client(memory):
    return memory.connect()


@pytest.fixture(scope="module")
def django():
    import django
    from django.conf import settings

    settings.configure()
    django.setup()
    return django


def test_a_lock_above_the_decorator_of_a_queue_says_so(django, client):
    import arq
    import celery
    import django_tasks
    import dramatiq
    import dramatiq.brokers.stub
    import fastapi
    import huey
    from apscheduler.schedulers.background import BackgroundScheduler

    lock, app = client.lock("refresh"), celery.Celery(broker="memory://", set_as_current=False)
    for decorator in lock, lock.skip_if_taken:
        for task, options in (app.task, {}), (app.task, {"bind": True}), (celery.shared_task, {}):
            with pytest.raises(TypeError, match="without the lock. Write the lock below @app.task"):

                @decorator
                @task(name=str(uuid.uuid4()), **options)
                def refresh(*_):
                    pass

        for refused in django_tasks.task(module_level), arq.func(module_level), arq.cron(module_level):
            with pytest.raises(TypeError, match="directly above the 'def'"):
                decorator(refused)
        for task in (
            dramatiq.actor(broker=dramatiq.brokers.stub.StubBroker()),
            huey.MemoryHuey().task(),
            huey.MemoryHuey().periodic_task(huey.crontab()),
            BackgroundScheduler(timezone="UTC").scheduled_job("cron"),
            fastapi.FastAPI().get("/"),
        ):
            with pytest.raises(TypeError, match="without the lock"):

                @decorator
                @task
                def refresh():
                    pass


async def module_level():
    pass


def test_rq_finds_the_locked_function_by_its_name(client, memory, monkeypatch):
    import rq.decorators
    import rq.job

    with warnings.catch_warnings():
        warnings.simplefilter("error")

        @client.lock("refresh")
        @rq.decorators.job("default", connection=object())
        def refresh():
            return memory.is_held("refresh")

    refresh.__wrapped__.__qualname__ = "refresh"
    monkeypatch.setitem(globals(), "refresh", refresh)
    assert rq.job.Job.create(refresh.__wrapped__, connection=object()).func()


def test_the_retry_of_each_queue_passes_and_is_not_skipped(client):
    import arq
    import celery.exceptions
    import dramatiq
    import huey
    import rq

    @client.lock("a", at_least=600).skip_if_taken
    def task(signal):
        if isinstance(signal, Exception):
            raise signal
        return signal

    for signal in arq.Retry(), celery.exceptions.Retry(), dramatiq.Retry(), huey.RetryTask():
        with pytest.raises(type(signal)):
            task(signal)
    assert task(retry := rq.Retry(max=1)) is retry and task(1) == 1 and task(1) is None
    with pytest.raises(TypeError, match="cannot pass on"):
        client.once("job", "v1").run(lambda _: retry)


def schedules(hour, minute):
    import celery
    from apscheduler.triggers.combining import OrTrigger
    from apscheduler.triggers.cron import CronTrigger
    from celery.schedules import crontab

    app, zone = celery.Celery(set_as_current=False), ZoneInfo("Europe/Berlin")
    app.conf.timezone = "Europe/Berlin"

    def trigger(days, **more):
        return CronTrigger(day_of_week=days, hour=hour, minute=minute, timezone=zone, **more)

    return [
        crontab(minute, hour, "mon-fri", app=app),
        trigger("mon-fri", jitter=600),
        OrTrigger([trigger("mon-wed", jitter=60), trigger("thu-fri")], jitter=60),
    ]


@pytest.mark.parametrize(
    ("now", "planned", "following"),
    [
        ("2026-03-26T02:00:00", "2026-03-26T02:00", "2026-03-27T02:00"),
        ("2026-03-27T01:59:54.9", "2026-03-26T02:00", "2026-03-27T02:00"),
        ("2026-03-27T02:09:59.5", "2026-03-27T02:00", "2026-03-30T01:00"),
        ("2026-03-29T12:00:00", "2026-03-27T02:00", "2026-03-30T01:00"),
        ("2026-10-26T01:30:00", "2026-10-23T01:00", "2026-10-26T02:00"),
    ],
)
def test_O7_the_planned_times_leave_out_jitter_and_days_off(now, planned, following):
    for schedule in schedules(3, 0):
        with freezegun.freeze_time(now):
            assert [each.isoformat()[:19] for each in claviger.planned_times(schedule)] == [planned + ":00", following + ":00"]
    assert schedule.jitter == 60 and schedule.triggers[0].jitter == 60


def test_O7_a_start_on_a_slow_clock_belongs_to_the_time_of_celerys_beat():
    with freezegun.freeze_time("2026-03-27T01:59:59.97"):
        assert [claviger.planned_times(each)[0].day for each in schedules(3, 0)] == [27, 26, 26]


def test_a_redelivered_task_waits_for_the_ttl_of_its_dead_predecessor(client, memory, threads):
    import celery

    helper = client.lock("a", ttl=600).skip_if_taken(lambda: "done")

    @celery.Celery(set_as_current=False).task(bind=True)
    def task(self):
        self.request.delivery_info = {"redelivered": True}
        return helper()

    with memory.connect().lock("a"):
        result = threads.submit(task.apply)
        until(lambda: memory.waiters("a"))
        memory.advance(500)
        assert not concurrent.futures.wait([result], 0.5).done
    assert result.result(LIMIT).get() == "done"


def test_a_schedule_without_common_times_is_refused():
    from apscheduler.triggers.cron import CronTrigger
    from apscheduler.triggers.interval import IntervalTrigger
    from celery.schedules import schedule

    begin = datetime.datetime(2020, 1, 1, 0, 7, tzinfo=datetime.UTC)
    assert claviger.planned_times(IntervalTrigger(hours=1, start_date=begin))[0].minute == 7
    with freezegun.freeze_time("2026-03-26T02:00:00.5"):
        for wrong in IntervalTrigger(hours=1), IntervalTrigger(hours=1, start_date=begin, jitter=5), schedule(60), 60:
            with pytest.raises(ValueError, match="Use a"):
                claviger.planned_times(wrong)
    with pytest.raises(ValueError, match="no planned time before now"):
        claviger.planned_times(CronTrigger(year=9000, timezone="UTC"))
    with pytest.raises(ValueError, match="jitter"):
        claviger.planned_times(CronTrigger(minute="*", jitter=60, timezone="UTC"))
    last, following = claviger.planned_times(CronTrigger(year=2020, timezone="UTC"))
    assert (last.year, following - last) == (2020, datetime.timedelta(days=1))
