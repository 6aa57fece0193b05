"""Which end of a task is a success."""

import asyncio
import multiprocessing
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import Future

import claviger
import pytest
from claviger.testing import MemoryServer
from servers import LIMIT


@pytest.fixture
def memory():
    with MemoryServer() as server:
        yield server


@pytest.fixture
def job(memory):
    return memory.connect().once("job", "v1")


def has_succeeded(memory):
    return not memory.connect().once("job", "v1").run(lambda _: None).ran


def shell(script, **options):
    return subprocess.Popen(["sh", "-c", script], **options)


def exit_after_a_handled_error():
    try:
        raise KeyError
    except KeyError:
        sys.exit()


@pytest.mark.parametrize("end", [lambda: sys.exit(0), exit_after_a_handled_error])
def test_O41_the_tasks_own_exit_with_0_is_a_success_and_goes_on(memory, job, run, end):
    with pytest.raises(SystemExit):
        run(job, lambda _: end())
    assert has_succeeded(memory)


def signalled(handler):
    before = signal.signal(signal.SIGUSR1, handler)
    try:
        signal.raise_signal(signal.SIGUSR1)
    finally:
        signal.signal(signal.SIGUSR1, before)


def exit_after_an_interrupt(_):
    try:
        raise KeyboardInterrupt
    except KeyboardInterrupt:
        sys.exit(0)


def exit_after_the_exception_of_a_handler(_):
    try:
        signalled(lambda *_: 1 / 0)
    except ZeroDivisionError:
        sys.exit(0)


@pytest.mark.parametrize(
    "task",
    [
        *(lambda _: sys.exit(1), lambda _: sys.exit(""), lambda _: signalled(lambda *_: sys.exit(0))),
        *(exit_after_an_interrupt, exit_after_the_exception_of_a_handler),
    ],
)
def test_any_other_exit_is_a_failure(memory, job, run, task):
    with pytest.raises(SystemExit):
        run(job, task)
    assert not has_succeeded(memory)


@pytest.mark.parametrize("cause", ["close", "loss"])
def test_an_exit_after_close_or_a_loss_is_a_failure(memory, run, cause):
    client = memory.connect()
    with pytest.raises(SystemExit):
        run(client.once("job", "v1"), lambda _: [client.close() if cause == "close" else memory.lose("job"), sys.exit(0)])
    assert not has_succeeded(memory)


@pytest.mark.real
def test_the_exit_of_a_forked_child_is_not_that_of_the_task(server, client, name, start):
    code = """
        def task(attempt):
            sys.exit(3 + os.wait()[1] if os.fork() else 0)
        claviger.connect().once(sys.argv[1], "k").run(task)
    """
    assert start(code, name, CLAVIGER_URL=server.url).wait(LIMIT) == 3
    assert client.once(name, "k").run(lambda _: None).ran


def started(worker):
    worker.start()
    return worker


def cancelled():
    future = Future()
    future.cancel()
    return future


@pytest.mark.parametrize(
    ("work", "failure"),
    [
        (lambda _: subprocess.CompletedProcess([], 2), ChildProcessError),
        (lambda _: shell("sleep 0.1; exit 3"), ChildProcessError),
        (lambda _: started(multiprocessing.get_context("spawn").Process(target=sys.exit, args=[1])), ChildProcessError),
        (lambda threads: [threads.submit(int), threads.submit(lambda: time.sleep(0.1) or 1 / 0)], ZeroDivisionError),
        (lambda _: cancelled(), RuntimeError),
    ],
)
def test_O42_returned_work_that_fails_is_a_failure(memory, job, run, threads, work, failure):
    with pytest.raises(failure):
        run(job, lambda _: work(threads))
    assert not has_succeeded(memory)


def test_returned_work_ends_under_the_lock_and_a_future_gives_the_result(memory, job, run, threads, caplog):
    def work():
        time.sleep(0.1)
        held.append(memory.is_held("job"))
        return "done"

    held = []
    assert run(job, lambda _: threads.submit(work)).text == "done" and job.forget()
    assert run(job, lambda _: started(threading.Thread(target=work))) and job.forget()
    with pytest.raises(RuntimeError):
        run(job, lambda _: [cancelled(), threads.submit(work)])
    assert run(job, lambda _: shell("head -c 1000000 /dev/zero", stdout=subprocess.PIPE))
    assert held == 3 * [True] and not caplog.text


def test_a_coroutine_can_return_its_tasks_and_its_process(job):
    async def tasks(_):
        return [asyncio.ensure_future(asyncio.wait_for(asyncio.Event().wait(), 0.05))]

    with pytest.raises(asyncio.TimeoutError):
        asyncio.run(job.run_async(tasks))
    with pytest.raises(ChildProcessError, match="status 3"):
        asyncio.run(job.run_async(lambda _: asyncio.create_subprocess_exec("sh", "-c", "exit 3")))


def test_a_daemon_is_not_waited_for(job, run):
    stop = threading.Event()
    assert run(job, lambda _: started(threading.Thread(target=stop.wait, daemon=True)))
    stop.set()


@pytest.mark.parametrize("value", [False, 1])
def test_a_number_or_false_is_a_success(job, run, value, caplog):
    assert run(job, lambda _: value) == claviger.Outcome(True, "v1", None) and "counts as a success" in caplog.text


def test_a_tuple_with_an_awaitable_row_is_a_success_but_not_one_with_a_coroutine(memory, run):
    class Row:
        """Like a model of Tortoise ORM, whose `get_or_create` returns it in a tuple."""

        def __await__(self):
            yield

    client, coroutine = memory.connect(), asyncio.sleep(0)
    assert run(client.once("seed", "1"), lambda attempt: (Row(), True)).ran
    with pytest.raises(TypeError, match="coroutine"):
        run(client.once("seed", "2"), lambda attempt: (coroutine, True))
    coroutine.close()


def test_E6_finished_work_is_a_success(memory, run):
    class Row:
        def __await__(self):
            return self
            yield

    generator, coroutine = (each for each in "ab"), asyncio.sleep(0)
    list(generator), asyncio.run(coroutine)
    for key, value in enumerate([Row(), generator, coroutine]):
        assert run(memory.connect().once("seed", str(key)), lambda _, value=value: value).ran


def test_E6_a_coroutine_awaits_the_work_that_its_task_returns(job):
    async def fail():
        raise KeyError

    async def task(attempt):
        return fail() if attempt.number == 1 else asyncio.sleep(0, "done")

    with pytest.raises(KeyError):
        asyncio.run(job.run_async(task))
    assert asyncio.run(job.run_async(task)).text == "done"


def test_E6_a_job_whose_value_was_refused_is_not_repeated_until_it_is_forgotten(job, run):
    def generator_function(_):
        yield

    with pytest.raises(TypeError, match="generator function"):
        job.run(generator_function)
    with pytest.raises(TypeError, match=r"forget\(\)"):
        run(job, lambda attempt: generator_function(attempt))
    with pytest.raises(claviger.AttemptsExhaustedError):
        run(job, pytest.fail)
    assert job.forget() and run(job, lambda _: None).ran
