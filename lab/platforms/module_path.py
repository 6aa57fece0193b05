"""Checks the errors for missing modules, and that the lines of the manual are all that an application must add."""

import re
import shutil

from support import ROOT, wait_until
from workspace import CLAVIGER, JAVA, Workspace, check

MANUAL = ROOT / "docs/reference/java-builds.md"
MAIN = ["-m", "probe/probe.Main"]


def manual_modules(artifact: str) -> list[str]:
    """Returns the modules that the table of the manual tells an application to require for an artifact."""
    row = re.findall(rf"^\| `{artifact}` \| `io\.claviger\.\w+` \|(.*?)\|", MANUAL.read_text(), re.MULTILINE)
    check(row, f"{MANUAL.name} has the modules of {artifact}")
    return re.findall(r"requires ([\w.]+);", row[0])


def addresses(work: Workspace) -> dict[str, str]:
    return {**work.backends, "claviger-mysql": work.mariadb, "claviger-ldlm": f"ldlm:127.0.0.1:{work.server.ports['grpc']}"}


def module_path(work: Workspace) -> str:
    java = [*JAVA, "-p", work.built("modular", "classpath")]
    wanted = addresses(work)
    results = work.probe([*java, *MAIN], [*wanted.values(), "own:"])
    check(results["own:"] == "ok", "a module provides a backend", results["own:"])
    for artifact, address in wanted.items():
        named = re.findall(r"requires ([\w.]+);", results[address])
        check(named or results[address] == "ok", f"{artifact} works, or its error has the line to add", results[address])
        check(set(named) <= set(manual_modules(artifact)), f"the manual has the modules of {artifact}", named)
        if named:
            work.check_locks([*java, "--add-modules", ",".join(named), *MAIN], [address], f"with {named}, {artifact}")
    of_database = results[wanted["claviger-postgresql"]]
    check("requires java.sql;" in of_database, "the error names java.sql", of_database)
    adapters = work.run([*java, "-m", "probe/probe.Adapters"])
    check("meters: true" in adapters and "filter: the servlet's own failure" in adapters, "the adapters work", adapters)
    return "each library works, or names the modules with which it does"


def jlink(work: Workspace) -> str:
    path = work.built("modular", "classpath")
    wanted = addresses(work)
    secured = secured_addresses(work)

    # A runtime of jlink has only these modules, and --limit-modules has the same effect.
    def on_class_path(modules: list[str]) -> list[str]:
        return [*JAVA, "--limit-modules", ",".join(modules), "-cp", path, "probe.Main"]

    # Each error must lead one step further.
    for address in [*wanted.values(), *secured]:
        modules = ["java.base"]
        while (result := work.probe(on_class_path(modules), [address])[address]) != "ok":
            named = {name for names in re.findall(r"--add-modules ([\w.,]*\w)", result) for name in names.split(",")}
            check(named - set(modules), f"with {modules}, the error for {address} names a missing module", result)
            modules += named

    without_driver = ":".join(jar for jar in path.split(":") if "/org.postgresql/" not in jar)
    results = work.probe([*JAVA, "-cp", without_driver, "probe.Main"], wanted.values())
    of_database = results.pop(wanted["claviger-postgresql"])
    check("must have org.postgresql:postgresql" in of_database, "the error names the driver", of_database)
    check(set(results.values()) == {"ok"}, "the other backends work without the driver", results)

    command = re.findall(r"^jlink (?:.*\\\n)*.*", MANUAL.read_text(), re.MULTILINE)
    check(len(command) == 1, "the manual has one command for jlink")
    work.run(["sh", "-c", command[0]])
    java = [work.folder / "runtime/bin/java", *JAVA[1:]]
    required = {module for artifact in wanted for module in manual_modules(artifact)}
    everything = [*wanted.values(), *secured]
    work.check_locks([*java, "-cp", path, "probe.Main"], everything, "the runtime of the manual")
    work.check_locks([*java, "-p", path, "--add-modules", ",".join(required), *MAIN], everything, "its module path")
    megabytes = sum(file.stat().st_size for file in (work.folder / "runtime").rglob("*")) // 1_000_000
    return f"each error names a missing module, and the runtime of the manual works, also with TLS. It has {megabytes} MB"


def secured_addresses(work: Workspace) -> list[str]:
    """Starts a server and a database with TLS, and returns addresses that verify their certificates."""
    files = work.folder / "certificates"
    work.run([CLAVIGER, "certs", "init", "--dir", files, "localhost"])
    server = work.serve("--tls-cert", files / "server.pem", "--tls-key", files / "server-key.pem")
    database = work.start_database("secured")
    data = database.folder / "data"
    for source, name in (("server.pem", "server.crt"), ("server-key.pem", "server.key")):
        shutil.copy(files / source, data / name)
        shutil.chown(data / name, data.stat().st_uid)
        (data / name).chmod(0o600)
    database.sql("ALTER SYSTEM SET ssl = on; SELECT pg_reload_conf();")
    wait_until(lambda: database.sql("SHOW ssl") == "on", "PostgreSQL has TLS")
    ca = files / "ca.pem"
    return [
        f"claviger://localhost:{server.ports['text']}?ca={ca}",
        f"{database.url.replace('127.0.0.1', 'localhost')}&sslmode=verify-full&sslrootcert={ca}",
    ]
