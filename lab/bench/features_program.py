"""The loop of the programs that features_driver.py starts."""

import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

CONTENDERS = 4
VALUE = "v" * 100


def serve(*features: Callable[[int, str], object]) -> None:
    for line in sys.stdin:
        feature, count, name = line.split()
        next(each for each in features if each.__name__ == feature)(int(count), name)
        print("done", flush=True)


def contend(count: int, turn: Callable[[], object]) -> None:
    with ThreadPoolExecutor(CONTENDERS) as threads:
        list(threads.map(lambda _: turn(), range(count)))


def expect(found: object, wanted: object) -> None:
    if found != wanted:
        raise RuntimeError(f"expected {wanted}, but got {found}")
