"""Calls the Java API of a distribution."""
import functools
import queue
import subprocess
import threading
from pathlib import Path

from place import PATIENCE, Json, Place, Process, require


class Client:
    """A process of FixtureClient.java. Calling this object sends it one call, and returns the words of the answer."""

    def __init__(self, place: Place, process: Process | None = None) -> None:
        self.process = process or place.start(*place.java(place.dist, "FixtureClient"), stdin=subprocess.PIPE,
                                              stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        assert self.process.stdin and self.process.stdout
        self.calls, self.lines = self.process.stdin, self.process.stdout
        self.answers: queue.Queue[tuple[str, list[str]]] = queue.Queue()
        self.key = ""
        self.confirmed = {"token": 0, "number": 0}
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def _read(self) -> None:
        for line in self.lines:
            kind, *words = line.rstrip("\n").split("\t")
            if kind in self.confirmed:
                self.confirmed[kind] = int(words[0])
            elif kind in ("ok", "failed"):
                self.answers.put((kind, words))
        self.answers.put(("failed", ["the client has ended"]))

    def send(self, *call: object) -> None:
        """Sends a call that will get no answer."""
        print(*call, sep="\t", file=self.calls, flush=True)

    def __call__(self, *call: object) -> list[str]:
        self.send(*call)
        try:
            kind, words = self.answers.get(timeout=PATIENCE)
        except queue.Empty:
            kind, words = "failed", ["no answer"]
        require(kind == "ok", f"{' '.join(map(str, call[:2]))[:80]}: {' '.join(words)[:300]}")
        return words

    def take(self, name: str, kind: str = "lock", lease: int = 0, at_least: int = 0, actor: str = "",
             how: str = "try") -> int:
        """Returns the token of a new grant, or 0. Its key is in self.key."""
        granted = self(how, name, kind, lease, at_least, actor)
        self.key = granted[1] if granted else ""
        return int(granted[0]) if granted else 0

    def records(self) -> Json:
        words = self("records")
        return {words[i]: {"form": words[i + 1], "base64": words[i + 2], "version": int(words[i + 3]),
                           "seconds_left": int(words[i + 4])} for i in range(0, len(words), 5)}

    def crash(self) -> None:
        self.calls.close()
        self.process.wait(PATIENCE)
        self.reader.join()


_client_in = functools.cache(Client)


def shared(place: Place, dist: Path | None = None) -> Client:
    """Returns a client whose process serves many connections, one after another. Close each of them."""
    return _client_in(place, place.helper(dist or place.dist, "FixtureClient"))
