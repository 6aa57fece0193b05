"""Uses the commands of a distribution as scripts would, and returns what they can rely on."""
from pathlib import Path

from api_facts import facts
from place import QUICK_START, Place, Process, Result, require, until
from releases import Release

# While these lines run, the lock "taken" is held with {token}.
SCRIPT = [
    "kv put k v --json --ttl 1h", "kv get k --json", "kv get k", "kv list --json", "kv cas k 1 v", "kv get none",
    "kv put k v --if-holding taken:1", "kv put k v --if-holding taken:{token}", "kv delete k",
    "run free -- true", "run free -- false", "run free -- ./missing", "run --no-wait taken -- true",
    "run --wait 100ms taken -- true", "run --capacity 3 --permits 2 slots -- true", "run --shared rw -- true",
    "run one two -- printenv CLAVIGER_TOKEN CLAVIGER_LOCK CLAVIGER_KEY CLAVIGER_URL", "run --wait never x -- true",
    "ls --json", "show taken --json", "why taken --json", "show free --json", "sessions --json", "status --json",
    "history --json", "top --once", "unlock free --all",
    "run --once v1 once -- printenv CLAVIGER_ATTEMPT CLAVIGER_ONCE_KEY", "run --once v1 once -- false",
    "once ls --json", "once forget once v1", "once forget once v2", "run --one-of a,b pool -- printenv CLAVIGER_SLOT",
    "run --once-per @yearly --at-most 1h yearly -- true", "once check --json yearly", "once check --prometheus yearly",
    "once check --within 1h none", "once forget yearly --all", "run --at-most 1s slow -- sleep 600",
    "watch --json --until free free", "watch --until free --wait 100ms taken",
    "run --once-per @yearly;@monthly --tolerance 1h alert -- ./missing", "once check --json alert",
    "once check --on-change false alert", "once check --on-change true --lock-prefix check/ alert",
    "once mute alert --for 1h", "once check alert --json", "once mute alert --for 0", "once check alert",
    "once mute none --for 1h", "once forget alert --all",
    "run --once v1 again -- true", "run --once v1 --again again -- false", "once forget again v1",
    "run --once v1 --keep 1h kept -- false", "once check --with-keys --json", "once ls --json kept",
    "once forget --prefix kept --older-than 1h --yes", "once forget kept v1",
    "acquire --lease 1h --handle handle steps", "acquire --lease 1h --handle handle steps-too",
    "acquire --no-wait --lease 1h --handle refused steps", "renew --lease 2h --handle handle", "release --handle handle",
    "renew --lease 1h --handle handle", "release --handle missing",
    "acquire --limit 2 --lease 1h --handle slot limited", "show limited --json", "run --limit 3 --no-wait limited -- true",
    "run --limit 1 --no-wait limited -- true", "release --handle slot",
    "run --once-per @yearly --outlast-outages --wait 1m --error-log errors reason -- sh -c uname>>errors;false",
    "once ls --json reason", "once check --json reason", "once forget reason --all",
    "run --once-per @yearly --keep-output output -- false", "once log --json output", "once check --with-hosts --json output",
    "once check --on-change - output", "once forget output --all",
    "run --once v1 --retry-after 10ms --attempts 2 retried -- false", "once ls --json retried", "once forget retried --all",
    "run --once-per @yearly --catch-up 3 made-up -- true", "once check --json made-up", "once forget made-up --all"]
LAST = "unlock taken --all"


def java_options(place: Place, dist: Path, may_write: bool = False) -> str:
    """Returns options that halve the time of a client, if its distribution was built without class archives."""
    if (dist / "lib/client.jsa").exists():
        return ""
    archive, options = place.folder / f"{dist.parents[2].name}.jsa", " ".join(QUICK_START)
    if archive.exists():
        return f"{options} -XX:SharedArchiveFile={archive}"
    return f"{options} -XX:ArchiveClassesAtExit={archive}" if may_write else options


def attempt(place: Place, dist: Path, url: str, *words: str) -> Result:
    """The new commands start as a user starts them. For those of a release, only the answers of the server can change."""
    command = dist / "bin/claviger", "--url", url, *words
    if dist != place.dist and words[0] not in ("run", "acquire"):
        return place.attempt_quickly(dist, *command[1:])
    return place.attempt(*command, java=java_options(place, dist, may_write=True))


def hold(place: Place, dist: Path, url: str, name: str) -> tuple[Process, str]:
    """Returns a process that holds a lock, and its token."""
    with (log := place.folder / f"hold-{name}.log").open("w") as file:
        holder = place.start(dist / "bin/claviger", "hold", "--url", url, "--actor", name, "--session-ttl", "5m", name,
                             java=java_options(place, dist), stdout=file, stderr=file)
    until(lambda: "\n" in log.read_text() or holder.poll() is not None, "claviger hold")
    said = log.read_text().split()
    require(said[:3] == ["held", name, "token"], f"claviger hold says: {' '.join(said)[:300]}")
    return holder, said[3]


def use(place: Place, dist: Path, url: str, lines: list[str]) -> set[str]:
    found = set()
    for handle in "handle", "refused", "slot":
        (place.folder / handle).unlink(missing_ok=True)
    holder, token = hold(place, dist, url, "taken")
    for line in *lines, LAST:
        status, out, _ = attempt(place, dist, url, *line.format(token=token).split())
        found |= facts(line, status, out)
    until(lambda: holder.poll() is not None, "the end of claviger hold after claviger unlock")
    return found | {f"hold, revoked: status {holder.returncode}"}


class Job:
    """A job of a release that holds its lock through an upgrade."""

    def __init__(self, place: Place, release: Release, url: str) -> None:
        self.place, self.url = place, url
        self.holder, self.token = hold(place, release.dist, url, "job")

    def _is_held(self) -> bool:
        return self.token in self.place.quickly("show", "--url", self.url, "--json", "job")

    def finish(self) -> None:
        require(self._is_held(), "the lock is not held any more")
        self.holder.terminate()
        until(lambda: self.holder.poll() is not None, "the end of claviger hold")
        require(self.holder.returncode == 0 and not self._is_held(), "the old client cannot release its lock")
