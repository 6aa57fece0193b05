"""The events of ordinary operation, and their moments."""

from __future__ import annotations

import functools
import random
import signal
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from facts import RECOVERY_SECONDS
from host import Host
from instance import Instance
from trial import Trial

# Longer than a session with the default time to live.
PAUSE_SECONDS = 20
HEALTH_CHECK_SECONDS = 2
SLOW_SECONDS = 12
SLOW_MILLIS = 150
IDLE_MILLIS = 800

# A moment is at any time, at a scheduled time, early in the long job, or at its end.
MOMENTS = ("any", "schedule", "job", "end")
AIMED = MOMENTS[1:]
IN_JOB = MOMENTS[2:]


def sleep_until(end: float) -> None:
    time.sleep(max(0, end - time.time()))


def await_moment(trial: Trial, moment: str, chance: random.Random) -> None:
    host, jitter = trial.host, chance.random()
    if moment == "any":
        time.sleep(3 * jitter)
    elif moment == "schedule":
        sleep_until(host.scheduled_before(time.time()) + host.period_seconds - 0.1 + 0.2 * jitter)
    else:
        offset = 0.5 + jitter if moment == "job" else host.job_seconds + 0.3 * jitter - 0.05

        def target() -> float:
            job = trial.running_job()
            return job.begin + offset if job and job.begin + offset > time.time() - 1 else 0

        trial.wait(target, 2 * host.period_seconds)
        sleep_until(target())


def holder_first(trial: Trial, chance: random.Random) -> list[Instance]:
    """Returns the instances in a random order, but the one that has begun the long job last comes first."""
    holders = [work.instance for work in trial.record.works if work.lock == trial.host.job]
    return sorted(chance.sample(trial.instances, len(trial.instances)), key=lambda instance: instance.name not in holders[-1:])


def deployment(trial: Trial, chance: random.Random) -> None:
    holder, first, last = holder_first(trial, chance)
    for instance in (first, holder, last):
        trial.replace(instance)


def kill_holder(trial: Trial, chance: random.Random) -> None:
    holder_first(trial, chance)[0].kill()


def kill_stand_by(trial: Trial, chance: random.Random) -> None:
    holder_first(trial, chance)[-1].kill()


def pause(trial: Trial, chance: random.Random) -> None:
    holder = holder_first(trial, chance)[0]
    with trial.span("pause", holder.name):
        holder.signal(signal.SIGSTOP)
        time.sleep(HEALTH_CHECK_SECONDS)
        holder.gets_requests = False
        time.sleep(PAUSE_SECONDS - HEALTH_CHECK_SECONDS)
        holder.signal(signal.SIGCONT)
    holder.gets_requests = True


def away(seconds: int, trial: Trial, _: random.Random) -> None:
    with trial.outage(keeps_grants=True) as outage:
        trial.store.stop()
        time.sleep(seconds)
        outage.end = trial.store.resume()


def start_while_away(trial: Trial, chance: random.Random) -> None:
    with trial.outage(keeps_grants=True) as outage:
        trial.store.stop()
        chance.choice(trial.instances).kill()
        trial.fill()
        time.sleep(5)
        outage.end = trial.store.resume()


def restart(trial: Trial, _: random.Random) -> None:
    with trial.outage(keeps_grants=True) as outage:
        trial.store.crash()
        outage.end = trial.store.resume()


def leader(trial: Trial, _: random.Random) -> None:
    with trial.outage(keeps_grants=not trial.store.is_database):
        trial.store.change_leader()
    trial.settle()
    trial.store.repair()


def slow(trial: Trial, _: random.Random) -> None:
    with trial.outage(keeps_grants=True):
        for direction in ("TO_SERVER", "TO_CLIENT"):
            trial.proxies.call("delay", direction, SLOW_MILLIS)
        time.sleep(SLOW_SECONDS)
        trial.proxies.call("heal")


def drop_idle(trial: Trial, _: random.Random) -> None:
    """A firewall forgets connections in a lull. New ones work at once, so the outage has no length."""
    trial.load.suspended = True
    time.sleep(2 * IDLE_MILLIS / 1000)
    with trial.outage():
        trial.wait(lambda: any(trial.proxies.call("dropIdle", IDLE_MILLIS)), trial.host.period_seconds)
    trial.load.suspended = False
    trial.settle()
    with trial.outage():
        trial.proxies.call("heal")  # Resets the forgotten connections that a pool has not used yet.


def password(trial: Trial, chance: random.Random) -> None:
    if trial.store.needs_deployment_for_password:
        trial.store.change_password()
        deployment(trial, chance)
    else:
        with trial.outage():
            trial.store.change_password()
        if trial.host.http:
            trial.with_old_password = list(trial.instances)
    forgotten = trial.launch(wrong_password=True)
    if forgotten.await_ready():
        if request := next((request for request in trial.host.requests.values() if request.locks), None):
            forgotten.ask(request.line.format(id=0, round=0), request.login or trial.host.login)
        else:
            trial.wait(lambda: any(line.source == forgotten.name for line in trial.record.lines), 2 * trial.host.period_seconds)
        forgotten.terminate()


def quiet(trial: Trial, _: random.Random) -> None:
    """Lasts for one period of the long job, after the effects of the earlier events have ended."""
    host, record = trial.host, trial.record
    for instance in trial.with_old_password:
        if instance.runs:
            trial.replace(instance)
    disturbed = max([span.end for span in record.spans if span.end < time.time()], default=0)
    if host.check_seconds and disturbed:
        # The instances report the last effects after the next run.
        sleep_until(host.scheduled_before(disturbed) + 2 * host.period_seconds - 1)
    trial.wait(lambda: trial.clock.between(disturbed, time.time()) > RECOVERY_SECONDS, RECOVERY_SECONDS)
    with trial.span("quiet"):
        time.sleep(host.period_seconds)


def job_fails(trial: Trial, _: random.Random) -> None:
    """All attempts for the next scheduled time fail. The event ends with that period."""
    broken = trial.folder / "broken"
    broken.touch()
    sleep_until(trial.host.scheduled_before(time.time()) + 2 * trial.host.period_seconds - 1)
    broken.unlink()


@dataclass(frozen=True)
class Event:
    """`seconds` and `periods` are its usual length with the recovery. It needs one of its `moments`, or else may have any."""

    name: str
    happen: Callable[[Trial, random.Random], None]
    seconds: int
    moments: tuple[str, ...] = ()
    periods: int = 0


EVENTS = {
    event.name: event
    for event in (
        Event("deployment", deployment, 30),
        Event("kill-holder", kill_holder, 15, IN_JOB),
        Event("kill-stand-by", kill_stand_by, 15, IN_JOB),
        Event("pause", pause, 25, ("job",)),
        Event("away-5", functools.partial(away, 5), 20),
        Event("away-15", functools.partial(away, 15), 30),
        Event("away-40", functools.partial(away, 40), 55),
        Event("start-while-away", start_while_away, 30),
        Event("restart", restart, 15),
        Event("leader", leader, 40),
        Event("slow", slow, 20),
        Event("drop-idle", drop_idle, 20),
        Event("password", password, 40),
        Event("quiet", quiet, 15, ("any",), periods=1),
        Event("job-fails", job_fails, 0, ("any",), periods=2),
    )
}


def events_of(host: Host) -> list[Event]:
    return [event for event in EVENTS.values() if host.check_seconds or event.happen is not job_fails]


def plan(host: Host, chosen: list[tuple[Event, str]], chance: random.Random) -> Iterator[tuple[Event, str]]:
    """Returns the chosen events in their order, or else all in a random one.

    Half of all are aimed at the long job, and all for a host that does nothing else. A host that notifies begins with the
    events that test this, so that no time limit cuts them off.
    """
    possible = events_of(host)
    shuffled = [] if chosen else chance.sample(possible, len(possible))
    if host.check_seconds:
        shuffled.sort(key=lambda event: (event.happen is not job_fails, event.happen is not quiet))
    free = [event.name for event in possible if not event.moments]
    always_aimed = sum(set(event.moments) <= set(AIMED) for event in possible if event.moments)
    aimed = chance.sample(free, len(possible) // 2 - always_aimed) if host.requests else free
    for event, moment in [each for each in chosen if each[0] in possible] + [(event, "") for event in shuffled]:
        yield event, moment or chance.choice(event.moments or (AIMED if event.name in aimed else ("any",)))
