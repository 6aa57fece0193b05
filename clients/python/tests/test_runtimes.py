"""gevent, eventlet, signals, frozen clocks, pickling and the end of the interpreter."""

import copy
import pickle
import time

import claviger
import freezegun
import pytest
import time_machine
from claviger.testing import MemoryServer
from servers import LIMIT, until

PATCHES = {
    "gevent": "import gevent as green, gevent.monkey; gevent.monkey.patch_all()",
    "eventlet": "import eventlet as green; green.monkey_patch()",
}


def succeeds(process):
    output, errors = process.communicate(timeout=LIMIT)
    assert process.returncode == 0 and "Traceback" not in errors, errors
    return output


@pytest.mark.parametrize(("library", "order"), [("gevent", "first"), ("gevent", "later"), ("eventlet", "first")])
def test_S1_greenlets_neither_continue_a_call_in_a_child_nor_stop_renewals(server, name, start, library, order):
    code = """
        import threading
        client, name = claviger.connect(sys.argv[1]), sys.argv[2]
        seen, called = [], threading.Event()

        def wait():
            try:
                with client.lock(name):
                    seen.append("entered")
            except claviger.RejectedError as failure:
                seen.append(str(failure))

        with client.lock(name, ttl=4) as lease:
            waiter = green.spawn(wait)
            time.sleep(0.2)
            if (child := os.fork()) == 0:
                while not seen:
                    time.sleep(0.05)
                assert client.lock(name + "/child").try_acquire()
                os._exit(0 if "before a fork" in seen[0] else 1)
            block(4.2)
            assert lease.valid
        waiter.join() if hasattr(waiter, "join") else waiter.wait()
        assert seen == ["entered"] and os.waitpid(child, 0)[1] == 0
        client.lock(name, on_lost=lambda _: called.set()).acquire()
        client.close()
        assert called.wait(30)
        """
    first = "from time import sleep as block\n" + ("import claviger\n" if order == "later" else "") + PATCHES[library]
    succeeds(start(code, server.url, name, first=first))


@pytest.mark.parametrize("library", PATCHES)
def test_a_greenlet_writes_the_warnings_because_a_handler_belongs_to_its_thread(start, library):
    code = """
        import logging, claviger.testing
        seen = []

        class Handler(logging.Handler):
            def emit(self, record):
                seen.append((get_ident(), record.getMessage()))

        logging.getLogger().addHandler(Handler())
        claviger.testing.MemoryServer().connect().lock("forgotten").acquire()
        while not seen:
            time.sleep(0.05)
        assert seen[0][0] == get_ident() and "was not released" in seen[0][1]
        """
    succeeds(start(code, first="from _thread import get_ident\n" + PATCHES[library]))


def test_a_lock_works_on_a_system_without_poll(server, name, start):
    code = "with claviger.connect(sys.argv[1]).lock(sys.argv[2]): print('held')"
    assert start(code, server.url, name, first="import select; del select.poll").communicate(timeout=LIMIT) == ("held\n", "")


@pytest.mark.parametrize("mocked", ["orm=MagicMock()", "orm=MagicMock(), event=None", "orm=Mock(), event=Mock()"])
def test_a_lock_works_while_a_test_has_replaced_sqlalchemy(server, name, start, mocked):
    code = f"""
from unittest.mock import MagicMock, Mock
sys.modules.update(("sqlalchemy." + module, mock) for module, mock in dict({mocked}).items())
with claviger.connect(sys.argv[1]).lock(sys.argv[2]): print('held')
"""
    assert start(code, server.url, name).communicate(timeout=LIMIT) == ("held\n", "")


def test_the_plugin_of_pytest_gives_a_test_no_fixture_that_it_has_not_asked_for(start, tmp_path):
    (tmp_path / "test_plain.py").write_text("def test(request): assert request.fixturenames == ['request']")
    code = "import pytest; sys.exit(pytest.main([sys.argv[1], '-p', 'claviger.testing', '-p', 'no:cacheprovider']))"
    output, _ = start(code, str(tmp_path), PYTEST_DISABLE_PLUGIN_AUTOLOAD="1").communicate(timeout=LIMIT)
    assert "1 passed" in output, output


def test_a_replaced_class_of_http_client_gets_no_call(client, name, monkeypatch):
    monkeypatch.setattr("http.client.HTTPConnection", None)  # VCR.py puts one there that replays old answers.
    assert client.lock(name).try_acquire().valid


def test_S9_a_storm_of_signals_that_raise_leaves_nothing(server, name, start):
    code = """
        import random, signal
        lock, is_armed = claviger.connect(sys.argv[1]).lock(sys.argv[2], ttl=LONG_TTL, timeout=30), False

        def interrupt(_, frame):
            if is_armed and "claviger" in frame.f_code.co_filename:
                raise KeyboardInterrupt

        signal.signal(signal.SIGALRM, interrupt)
        random.seed(1)
        for _ in range(150):
            signal.setitimer(signal.ITIMER_REAL, random.uniform(1e-5, 5e-3), random.uniform(1e-4, 1e-3))
            try:
                is_armed = True
                with lock:
                    pass
            except KeyboardInterrupt:
                pass
            is_armed = False
            signal.setitimer(signal.ITIMER_REAL, 0)
            with lock:
                pass
        """
    succeeds(start(code, server.url, name))


@pytest.mark.parametrize("registered", ["before the import", "before connect", "in a thread"])
def test_a_lock_works_while_the_interpreter_exits(server, name, start, registered):
    first = f"""
def last():
    with (globals().get("client") or claviger.connect(sys.argv[1])).lock(sys.argv[2]) as lease:
        print(lease.valid)
import atexit, threading
if {registered == "in a thread"}:
    threading.Thread(target=lambda: threading.main_thread().join() or last()).start()
elif {registered == "before the import"}:
    atexit.register(last)
"""
    code = "client = claviger.connect(sys.argv[1]); client.records.get('a')"
    if registered == "before connect":
        code = "atexit.register(last)"
    assert succeeds(start(code, server.url, name, first=first)) == "True\n" and server.is_free(name)


@pytest.mark.parametrize("freeze", [freezegun.freeze_time, time_machine.travel])
def test_a_lock_is_renewed_while_a_test_moves_the_clocks(client, name, freeze):
    with client.lock(name, ttl=4) as before, freeze("2020-01-01"), client.lock(name + "/inside", ttl=4) as inside:
        with freeze("2040-01-01"):
            time.sleep(4.2)
            assert before.valid and inside.valid
            with pytest.raises(claviger.LockBusyError):
                client.lock(name, timeout=0.05).acquire()


def test_a_lock_is_pickled_without_its_leases_and_never_with_tls(client, name):
    lock = client.lock(name)
    with lock:
        assert pickle.loads(pickle.dumps(lock)).try_acquire() is None
    secret = claviger.connect("https://127.0.0.1:1")
    for each in secret.lock(name), secret.pool(name, ["a"]), secret.records:
        with pytest.raises(TypeError, match="uses TLS"):
            pickle.dumps(each)


def test_the_values_of_a_context_are_pickled_during_and_after_a_lock(server, name, start):
    code = """
import contextvars, decimal, pickle, unittest.mock
for module in "sqlalchemy.engine", "sqlalchemy.event":
    sys.modules[module] = unittest.mock.Mock()  # As in a unit test
def copied():
    values = pickle.loads(pickle.dumps(list(contextvars.copy_context().values())))
    return {each for each in values if not isinstance(each, decimal.Context)}  # psycopg leaves one.
with claviger.connect(sys.argv[1]).lock(sys.argv[2]): print(copied())
print(copied())
"""
    assert start(code, server.url, name).communicate(timeout=LIMIT) == ("{None}\n{None}\n", "")


@pytest.mark.parametrize("duplicate", [pickle.dumps, copy.copy, copy.deepcopy])
def test_a_lease_is_not_duplicated_and_says_what_to_pass_instead(client, name, duplicate):
    for each in client.lock(name), client.pool(name, ["a"]):
        with each as lease, pytest.raises(TypeError, match=r"its process.*Pass \(lease.name, lease.token\)"):
            duplicate(lease)


def test_advance_ends_waits_and_periods_but_no_lease(name, threads):
    with MemoryServer() as server:
        client, told = server.connect(), []
        job = client.once_per(name + "/job", "hour")
        lease = client.lock(name, on_lost=told.append).acquire()
        waiting = threads.submit(client.lock(name, timeout=3000).acquire)
        until(lambda: server.waiters(name))
        assert job.run(lambda _: None)
        server.advance(3600)
        assert isinstance(waiting.exception(LIMIT), claviger.LockBusyError) and job.run(lambda _: None) and lease.valid
        server.lose(lease)
        assert told == [lease] and lease.lost and not server.is_held(name)
