"""Runs the examples of a release, with their own scripts, on this build."""
import re
import shlex
import shutil
import socket
from collections.abc import Iterator
from pathlib import Path

import api_java
import django_data
from place import ROOT, SHORT_RUN, Place, jdk, require
from releases import Release

# The examples of the README connect to these default ports.
TEXT_PORT, GRPC_PORT = 7654, 3144
SCRIPTS = "examples/run", "examples/fenced-account/run", "examples/receipt/run", "examples/django-shop/run"
SHOP, TWO_INSTANCES = "examples/spring-shop", "io.claviger.examples.shop.TwoInstances"


def class_path(module: str) -> list[str]:
    """Returns the libraries of this checkout's example, which include this build."""
    listed = ROOT / module / "target/classpath"
    require(listed.exists(), f"{listed} is missing. Run: mvn -B verify")
    return listed.read_text().strip().split(":")


def compile_module(place: Place, release: Release, module: Path, sources: list[Path], libraries: list[str]) -> Iterator[str]:
    """Yields the errors with this build. The classes that run are compiled with the release, as those of its users are."""
    javac = jdk("javac"), *(f"-J{option}" for option in SHORT_RUN), "-proc:none", "-parameters", "-encoding", "UTF-8"
    others = [each for each in libraries if not Path(each).is_relative_to(ROOT)]
    place.run(*javac, "-cp", ":".join([*map(str, api_java.jars(release.checkout)), *others]), "-d", module / "classes", *sources)
    status, _, err = place.attempt(*javac, "-cp", ":".join(libraries), "-d", module / "discarded", *sources)
    if status:
        yield from re.findall(r"(\w+\.java:\d+: error: .*)", err) or [f"{module.name} does not compile: {err[:300]}"]


def checkout_with_this_build(place: Place, release: Release) -> Path:
    """Returns a folder that looks like a checkout to the scripts. Only `examples` comes from the release."""
    folder = place.folder / "checkout"
    shutil.copytree(release.checkout / "examples", folder / "examples")
    for name, target in ("claviger", place.dist / "bin/claviger"), ("lab", ROOT / "lab"), ("clients", ROOT / "clients"):
        (folder / name).symlink_to(target)
    libraries = ":".join([str(folder / "examples/classes"), *class_path("examples")])
    (folder / "examples/classpath").write_text(f"#!/bin/sh\necho {shlex.quote(libraries)}\n")
    return folder


def start_servers(place: Place) -> None:
    for port in TEXT_PORT, GRPC_PORT:
        try:
            socket.create_server(("127.0.0.1", port)).close()
        except OSError:
            require(False, f"port {port} is in use, and the examples need it. Stop that server")
    place.start_server(place.dist, "--grpc-port", GRPC_PORT, "--http-port", place.port + 8, text_port=TEXT_PORT)
    place.emulator()


def commands(place: Place, folder: Path) -> Iterator[tuple[str, list[object]]]:
    for script in SCRIPTS:
        yield script, [folder / script]
    libraries = ":".join([str(folder / SHOP / "classes"), str(folder / SHOP / "src/main/resources"), *class_path(SHOP)])
    yield SHOP, [jdk("java"), *SHORT_RUN, "-cp", libraries, TWO_INSTANCES]
    if shutil.which("go"):
        yield "examples/http/lock.go", ["go", "run", folder / "examples/http/lock.go"]
    else:
        print("skip: examples/http/lock.go: there is no go")


def breaks(place: Place, release: Release) -> Iterator[str]:
    folder = checkout_with_this_build(place, release)
    for module, more in ("examples", []), (SHOP, [folder / SHOP / f"src/test/java/{TWO_INSTANCES.replace('.', '/')}.java"]):
        yield from compile_module(place, release, folder / module, [*(folder / module / "src/main/java").rglob("*.java"), *more], class_path(module))
    place.folder.chmod(0o711)  # PostgreSQL does not run as root.
    start_servers(place)
    variables = (f"AWS_ENDPOINT_URL_DYNAMODB={place.endpoint}", f"SHOP_PYTHON={django_data.interpreter()}",
                 f"LOCKS=http://127.0.0.1:{place.port + 8}", f"GOCACHE={ROOT / 'lab/target/go-cache'}")
    for name, command in commands(place, folder):
        status, out, err = place.attempt("env", *variables, *command)
        print(f"      {'FAILED' if status else 'ok':8}{name}", flush=True)
        if status:
            print(*(f"          {line[:300]}" for line in (out.splitlines()[-10:] + err.splitlines()[:10])), sep="\n")
            yield f"{name} ends with status {status}"
    place.kill_all()
