"""A holder relies on a lock no longer than the database keeps it, and no other request can make it lose one."""

import contextlib
import time

import claviger
import pytest
from claviger._clock import steady
from claviger._postgresql import drivers, session
from servers import LIMIT, until


def assert_covered(server, lease):
    began, remaining = time.monotonic(), lease.remaining
    sql = """SELECT (date_part('epoch', s.until - clock_timestamp()) * 1000)::int
             FROM claviger.session s JOIN claviger.claim c ON c.session = s.id WHERE c.name = $1"""
    [(left_ms,)] = server.sql(sql, lease.name.encode())
    assert 0 < remaining <= left_ms / 1000 + time.monotonic() - began


def test_S7_a_grant_counts_from_the_last_heartbeat_of_its_session(server, client, name):
    with client.lock(name + "/first"):
        time.sleep(1.5)  # The next request needs no new heartbeat yet.
        with client.lock(name) as lease:
            assert_covered(server, lease)


def test_S7_a_heartbeat_counts_from_its_sending(server, proxy, name):
    with claviger.connect(proxy.url, connect_timeout=LIMIT) as slow, slow.lock(name, ttl=9) as lease:
        proxy("delay", "TO_CLIENT", 800)
        left = [lease.remaining]
        until(lambda: left.append(lease.remaining) or left[-1] > left[-2] or lease.lost)
        assert_covered(server, lease)
        proxy("heal")


def test_S1_a_heartbeat_does_not_renew_a_grant_that_another_holder_has_taken_over(server, client, name, monkeypatch):
    monkeypatch.setattr(session, "_HOLDER_POLL", 3600)  # As in a process whose heartbeats come faster than its polls
    lease = client.lock(name, ttl=2).acquire()
    server.sql("SELECT claviger.unlock($1, at_once => true)", name.encode())
    with server.connect() as other, other.lock(name):
        assert lease.lost.wait(3)


def test_L6_a_request_that_an_open_transaction_blocks_costs_no_other_lock(own_database, name):
    parameters = {"host": "127.0.0.1", "port": str(own_database.port), "user": "test", "dbname": "postgres"}
    with own_database.connect() as client, contextlib.closing(drivers.load()(parameters, steady() + LIMIT)) as console:
        with client.lock("export", ttl=7) as lease:
            console.execute("BEGIN", [], steady() + LIMIT)
            console.execute("SELECT claviger.unlock('import')", [], steady() + LIMIT)
            with pytest.raises(claviger.UnavailableError):
                client.lock("import", ttl=7).acquire(timeout=7)
            assert lease.valid
            client.lock("report", ttl=7).acquire().release()
