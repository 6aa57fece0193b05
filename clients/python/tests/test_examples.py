"""Runs examples/http, and the code blocks of docs/languages.md and docs/python.md."""

import contextlib
import re
import shutil
import subprocess
import sys

import pytest
from servers import LIMIT, PACKAGE, ROOT, environment, until

FILES = {"python": "example.py", "sh": "example.sh", "js": "lock.mjs", "go": "lock.go"}
TOOLS = {"python": [sys.executable], "sh": ["sh", "curl", "jq", "timeout"], "js": ["node"], "go": ["go"]}
JOB = '#!/bin/sh\necho "step 0 with token $CLAVIGER_TOKEN"\nread -r status\nexit "$status"\n'


def blocks(language):
    page = "docs/python.md" if language == "python" else "docs/languages.md"
    return re.findall(f"```{language}\n(.*?)```", (ROOT / page).read_text(encoding="utf-8"), re.DOTALL)


@pytest.fixture(scope="module")
def example(request, server, tmp_path_factory):
    """Starts the first example of a language."""
    language, folder = request.param, tmp_path_factory.mktemp("example")
    for tool in TOOLS[language]:
        if not shutil.which(tool):
            pytest.skip(f"there is no {tool}")
    if language in ("js", "go"):
        shutil.copy(ROOT / "examples/http" / FILES[language], folder)
    else:
        (folder / FILES[language]).write_text(blocks(language)[0])
    (folder / "job.sh").write_text(JOB)
    (folder / "job.sh").chmod(0o755)
    command = [TOOLS[language][0], FILES[language]]
    if language == "go":
        subprocess.run(["go", "build", "-o", "example", "lock.go"], cwd=folder, check=True, timeout=5 * LIMIT)
        command = ["./example"]

    @contextlib.contextmanager
    def start(url=server.url):
        variables = environment(LOCKS=url, CLAVIGER_URL=url, PYTHONPATH=str(PACKAGE / "src"))
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        with subprocess.Popen(command, cwd=folder, env=variables, text=True, **pipes) as process:
            try:
                yield process
            finally:
                process.kill()

    return start


@pytest.mark.parametrize("example", FILES, indirect=True)
def test_an_example_waits_gets_a_token_and_releases(example, client, server):
    with client.lock("deploy") as earlier, example() as process:
        until(lambda: server.waiters("deploy"))
        earlier.release()
        output, errors = process.communicate("0\n", LIMIT)
    assert process.returncode == 0, errors
    assert int(output.split()[4]) > earlier.token and server.is_free("deploy")


@pytest.mark.parametrize("example", FILES, indirect=True)
def test_an_example_does_no_work_after_a_refusal(example, client):
    with client.lock("deploy", capacity=2), example() as process:
        output, _ = process.communicate("0\n", LIMIT)
    assert process.returncode != 0 and output == ""


@pytest.mark.parametrize("example", ["python", "js", "go"], indirect=True)
def test_an_example_fails_and_releases_after_a_revocation(example, server):
    with example() as process:
        process.stdout.readline()
        server.revoke("deploy")
        _, errors = process.communicate(timeout=LIMIT)
    assert process.returncode != 0 and "lost the lock" in errors and server.is_free("deploy")


@pytest.mark.parametrize("example", ["sh"], indirect=True)
def test_the_script_releases_after_a_failure(example, server):
    with example() as process:
        process.stdout.readline()
        assert not server.is_free("deploy")
        process.communicate("3\n", LIMIT)
    assert process.returncode == 3 and server.is_free("deploy")


@pytest.mark.parametrize("example", ["sh"], indirect=True)
def test_the_script_repeats_a_call_without_an_answer(example, client, server, proxy):
    with client.lock("deploy") as earlier, example(proxy.url) as process:
        until(lambda: server.waiters("deploy"))
        proxy("cut")
        earlier.release()
        _, errors = process.communicate("0\n", LIMIT)
    assert process.returncode == 0 and server.is_free("deploy"), errors


def test_the_one_time_job(server, start):
    outputs = [start(blocks("python")[1], CLAVIGER_URL=server.url).communicate(timeout=LIMIT)[0] for _ in range(2)]
    assert outputs == ["migrated here\n", "migrated before\n"]


def test_the_example_of_the_readme(server, start):
    (code,) = re.findall("```python\n(.*?)```", (PACKAGE / "README.md").read_text(encoding="utf-8"), re.DOTALL)
    code, replaced = re.subn('"http://[^"]*"', repr(server.url), code)
    assert replaced == 1 and int(start(code).communicate(timeout=LIMIT)[0]) > 0
