"""What other requests see of a lock that a transaction keeps, or has just stopped keeping."""

import asyncio
import time

import claviger
import pytest
from claviger import _holds
from claviger._request import LockRequest
from claviger.testing import MemoryServer
from sqlalchemy import create_engine, text
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine

WRITE = text("CREATE TABLE IF NOT EXISTS account (id INTEGER)")


@pytest.fixture
def local(monkeypatch):
    release = LockRequest._release

    def slow_release(*arguments):
        time.sleep(0.1)
        release(*arguments)

    monkeypatch.setattr(LockRequest, "_release", slow_release)
    with MemoryServer() as server:
        yield server.connect()


@pytest.mark.parametrize("end", ["commit", "rollback"])
def test_a_call_after_the_end_of_an_async_session_is_not_skipped(local, end):
    @local.lock("a").skip_if_taken
    async def write(session):
        await session.execute(WRITE)
        return "written"

    async def main():
        engine, results = create_async_engine("sqlite+aiosqlite://"), []
        async with AsyncSession(engine) as session:
            for _ in range(2):
                results.append(await write(session))
                await getattr(session, end)()
        await engine.dispose()
        return results

    assert asyncio.run(main()) == ["written", "written"]


def test_a_job_gets_the_lock_after_the_commit_of_a_connection_but_not_before(local):
    job = local.once("a", "1", timeout=0)
    with create_engine("sqlite://").begin() as connection:
        with local.lock("a"):
            connection.execute(WRITE)
        with pytest.raises(claviger.LockBusyError):
            job.run(lambda attempt: None)
    assert job.run(lambda attempt: None).ran


def test_the_check_of_a_kept_lock_visits_only_its_own_waiters(local, monkeypatch, threads):
    """A visit of all requests for each kept lock would starve the renewals of a transaction with thousands of them."""
    monkeypatch.setattr(_holds, "MAX_WAIT", 0.1)
    visited = set()
    with create_engine("sqlite://").begin() as connection, local.lock("other", ttl=3600):
        with local.lock("a"):
            connection.execute(WRITE)
        monkeypatch.setattr(LockRequest, "root", property(lambda request: visited.add(request.name) or request))
        with pytest.raises(claviger.LockBusyError, match="has kept it"):
            threads.submit(local.lock("a").acquire).result()
        assert visited == {"a"}
