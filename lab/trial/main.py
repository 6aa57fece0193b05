"""Runs real applications through the events of ordinary operation, and judges them from outside."""

from __future__ import annotations

import argparse
import contextlib
import fcntl
import functools
import io
import itertools
import math
import multiprocessing
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))

from events import EVENTS, MOMENTS, Event, await_moment, events_of, plan, sleep_until
from facts import Facts
from host import ROOT, Host
from judge import RULES
from notifications import one_for_each_change
from record import Record
from stores import STORES
from support import Failure
from tools import Tools
from trial import Trial

SHOWN_KINDS = 8
CLOSING_SECONDS = 5
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)

EPILOG = f"""events: {", ".join(EVENTS)}
moments: {", ".join(MOMENTS)}

Example: lab/applications --events deployment@job,away-15 --store cluster spring

Exit status: 0 if all rules were kept; 1 if not, and then the ledger and the logs are kept; 2 for wrong arguments;
3 if a trial could not run. lab/trial/README.md has the events, the rules, and how to add a host."""


def chosen_events(text: str) -> list[tuple[Event, str]]:
    chosen = []
    for word in text.split(","):
        name, at, moment = word.partition("@")
        if name not in EVENTS:
            raise argparse.ArgumentTypeError(f"unknown event '{name}': expected one of {', '.join(EVENTS)}")
        moments = EVENTS[name].moments or MOMENTS
        if at and moment not in moments:
            raise argparse.ArgumentTypeError(f"'{moment}' is no moment of {name}: expected one of {', '.join(moments)}")
        chosen.append((EVENTS[name], moment))
    return chosen


def parse() -> argparse.Namespace:
    parser = argparse.ArgumentParser("lab/applications", None, __doc__, EPILOG, formatter_class=argparse.RawDescriptionHelpFormatter)
    add = parser.add_argument
    add("hosts", nargs="*", metavar="HOST", help=f"{', '.join(Host.names())}. Default: all")
    add("--minutes", type=int, metavar="N", help="repeat the events, and end after N minutes in all. Default: each event once")
    add("--seed", type=int, metavar="N", default=random.randrange(1_000_000), help="choose the events and moments of an earlier run")
    add("--events", type=chosen_events, default=[], metavar="EVENT[@MOMENT],...", help="only these events, in this order")
    add("--store", choices=list(STORES), help="only this store")
    add("--checkout", type=Path, default=ROOT, metavar="DIR", help="use the libraries and the program of another built checkout")
    add("--keep", action="store_true", help="keep the ledger and the logs of a trial that passes")
    add("--judge", type=Path, metavar="DIR", help="run nothing, and judge a trial that was kept")
    options = parser.parse_args()
    for name in options.hosts:
        if name not in Host.names():
            parser.error(f"unknown host '{name}': expected one of {', '.join(Host.names())}")
    hosts = [Host.load(name) for name in dict.fromkeys(options.hosts or Host.names())]
    hosts = [host for host in hosts if all(event in events_of(host) for event, _ in options.events)]
    options.trials = [(host, store) for host in hosts for store in host.stores if options.store in (None, store)]
    if not options.trials:
        parser.error(f"none of these hosts runs on {options.store}" if hosts else "none of these hosts has all these events")
    if options.minutes is not None and options.minutes < 1:
        parser.error(f"--minutes needs a number of at least 1, not {options.minutes}")
    if options.judge and not (options.judge / "record.json").is_file():
        parser.error(f"{options.judge} has no record.json. Name the folder that a trial has printed")
    options.checkout = options.checkout.resolve()
    if options.checkout != ROOT and not (options.checkout / "claviger-client/target/classes").is_dir():
        parser.error(f"{options.checkout} is not a built checkout. Run mvn -B package -DskipTests there")
    return options


def play(trial: Trial, chosen: list[tuple[Event, str]], seed: str, deadline: float) -> None:
    """Lets each event happen once, or again and again until the deadline. An event that would outlast it is left out."""
    host, happened = trial.host, set()
    for number in itertools.count():
        count = len(trial.record.spans)
        for event, moment in list(plan(host, chosen, random.Random(f"{seed} {number}"))):
            wait = (event.periods + (moment != "any")) * host.period_seconds
            if time.time() + wait + event.seconds > deadline:
                continue
            chance = random.Random(f"{seed} {number} {event.name}")
            await_moment(trial, moment, chance)
            print(f"  {time.time() - trial.record.begin:6.1f} s  {event.name}@{moment}", flush=True)
            with trial.span("event", event.name):
                event.happen(trial, chance)
                trial.settle()
            happened.add(event.name)
        if deadline == math.inf or count == len(trial.record.spans):
            break
    if not happened:
        raise Failure("the time is too short for any event. Raise --minutes, or name fewer hosts and stores")
    if missed := [event.name for event in [event for event, _ in chosen] or events_of(host) if event.name not in happened]:
        print(f"  no time for: {', '.join(missed)}")
    if deadline != math.inf:
        sleep_until(deadline)


def verdict(record: Record) -> bool:
    """Prints the verdict, and returns whether all rules were kept. Violations that differ only in numbers are of one kind."""
    facts = Facts(Host.load(record.host), record)
    successes = sum(job.outcome == "succeeded" for job in facts.jobs)
    losses = sum(work.outcome == "lost" for work in record.works)
    starved = sum(max(0, span.end - max(span.begin, record.begin)) for span in facts.starved)
    print(f"  {record.end - record.begin:.0f} s, {len(record.lives)} instances, {len(record.answers)} requests,", end=" ")
    print(f"{len(facts.jobs)} attempts of the job with {successes} successes, {losses} lost locks")
    if facts.host.check_seconds:
        print(f"  notifications: {', '.join(f'{sent.subject} {sent.state}' for sent in record.notifications) or 'none'}")
    if starved:
        print(f"  the machine was starved for {starved:.0f} s, which excuses delays and failures")
    kept = True
    for title, rule in RULES.items():
        if rule is one_for_each_change and not facts.host.check_seconds:
            continue
        kinds: dict[str, list[str]] = {}
        for violation in rule(facts):
            kinds.setdefault(re.sub(r"\d+(\.\d+)?", "", violation), []).append(violation)
        print(f"  {'FAIL' if kinds else 'ok  '} {title}")
        for first, *alike in list(kinds.values())[:SHOWN_KINDS]:
            print(f"         {first}" + (f"; {len(alike)} more like it" if alike else ""))
        if len(kinds) > SHOWN_KINDS:
            print(f"         and {len(kinds) - SHOWN_KINDS} other kinds")
        kept = kept and not kinds
    return kept


def run_trial(options: argparse.Namespace, tools: Tools, build: Path, host: Host, store: str, deadline: float) -> bool:
    name = f"{host.name} on {store}"
    print(name, flush=True)
    folder = Path(tempfile.mkdtemp(prefix=f"claviger-{host.name}-{store}."))
    folder.chmod(0o711)  # PostgreSQL does not run as root.
    kept = False
    try:
        with contextlib.ExitStack() as cleanup:
            trial = Trial(host, build, store, tools, folder, cleanup)
            trial.begin()
            play(trial, options.events, f"{options.seed} {name}", deadline)
            record = trial.finish()
        kept = verdict(record)
    finally:
        if kept and not options.keep:
            shutil.rmtree(folder)
        else:
            print(f"  the ledger and the logs are in {folder}", flush=True)
    return kept


def side_by_side(trials: list[Callable[[], bool]]) -> list[bool]:
    """Runs each trial in a process of its own, which prints all its lines at its end."""

    def run(trial: Callable[[], bool]) -> None:
        output = io.StringIO()
        try:
            with contextlib.redirect_stdout(output):
                sys.exit(status_of(trial))
        finally:
            print(output.getvalue(), end="", flush=True)

    processes = [multiprocessing.get_context("fork").Process(target=run, args=(trial,)) for trial in trials]
    with contextlib.ExitStack() as cleanup:
        for process in processes:
            process.start()
            cleanup.callback(process.join)
        for process in processes:
            cleanup.callback(process.terminate)
        for process in processes:
            process.join()
    if any(process.exitcode not in (0, 1) for process in processes):
        raise Failure("a trial could not run")
    return [process.exitcode == 0 for process in processes]


def run_trials(options: argparse.Namespace) -> bool:
    end = time.time() + 60 * (options.minutes or math.inf)
    print(f"seed {options.seed}; building", flush=True)
    with (ROOT / "lab/pom.xml").open() as turn:
        fcntl.flock(turn, fcntl.LOCK_EX)  # Several runs can work side by side.
        tools = Tools.build(options.checkout)
        builds = {name: Host.load(name).build(options.checkout) for name in dict.fromkeys(host.name for host, _ in options.trials)}
    # A host without requests mostly sleeps, so its stores share their turn.
    turns = [list(group) for _, group in itertools.groupby(options.trials, lambda trial: (trial[0].name, trial[0].requests and trial[1]))]
    failed = []
    for index, together in enumerate(turns):
        deadline = time.time() + (end - time.time()) / (len(turns) - index) - CLOSING_SECONDS
        trials: list[Callable[[], bool]] = [
            functools.partial(run_trial, options, tools, builds[host.name], host, store, deadline) for host, store in together
        ]
        names = [f"{host.name} on {store}" for host, store in together]
        if len(trials) > 1:
            print(f"side by side: {', '.join(names)}", flush=True)
        results = side_by_side(trials) if len(trials) > 1 else [trials[0]()]
        failed += [name for name, kept in zip(names, results) if not kept]
    print(f"FAILED with the seed {options.seed}: {', '.join(failed)}" if failed else "all rules were kept")
    return not failed


def status_of(trials: Callable[[], bool]) -> int:
    try:
        return 0 if trials() else 1
    except (Failure, subprocess.SubprocessError) as failure:
        print(f"lab/applications: {failure}", file=sys.stderr)
        return 3


def stop(received: int, _: object) -> None:
    """Ends the program. A further signal must not interrupt the cleanup."""
    for number in STOP_SIGNALS:
        signal.signal(number, lambda *_: None)
    sys.exit(128 + received)


def main() -> int:
    options = parse()
    for number in STOP_SIGNALS:
        signal.signal(number, stop)
    return status_of(lambda: verdict(Record.load(options.judge)) if options.judge else run_trials(options))


if __name__ == "__main__":
    sys.exit(main())
