"""Signals, forks and the exit of the interpreter."""

import signal

from servers import LIMIT, until


def test_ctrl_c_withdraws_a_waiter(client, server, name, start):
    with client.lock(name):
        waiter = start(
            """
            import signal
            signal.signal(signal.SIGINT, signal.default_int_handler)
            try:
                claviger.connect(sys.argv[1]).lock(sys.argv[2]).acquire()
            except KeyboardInterrupt:
                os._exit(7)
            """,
            server.url,
            name,
        )
        until(lambda: server.waiters(name))
        waiter.send_signal(signal.SIGINT)
        assert waiter.wait(LIMIT) == 7 and server.waiters(name) == 0


def test_the_exit_of_the_interpreter_releases(server, name, start):
    holder = start(
        "print(claviger.connect().lock(sys.argv[1], ttl=3600).acquire().valid)", name, CLAVIGER_URL=server.url
    )
    assert holder.communicate(timeout=LIMIT)[0] == "True\n" and server.is_free(name)


def test_the_exit_of_the_interpreter_waits_for_the_warnings(start):
    code = """
        import logging, claviger.testing
        logging.getLogger("claviger").addFilter(lambda _: time.sleep(0.3) or True)
        lease = claviger.testing.MemoryServer().connect().lock("kept").acquire()
        """
    assert start(code).communicate(timeout=LIMIT)[1] == "lost the lock 'kept': the interpreter exits\n"


def test_S7_a_paused_holder_finds_its_lock_lost(client, server, name, start):
    code = """
        with claviger.connect(sys.argv[1]).lock(sys.argv[2], ttl=2) as lease:
            input("held\\n")
            print(lease.valid)
        """
    holder = start(code, server.url, name)
    assert holder.stdout.readline() == "held\n"
    holder.send_signal(signal.SIGSTOP)
    with client.lock(name):
        print(file=holder.stdin, flush=True)
        holder.send_signal(signal.SIGCONT)
        output, errors = holder.communicate(timeout=LIMIT)
    assert output == "False\n" and "LockLostError" in errors


def test_a_forked_child_has_only_its_own_locks_and_sockets(server, name, start):
    parent = start(
        """
        import stat
        client, name = claviger.connect(sys.argv[1]), sys.argv[2]
        def is_socket(descriptor):
            try:
                return stat.S_ISSOCK(os.fstat(descriptor).st_mode)
            except OSError:
                return False
        with client.lock(name) as lease:
            time.sleep(0.3)
            client.records.get(name)
            if os.fork() == 0:
                assert not any(map(is_socket, range(3, 100)))
                assert not lease.valid and lease.lost.wait()
                lease.release()
                assert client.lock(name).try_acquire() is None
                assert client.lock(name + "/child", ttl=3600).acquire().valid
                sys.exit(0)
            assert os.wait()[1] == 0
            assert client.lock(name).try_acquire() is None
            client.records.put(name, "still held", guard=lease)
        """,
        server.url,
        name,
    )
    errors = parent.communicate(timeout=LIMIT)[1]
    assert parent.returncode == 0, errors
    assert server.is_free(name) and server.is_free(name + "/child")
