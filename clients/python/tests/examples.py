"""Starts the examples of the manual."""

import contextlib
import re
import shutil
import subprocess
import sys

import pytest
from servers import LIMIT, PACKAGE, ROOT, environment

FILES = {"python": "example.py", "sh": "lock.sh", "go": "lock.go"}
TOOLS = {"python": [sys.executable], "sh": ["sh", "curl", "jq", "setsid", "timeout"], "go": ["go"]}
JOB = '#!/bin/sh\necho "step 0 with token $CLAVIGER_TOKEN"\nread -r status\nexit "$status"\n'


def blocks():
    return re.findall("```python\n(.*?)```", (ROOT / "docs/python.md").read_text(encoding="utf-8"), re.DOTALL)


def prepare(language, folder, changes=None):
    """Returns a function that starts the first example of a language, for a URL."""
    for tool in TOOLS[language]:
        if not shutil.which(tool):
            pytest.skip(f"there is no {tool}")
    if language == "python":
        (folder / FILES[language]).write_text(blocks()[0])
    else:
        shutil.copy(ROOT / "examples/http" / FILES[language], folder)
    for old, new in (changes or {}).items():
        source = (folder / FILES[language]).read_text()
        assert old in source
        (folder / FILES[language]).write_text(source.replace(old, new))
    (folder / "job.sh").write_text(JOB)
    (folder / "job.sh").chmod(0o755)
    command = [TOOLS[language][0], FILES[language]]
    if language == "go":
        subprocess.run(["go", "build", "-o", "example", "lock.go"], cwd=folder, check=True, timeout=5 * LIMIT)
        command = ["./example"]

    @contextlib.contextmanager
    def start(url):
        variables = environment(LOCKS=url, CLAVIGER_URL=url, PYTHONPATH=str(PACKAGE / "src"))
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        with subprocess.Popen(command, cwd=folder, env=variables, text=True, **pipes) as process:
            try:
                yield process
            finally:
                process.kill()

    return start
