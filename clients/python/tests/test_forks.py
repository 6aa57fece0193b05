"""A fork in the middle of a call. A signal handler or a greenlet carries the caller into the child."""

import signal

import pytest
from servers import LIMIT, until

FORKS = {
    "handler": "import os, signal; signal.signal(signal.SIGUSR1, lambda *_: os.fork())",
    "gevent": "import gevent.monkey; gevent.monkey.patch_all()\n"
    "import os, signal; gevent.signal_handler(signal.SIGUSR1, os.fork)",
}
CALLS = {
    "write": "client.records.put(name, 'a', if_absent=True)",
    "job": "client.once(name, 'v1').run(lambda _: print('task'))",
    "pool": "client.pool(name, ['a']).acquire().release()",
}


@pytest.mark.parametrize("fork", FORKS)
# With a database, the pool's unanswered read can keep its request from being sent.
@pytest.mark.parametrize("call", ["write", "job", pytest.param("pool", marks=pytest.mark.http)])
def test_S1_an_unanswered_call_continues_only_in_the_parent(client, server, proxy, name, start, fork, call):
    code = f"""
        client, name, parent = claviger.connect(sys.argv[1], connect_timeout={LIMIT}), sys.argv[2], os.getpid()
        for _ in range(2):  # A database needs several messages to log in, and sweeps after the first command.
            client.records.delete(name)
        print("connected")
        input()
        try:
            {CALLS[call]}
        except claviger.RejectedError as failure:
            print(os.getpid() == parent, failure)
        else:
            print(os.getpid() == parent, "done")
        """
    process = start(code, proxy.url, name, first=FORKS[fork])
    assert process.stdout.readline() == "connected\n"
    proxy("hold", "TO_CLIENT")
    print(file=process.stdin, flush=True)
    until(lambda: client.records.get(name) or not server.is_free(name))
    process.send_signal(signal.SIGUSR1)
    assert process.stdout.readline().startswith("False the call began before a fork")
    proxy("heal")
    assert process.communicate(timeout=LIMIT)[0] == ("task\n" if call == "job" else "") + "True done\n"
    assert server.is_free(name)


@pytest.mark.parametrize("end_of_child", ["return 'child'", "sys.exit(0)"])
def test_O1_a_child_of_a_task_records_nothing(client, server, name, start, end_of_child):
    code = f"""
        client, name = claviger.connect(sys.argv[1]), sys.argv[2]

        def versions():
            return [record.version for record in client.records.list(".claviger/once/")]

        def task(_):
            before = versions()
            if os.fork() == 0:
                {end_of_child}
            assert os.wait()[1] == 0 and versions() == before
            return "parent"

        try:
            print(client.once(name, "v1").run(task).result)
        except claviger.LockLostError:
            pass
        """
    output, errors = start(code, server.url, name).communicate(timeout=LIMIT)
    assert output == "b'parent'\n", errors
    assert client.once(name, "v1").run(pytest.fail).result == b"parent"


def test_I1_a_child_neither_has_nor_releases_the_item_of_its_parent(server, name, start):
    code = """
        pool = claviger.connect(sys.argv[1]).pool(sys.argv[2], ["a", "b"], ttl=LONG_TTL)
        with pool as lease:
            if os.fork() == 0:
                print(lease.valid)
                lease.release()
                print(pool.acquire().item)
                sys.exit(0)
            assert os.wait()[1] == 0
            with pool as second:
                print(lease.valid, second.item, pool.try_acquire())
        """
    output, errors = start(code, server.url, name).communicate(timeout=LIMIT)
    assert output == "False\nb\nTrue b None\n" and server.is_free(name), errors
