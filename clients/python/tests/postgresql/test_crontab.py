"""The times of crontab lines."""

import datetime
import itertools
import os
import subprocess
import sys
from pathlib import Path
from zoneinfo import ZoneInfo

import claviger
import pytest
import time_machine
from claviger._crontab import Crontab
from claviger._schedulers import crontab_times
from servers import LIMIT

UTC = datetime.UTC
SCHEDULES = [
    *("0 3 * * *", "30 2 * * *", "0 2 * * *", "15 1-3 * * *", "0,30 0 * * *", "45 23 * * *", "30 20 * * 1-5"),
    *("*/30 * * * *", "30 * * * *", "0 */2 * * *", "0/20 2 * * *", "* 2 * * *", "@hourly", "@daily", "@weekly", "@yearly"),
    *("0 0 * * MON-FRI", "0 0 * * sun-thu", "0 0 * * fri-sun", "0 0 * * 5-0", "0 0 * * sun-sun", "0 0 * * 7", "0 0 * * 1/2"),
    *("0 0 13 * 5", "0 0 */2 * 1", "0 0 1 * */2", "0 0 29 feb *", "0 0 31 * ?", " 0  4 1 jan,jul * "),
]
# Shortly before the clocks change: by an hour, at midnight, by half an hour, and by a day.
MOMENTS = [
    ("UTC", "2026-12-31T22:00"),
    *(("Europe/Berlin", time) for time in ("2026-03-28T23:10", "2026-10-24T23:10", "2026-10-25T00:40", "2026-10-25T01:10")),
    *(("America/New_York", time) for time in ("2026-03-08T05:00", "2026-11-01T04:00")),
    *(("America/Sao_Paulo", time) for time in ("2017-10-15T01:00", "2018-02-18T00:30")),
    *(("Australia/Lord_Howe", time) for time in ("2026-04-04T13:30", "2026-10-03T14:00")),
    ("Pacific/Apia", "2011-12-30T08:00"),
]


def test_O7_the_times_are_those_of_the_command_line():
    cases = [
        (schedule, zone, int(datetime.datetime.fromisoformat(time + "+00:00").timestamp()), 6)
        for schedule, (zone, time) in itertools.product(SCHEDULES, MOMENTS)
    ]
    java = ["java", "-XX:TieredStopAtLevel=1", "-cp", f"{os.environ['DIST']}/lib/*", Path(__file__).with_name("CronTimes.java")]
    lines = "".join("|".join(map(str, case)) + "\n" for case in cases)
    expected = subprocess.check_output(java, input=lines, text=True, timeout=2 * LIMIT).splitlines()

    def times(schedule, zone, time, count):
        crontab = Crontab(schedule, ZoneInfo(zone))
        return [time := round(crontab.after(time)) for _ in range(count)]

    assert len(expected) == len(cases)
    assert [case for case, line in zip(cases, expected) if times(*case) != list(map(int, line.split()))] == []


@pytest.mark.parametrize(
    "now, schedule, planned, following",
    [
        ("2026-07-01T01:00:00", "0 3 * * *", "2026-07-01T01:00", "2026-07-02T01:00"),
        ("2026-07-01T00:59:57", "0 3 * * *", "2026-07-01T01:00", "2026-07-02T01:00"),
        ("2026-07-01T00:59:00", "0 3 * * *", "2026-06-30T01:00", "2026-07-01T01:00"),
        ("2026-10-25T01:30:00", "30 2 * * *", "2026-10-25T00:30", "2026-10-26T01:30"),
        ("2026-07-03T07:00:00", "30 8 * * 1-5; 0 10 * * 6,0", "2026-07-03T06:30", "2026-07-04T08:00"),
        # Cron starts this on Mondays with an odd date, and Kubernetes on all Mondays and all odd dates.
        ("2026-06-01T01:00:02", "0 3 */2 * mon", "2026-06-01T01:00", "2026-06-15T01:00"),
        ("2026-06-03T01:00:02", "0 3 */2 * mon", "2026-06-03T01:00", "2026-06-05T01:00"),
        ("2026-06-08T00:59:58", "0 3 */2 * mon", "2026-06-08T01:00", "2026-06-09T01:00"),
        ("2026-06-03T10:00:00", "0 3 */2 * mon", "2026-06-01T01:00", "2026-06-15T01:00"),
        ("2026-06-02T01:00:02", "0 3 */2 * *", "2026-06-01T01:00", "2026-06-03T01:00"),
    ],
)
def test_O7_a_start_belongs_to_the_latest_time_unless_the_next_is_imminent(now, schedule, planned, following):
    with time_machine.travel(datetime.datetime.fromisoformat(now + "+00:00"), tick=False):
        found = claviger.planned_times(schedule, zone=ZoneInfo("Europe/Berlin"))
    assert found == tuple(datetime.datetime.fromisoformat(each + "+00:00") for each in (planned, following))


@pytest.mark.parametrize(("tolerance", "planned"), [(None, "2026-06-01T03:00"), (3600, "2026-06-03T03:00")])
def test_O7_another_reading_of_the_days_counts_only_for_a_start_that_is_on_time_by_it(tolerance, planned):
    with time_machine.travel(datetime.datetime(2026, 6, 3, 3, 30, tzinfo=UTC), tick=False):
        found, _ = crontab_times("0 3 */2 * mon", UTC, tolerance)
    assert found == datetime.datetime.fromisoformat(planned + "+00:00")


@pytest.mark.parametrize("schedule", ["", "0 3 * *", "0 0 3 * * *", "61 3 * * *", "0 0 30 2 *", "@reboot", "0 3 * * *;"])
def test_a_wrong_schedule_is_refused(schedule):
    with pytest.raises(ValueError, match="schedule"):
        claviger.planned_times(schedule, zone=UTC)


def test_a_crontab_line_needs_its_zone_and_cronsim(monkeypatch):
    with pytest.raises(TypeError, match="zone=ZoneInfo"):
        claviger.planned_times("0 3 * * *")
    monkeypatch.setitem(sys.modules, "cronsim", None)
    with pytest.raises(ImportError, match="pip install cronsim"):
        claviger.planned_times("0 3 * * *", zone=UTC)
