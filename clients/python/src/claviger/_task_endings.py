"""Warns of a task whose end probably has another effect than its author expects. The effect stays."""

from __future__ import annotations

from ._log import log


def check_exit(job: str, failure: BaseException) -> None:
    """Python prints nothing for this exception. It cannot be a success, because handlers of SIGTERM raise it too."""
    if isinstance(failure, SystemExit) and (failure.code is None or (isinstance(failure.code, int) and not failure.code)):
        log.warning(
            "the task of the job %r was ended by sys.exit() with status 0, so its attempt has failed, and the job may run"
            " again. If the work is done, return from the task instead. Call a command of Click with standalone_mode=False",
            job,
        )


def warn_of_dropped_value(job: str, value: object) -> None:
    log.warning("the job %r has returned a %s, which is not kept. %s", job, type(value).__name__, _advice(value))


def _advice(value: object) -> str:
    if _is_a(value, "subprocess.Popen", "subprocess.CompletedProcess", "asyncio.subprocess.Process"):
        status = getattr(value, "returncode", None)
        if status != 0:
            state = "was not waited for" if status is None else f"has ended with status {status}"
            return (
                f"The run counts as a success, although the process {state}. Wait for it in the task, and raise an"
                " exception if it fails, as subprocess.run(..., check=True) does"
            )
    elif _is_a(value, "threading.Thread", "multiprocessing.process.BaseProcess", "concurrent.futures._base.Future"):
        return (
            "The run counts as a success, however that work ends. Wait for it in the task, and raise an exception if"
            " it fails"
        )
    elif value is False or (type(value) is int and value != 0):
        return "The run counts as a success. To report a failure, raise an exception. To keep the value, return a str"
    return "Return a str or bytes, such as json.dumps(value)"


def _is_a(value: object, *classes: str) -> bool:
    """Compares names, so that the package need not import these modules."""
    return any(f"{each.__module__}.{each.__name__}" in classes for each in type(value).__mro__)
