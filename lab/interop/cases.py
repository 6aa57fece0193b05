"""What the suites of this folder have in common: cases, their outcome, and checks."""

import contextlib
import re
import sys
import threading
import traceback
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))
import support

TIMEOUT = 20.0
"""Seconds until anything that should happen has failed to."""

START_TIMEOUT = support.PATIENCE_SECONDS
"""Seconds that a server or a driver may take to start. That needs seconds of CPU time, which other programs may compete for."""

BUILD_TIMEOUT = 900.0
"""Seconds that building or installing a program may take."""

CASES = []

INSTALL = '--install'
"""In the place of a pattern: installs and builds the programs of a suite, and runs no case."""


class Skip(Exception):
    """The case cannot run here; the text says what is missing."""


def case(title):
    """Registers a function as a case. It gets the Place, and fails by raising."""
    def register(function):
        CASES.append((title, function))
        return function
    return register


def wait_until(condition, what, timeout=TIMEOUT):
    """Calls until the answer is true, and returns that."""
    return support.wait_until(condition, what, timeout=timeout, pause=0.01)


def equal(actual, expected):
    if actual != expected:
        raise AssertionError('expected %r, got %r' % (expected, actual))


def contains(text, part):
    if part not in text:
        raise AssertionError('no %r in %r' % (part, text))


def install_step(*command, cwd=support.ROOT):
    """Runs a command that fetches or builds a program. If it fails, the case is skipped."""
    try:
        support.run(*command, cwd=cwd, timeout=BUILD_TIMEOUT)
    except support.Failure as failure:
        raise Skip(' '.join(str(failure).split())[-500:]) from None


def install_all(*steps):
    """Calls functions that install a program. The cases that need a missing one report it later."""
    for step in steps:
        with contextlib.suppress(Skip):
            step()
    return 0


class Report:
    """Runs cases, prints a line for each, and counts. Several threads may do so."""

    def __init__(self, pattern):
        self.pattern = pattern
        self.telling = threading.Lock()
        self.counts = {'ok': 0, 'FAIL': 0, 'skip': 0}

    def wants(self, title):
        return re.search(self.pattern, title)

    def run(self, title, function, place):
        """Runs a case in a place of its own; everything that the case started there is ended."""
        with place.stack:
            try:
                note = function(place)
                kind = 'ok'
            except Skip as skip:
                kind, note = 'skip', str(skip)
            except Exception:  # pylint: disable=broad-except
                kind, note = 'FAIL', traceback.format_exc()
        self.tell(kind, title, note)

    def run_lanes(self, patterns, new_lane):
        """Runs the cases in lanes that work at the same time. The first pattern that is in a title takes the case.

        A lane has `new_place()` for its next case, and `close()`, which also ends a case that still runs.
        """
        cases = {pattern: [] for pattern in patterns}
        for title, function in CASES:
            if self.wants(title):
                cases[next(pattern for pattern in patterns if re.search(pattern, title))].append((title, function))

        def run_all(lane, its_cases):
            for title, function in its_cases:
                self.run(title, function, lane.new_place())
        with contextlib.ExitStack() as stack:
            threads = []
            for its_cases in filter(None, cases.values()):
                lane = stack.enter_context(contextlib.closing(new_lane()))
                threads.append(threading.Thread(target=run_all, args=(lane, its_cases), daemon=True))
                threads[-1].start()
            for thread in threads:
                thread.join()
        unfinished = sum(map(len, cases.values())) - sum(self.counts.values())
        if unfinished:
            self.tell('FAIL', 'a lane has ended early', '%d cases have no result, see above' % unfinished)

    def tell(self, kind, title, note=None):
        shape = {'ok': 'ok %s (%s)' if note else 'ok %s', 'skip': 'skip: %s: %s', 'FAIL': 'FAIL %s\n%s'}[kind]
        with self.telling:
            self.counts[kind] += 1
            print(shape % ((title, note) if note else (title,)), flush=True)

    def close(self):
        """Prints the closing line and returns the exit status."""
        print('%(ok)d passed, %(FAIL)d failed, %(skip)d skipped' % self.counts)
        return 1 if self.counts['FAIL'] else 0
