"""Runs commands to their end, apart from the user's own settings."""

import os
import subprocess
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path

from support.waiting import PATIENCE_SECONDS, Failure

ROOT = Path(__file__).resolve().parents[2]
# The status of the scripts in `lab` if a program that they need is not installed.
MISSING_STATUS = 3
USER_SETTINGS = ("CLAVIGER_", "LDLM_", "TCPNETLOCK_", "ETCD_", "PG", "MYSQL_", "AWS_")
# An emulator accepts these keys, and no SDK looks for real ones.
NO_AWS_ACCOUNT = {
    "AWS_ACCESS_KEY_ID": "x",
    "AWS_SECRET_ACCESS_KEY": "x",
    "AWS_EC2_METADATA_DISABLED": "true",
    "AWS_CONFIG_FILE": os.devnull,
    "AWS_SHARED_CREDENTIALS_FILE": os.devnull,
}


class Missing(Failure):
    """A program that a check needs is not installed."""


def environment(**variables: str) -> dict[str, str]:
    """Returns the variables of this process with further ones, but without the user's settings for their own servers."""
    return {name: value for name, value in os.environ.items() if not name.startswith(USER_SETTINGS)} | NO_AWS_ACCOUNT | variables


def run(
    *command: object, variables: Mapping[str, str] | None = None, stdin: str = "", timeout: float = PATIENCE_SECONDS, cwd: Path | str = ROOT
) -> str:
    """Runs a program that must succeed, by default in the root of the checkout, and returns its output."""
    words, env = [str(word) for word in command], environment(**variables or {})
    try:
        ran = subprocess.run(words, cwd=cwd, env=env, input=stdin, capture_output=True, text=True, timeout=timeout)
    except subprocess.TimeoutExpired as late:
        raise Failure(f"'{' '.join(words)}' has not ended within {timeout} s") from late
    if ran.returncode == MISSING_STATUS and words[0].startswith("lab/"):
        raise Missing(ran.stderr.strip())
    if ran.returncode != 0:
        raise Failure(f"'{' '.join(words)}' has ended with status {ran.returncode}: {ran.stderr}{ran.stdout}")
    return ran.stdout.strip()


def shell(script: str, **variables: str) -> str:
    """Runs commands with the shell functions of lab/bench, and returns their output. The user sees their messages."""
    command = ["bash", "-c", f". lab/bench/common.sh; . lab/bench/programs.sh; {script}"]
    ran = subprocess.run(command, cwd=ROOT, env=environment(**variables), stdout=subprocess.PIPE, text=True)
    if ran.returncode != 0:
        raise Failure(f"'{script.split(';')[0]}' has failed, see above")
    return ran.stdout.removesuffix("\n")


def distribution() -> Path:
    """Returns the distribution that DIST names, or else builds that of this checkout."""
    return Path(shell('build_distribution >&2; realpath "$DIST"'))


def lab_class_path() -> str:
    """Builds the Java programs of the laboratory. Their class path is valid in the root of the checkout."""
    return shell('build_lab; echo "$CLASSPATH"')


def free_port() -> int:
    return int(run("lab/free-port"))


@contextmanager
def temporary_folder(prefix: str = "claviger-") -> Iterator[Path]:
    """Yields a folder that other users can enter, because PostgreSQL does not run as root."""
    with tempfile.TemporaryDirectory(prefix=prefix) as folder:
        os.chmod(folder, 0o711)
        yield Path(folder)
