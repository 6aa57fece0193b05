"""usage: features_commands.py CLAVIGER URL. The features of the command line; see features_driver.py.

Only a listing and a check have an input that can grow. The other features run their commands once."""

import os
import subprocess
import sys

from features_program import CONTENDERS, VALUE, contend, expect, serve

os.environ["CLAVIGER_URL"] = sys.argv[2]


def claviger(*words: str, status: int = 0) -> list[str]:
    ended = subprocess.run([sys.argv[1], *words], stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    expect(ended.returncode == status or ended.stderr, True)
    return ended.stdout.splitlines()


def read(_: int, name: str) -> None:
    claviger("kv", "get", name, status=1)


def lock(_: int, name: str) -> None:
    claviger("run", name, "--", "true")


def contended(_: int, name: str) -> None:
    contend(CONTENDERS, lambda: claviger("run", name, "--", "true"))


def limit(_: int, name: str) -> None:
    claviger("run", "--limit", "3", name, "--", "true")


def pool(_: int, name: str) -> None:
    claviger("run", "--one-of", "a,b,c", name, "--", "true")


def record(_: int, name: str) -> None:
    claviger("kv", "put", name, VALUE)
    expect(claviger("kv", "get", name), [VALUE])


def listing(count: int, name: str) -> None:
    expect(sum(name in line for line in claviger("kv", "list", f"{name}/")), count)


def watch(_: int, name: str) -> None:
    with subprocess.Popen([sys.argv[1], "watch", "--records", name], stdout=subprocess.PIPE, text=True) as watching:
        assert watching.stdout
        watching.stdout.readline()
        claviger("kv", "put", name, VALUE)
        expect(name in watching.stdout.readline(), True)
        watching.terminate()


def job(_: int, name: str) -> None:
    claviger("run", "--once-per", "0 3 * * *", "--at-most", "2h", name, "--", "true")


def check(_: int, __: str) -> None:
    claviger("once", "check")


serve(read, lock, contended, limit, pool, record, listing, watch, job, check)
