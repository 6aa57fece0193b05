"""Programs in the shapes of public code for SQLAlchemy, with objects and snapshots that are older than their lock."""

import asyncio
import contextvars
import datetime
import decimal
import os

import claviger
import httpx
import pytest
from claviger.testing import MemoryServer
from fastapi import BackgroundTasks, Depends, FastAPI
from servers import LIMIT
from sqlalchemy import JSON, Column, DateTime, ForeignKey, Integer, Numeric, String, create_engine, event, func, select, text
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine
from sqlalchemy.ext.mutable import MutableDict
from sqlalchemy.orm import Session, declarative_base, joinedload, query_expression, relationship, selectinload, with_expression
from sqlalchemy.orm.attributes import flag_modified
from support import MariaDb, Missing, temporary_folder

Base = declarative_base()


class User(Base):
    __tablename__ = "corpus_user"
    id, credits, kind = Column(Integer, primary_key=True), Column(Integer, default=0), Column(String(9))
    price, seen, extra = Column(Numeric(6, 2)), Column(DateTime), Column(JSON)
    tracked = Column(MutableDict.as_mutable(JSON))
    computed = query_expression()
    orders = relationship("Order", back_populates="user")
    __mapper_args__ = {"polymorphic_on": kind, "polymorphic_identity": "user", "with_polymorphic": "*"}  # noqa: RUF012


class Reseller(User):
    __tablename__ = "corpus_reseller"
    id, quota = Column(ForeignKey(User.id), primary_key=True), Column(Integer, default=0)
    __mapper_args__ = {"polymorphic_identity": "reseller"}  # noqa: RUF012


class Order(Base):
    __tablename__ = "corpus_order"
    id, user_id = Column(Integer, primary_key=True), Column(ForeignKey(User.id))
    user = relationship(User, back_populates="orders")


@pytest.fixture(scope="module")
def mariadb():
    try:
        with temporary_folder() as folder, MariaDb(folder / "database") as database:
            database.create("corpus")
            yield f"mysql+pymysql://root@127.0.0.1:{database.port}/corpus"
    except Missing as missing:
        pytest.skip(str(missing))


@pytest.fixture
def engine(request, server, tmp_path):
    """PostgreSQL, unless the test names another database."""
    driver = "psycopg2" if os.environ["TEST_DRIVER"] == "psycopg2" else "psycopg"
    urls = {"postgresql": f"postgresql+{driver}://test@127.0.0.1:{(server.primary or server).port}/postgres", "sqlite": f"sqlite:///{tmp_path}/shop.db"}
    created = create_engine(urls.get(getattr(request, "param", "postgresql")) or request.getfixturevalue("mariadb"))
    Base.metadata.create_all(created)
    with Session(created) as session, session.begin():
        session.add_all([User(id=1, orders=[Order(id=1), Order(id=2)]), Reseller(id=2)])
    yield created
    Base.metadata.drop_all(created)
    created.dispose()


each_database = pytest.mark.parametrize("engine", ["postgresql", "sqlite", "mariadb"], indirect=True)


@pytest.fixture
def memory():
    with MemoryServer() as server:
        yield server


@pytest.fixture
def lock(memory):
    return memory.connect().lock("a", timeout=LIMIT)


def credits(engine):
    with engine.connect() as connection:
        return connection.scalar(text("SELECT credits FROM corpus_user WHERE id = 1"))


def another_request_pays(engine):
    with engine.begin() as connection:
        connection.execute(text("UPDATE corpus_user SET credits = credits + 1"))
        connection.execute(text("UPDATE corpus_reseller SET quota = quota + 1"))


QUERIES = {
    "select": lambda session: session.scalar(select(User).filter_by(id=1)),
    "query": lambda session: session.query(User).options(joinedload(User.orders)).filter_by(id=1).one(),
    "tuple": lambda session: session.execute(select(Order, User).join(Order.user)).first().User,
    "joined": lambda session: session.scalar(select(Order).options(joinedload(Order.user))).user,
    "joined tuple": lambda session: session.execute(select(User, User.kind).filter_by(id=1).options(joinedload(User.orders))).unique().one().User,
    "nested loaders": lambda session: session.scalar(select(Order).options(selectinload(Order.user).joinedload(User.orders))).user,
    "refresh": lambda session: [session.refresh(user := session.get(User, 1)), user][1],
}


def test_E5_a_reload_keeps_expressions_and_equal_values_and_needs_one_query(engine, lock):
    with Session(engine) as session:
        session.add_all(User(id=number, extra={"a": 1}) for number in range(10, 60))
        session.commit()
        users, sent = session.scalars(select(User).order_by(User.id)).all(), []
        extra = users[-1].extra
        event.listen(engine, "before_cursor_execute", lambda *arguments: sent.append(arguments))
        with lock:
            session.scalars(select(User).where(User.id >= 10).options(with_expression(User.computed, User.id + 1))).all()
        assert (users[-1].computed, len(sent)) == (60, 2)
        assert users[-1].extra is extra


@pytest.mark.parametrize("query", QUERIES.values(), ids=QUERIES)
def test_E5_a_query_under_the_lock_returns_fresh_columns(engine, lock, query):
    with Session(engine) as session:
        logged_in = session.get(User, 1)
        another_request_pays(engine)
        with lock:
            query(session).credits += 1
        session.commit()
        assert logged_in.credits == 2


@pytest.mark.parametrize("options", [{"mode": "read"}, {"until": "block"}])
def test_E5_so_does_one_of_a_reader_or_of_a_short_lock_and_one_of_a_relationship(engine, memory, options):
    with Session(engine) as session:
        reseller, order = session.get(Reseller, 2), session.get(Order, 1)
        another_request_pays(engine)
        session.execute(text("UPDATE corpus_order SET user_id = 2"))
        with memory.connect().lock("a", **options):
            assert session.scalar(select(Reseller).options(selectinload(Reseller.orders))) is reseller
            assert (reseller.credits, reseller.quota, order.user_id) == (1, 1, 2)
        assert not memory.is_held("a")


@each_database
@pytest.mark.parametrize("commits_inside", [True, False])
@pytest.mark.parametrize(("key", "column"), [(1, "credits"), (2, "quota")])
def test_E5_a_write_over_an_unseen_commit_is_refused_before_it_is_sent(engine, memory, lock, commits_inside, key, column):
    with Session(engine) as session:
        user, sent = session.get(User, key), []
        another_request_pays(engine)
        event.listen(session.connection(), "before_cursor_execute", lambda *arguments: sent.append(arguments[2].split()[0]))
        with pytest.raises(claviger.RejectedError, match=rf"'{column}' has changed .* session\.refresh\("):
            with lock:
                setattr(user, column, getattr(user, column) + 1)  # The session sends no event for that.
                if commits_inside:
                    session.commit()
            assert memory.is_held("a")
            session.commit()
        assert "UPDATE" not in sent
    assert not memory.is_held("a")


def set_json(engine, column, value):
    with Session(engine) as session, session.begin():
        setattr(session.get(User, 1), column, value)


def json_of(engine, column):
    with Session(engine) as session:
        return getattr(session.get(User, 1), column)


def test_E5_a_query_keeps_a_change_in_place_that_is_flagged_later(engine, lock):
    set_json(engine, "extra", {"a": 1})
    with Session(engine) as session:
        user = session.get(User, 1)
        with lock:
            user.extra["b"] = 2
            session.scalars(select(User)).all()
            flag_modified(user, "extra")
        session.commit()
    assert json_of(engine, "extra") == {"a": 1, "b": 2}


@each_database
@pytest.mark.parametrize("column", ["extra", "tracked"])
def test_E5_a_change_in_place_is_refused_only_over_an_unseen_commit(engine, lock, column):
    def count(user):
        getattr(user, column)["n"] += 1
        flag_modified(user, column)

    set_json(engine, column, {"n": 0})
    with Session(engine, expire_on_commit=False) as session:
        user = session.get(User, 1)
        for _ in range(2):
            with lock:
                count(user)
            session.commit()
        set_json(engine, column, {"n": 10})
        with lock:
            count(session.scalar(select(User).filter_by(id=1)))
        session.commit()
        assert json_of(engine, column) == {"n": 11}

        set_json(engine, column, {"n": 20})
        with lock:
            count(user)
        with pytest.raises(claviger.RejectedError, match="would be lost"):
            session.commit()
    assert json_of(engine, column) == {"n": 20}


def test_E5_a_copy_of_a_changed_value_and_a_write_after_an_expiry_are_not_refused(engine, lock):
    set_json(engine, "extra", {"a": [1]})
    with Session(engine) as session:
        user = session.get(User, 1)
        with lock:
            user.extra["a"].append(2)
            user.extra = {**user.extra, "b": 1}
        session.commit()
        assert json_of(engine, "extra") == {"a": [1, 2], "b": 1}
        set_json(engine, "extra", {})
        with lock:
            user.extra = {"c": 1}
        session.commit()
    assert json_of(engine, "extra") == {"c": 1}


def test_E5_a_function_that_has_only_received_its_object_is_checked_too(engine, lock, threads):
    @lock
    def endpoint(user):
        user.credits += 1

    with Session(engine) as session:
        user = session.get(User, 1)
        another_request_pays(engine)
        threads.submit(contextvars.Context().run, endpoint, user).result(LIMIT)
        with pytest.raises(claviger.RejectedError, match="would be lost"):
            session.commit()


def test_E5_a_query_neither_drops_nor_excuses_an_unflushed_change(engine, lock):
    with Session(engine, autoflush=False) as session:
        user = session.get(User, 1)
        another_request_pays(engine)
        with lock:
            user.credits += 5
            assert [query(session).credits for name, query in QUERIES.items() if name != "refresh"] == 6 * [5]
            assert (session.query(User.id, User.credits).filter_by(id=2).one().credits, session.query(User).count()) == (1, 2)
            with pytest.raises(claviger.RejectedError, match="would be lost"):
                session.commit()


def test_a_query_that_streams_its_rows_still_does(engine, lock):
    with Session(engine) as session, lock:
        _ = session.get(User, 1)
        for rows in session.query(Order).yield_per(1), session.scalars(select(Order).execution_options(yield_per=1)):
            rows = iter(rows)
            first = next(rows)
            assert [each for each in session if isinstance(each, Order)] == [first] and len(list(rows)) == 1


@each_database
def test_E5_a_write_that_loses_nothing_is_not_refused(engine, memory, lock):
    with Session(engine, expire_on_commit=False) as session:
        user = session.get(User, 1)
        for number in 1, 2:  # The database rounds or converts each of these values, and the object keeps its own.
            with lock:
                user.price, user.extra = decimal.Decimal("1.005") * number, {"sizes": (number,)}
                user.seen = datetime.datetime.now(datetime.UTC)
            session.commit()
        another_request_pays(engine)
        with lock:
            user.price, user.credits = 3, User.credits + 1
        session.commit()
        assert user.credits == 2
        session.commit()
        another_request_pays(engine)
        with memory.connect().lock("a", until="block"):
            user.credits = 7
            session.commit()
    assert credits(engine) == 7


@pytest.mark.parametrize("engine", ["mariadb", "postgresql"], indirect=True)
def test_E5_a_write_after_a_read_from_an_older_snapshot_is_refused(engine, lock):
    def pay(session, **options):
        with lock:
            session.get(User, 1, **options).credits += 1
        session.commit()

    is_default = engine.name == "mysql"
    with Session(engine if is_default else engine.execution_options(isolation_level="REPEATABLE READ")) as session:
        session.get(Order, 1)
        with pytest.raises(claviger.RejectedError, match=r"commit\(\) before .*READ COMMITTED"):
            pay(session)
        session.rollback()
        pay(session)
        session.get(Order, 1)
        pay(session, with_for_update={"of": User.__table__})
    relaxed = create_engine(engine.url, isolation_level="READ COMMITTED")
    with Session(relaxed) as session:
        session.get(Order, 1)
        pay(session)
    relaxed.dispose()
    assert credits(engine) == 3


def test_E2_a_function_in_a_select_keeps_the_lock_if_it_writes(engine, memory, lock):
    with Session(engine) as session:
        session.execute(text("CREATE OR REPLACE FUNCTION pay() RETURNS int AS 'UPDATE corpus_user SET credits = 1 RETURNING id' LANGUAGE sql"))
        session.commit()
        for query, writes in (text("SELECT 1"), False), (select(func.pay()), True), (text("SELECT pay()"), True):
            with lock:
                assert session.scalar(query)
            assert memory.is_held("a") == writes
            session.rollback()


def test_E2_a_lock_is_kept_only_for_changes_that_its_block_has_used(engine, memory, lock):
    with Session(engine) as session:
        session.get(User, 1).credits = 5
        with lock:
            pass
        assert not memory.is_held("a")
        with memory.connect().lock("a", until="block"):
            session.scalar(select(User))
        assert not memory.is_held("a")
        session.commit()
        with lock:
            session.get(User, 1)  # A read after the commit begins a transaction that may never end.
        assert not memory.is_held("a")
        with memory.connect().lock("a", until="commit", limit=2):
            pass
        assert memory.is_held("a")
    assert not memory.is_held("a")


def test_E2_a_helper_with_a_session_of_its_own_can_be_called_twice(engine, lock):
    def add_order(callers):
        with lock:
            with Session(engine) as own, own.begin():
                user = own.get(User, 1)
                number = user.credits = user.credits + 1
            callers.add(Order(id=100 + number))

    with Session(engine) as session, session.begin():
        add_order(session), add_order(session)
    assert credits(engine) == 2


@each_database
def test_E2_the_order_of_imports_does_not_matter(engine, start):
    code = """
        from claviger.testing import MemoryServer
        memory = MemoryServer()
        lock = memory.connect().lock("a", timeout=0)
        from sqlalchemy import create_engine, orm, text

        engine, write = create_engine(sys.argv[1]), text("UPDATE corpus_user SET credits = credits + 1")
        with orm.Session(engine) as session:
            session.execute(write)
            for _ in range(2):
                with lock:
                    session.execute(text("SELECT credits FROM corpus_user"))
                print(memory.is_held("a"))
            try:
                with lock:
                    session.execute(write)
            except claviger.RejectedError as refusal:
                print("REPEATABLE READ" in str(refusal))
        print(memory.is_held("a"))
        """
    output, errors = start(code, engine.url.render_as_string(hide_password=False)).communicate(timeout=LIMIT)
    assert (output.split(), errors) == (["True", "True", *(["True"] if engine.name == "mysql" else []), "False"], "")


def test_a_fixture_that_rolls_back_to_a_savepoint_keeps_no_lock(engine, memory, lock):
    with engine.connect() as connection, connection.begin(), Session(connection, join_transaction_mode="create_savepoint") as session:
        for _ in range(2):
            with lock:
                session.get(User, 1).credits += 1
                session.commit()
        assert memory.connect().once("job", "v1").run(lambda _: session.add(Order(id=9)) or session.commit()).ran
        assert not memory.is_held("a")


@pytest.mark.parametrize("driver", ["asyncpg", *(["psycopg"] if os.environ["TEST_DRIVER"] != "psycopg2" else [])])
def test_S1_concurrent_requests_of_fastapi_lose_no_update_after_their_login(engine, lock, driver):
    app, logged_in = FastAPI(), asyncio.Barrier(4)
    asynchronous = create_async_engine(engine.url.set(drivername=f"postgresql+{driver}"))

    async def database():
        async with AsyncSession(asynchronous, expire_on_commit=False) as session:
            yield session
            await session.commit()

    async def login(session=Depends(database, scope="function")):  # noqa: B008
        user = await session.get(User, 1, options=[selectinload(User.orders)])
        await logged_in.wait()
        return user

    async def later():
        async with lock, AsyncSession(asynchronous) as session, session.begin():
            (await session.get(User, 1)).credits += 1

    @app.post("/")
    async def pay(tasks: BackgroundTasks, user=Depends(login), session=Depends(database, scope="function")):  # noqa: B008
        tasks.add_task(later)
        async with lock:
            await session.scalar(text("SELECT 1"))
            (await session.scalar(select(User).filter_by(id=user.id))).credits += 1
            return len(user.orders)  # An expired relationship would fail here.

    async def main():
        async with httpx.AsyncClient(transport=httpx.ASGITransport(app), base_url="http://shop") as http:
            responses = await asyncio.gather(*(http.post("/") for _ in range(4)))
        await asynchronous.dispose()
        return [each.json() for each in responses]

    assert asyncio.run(main()) == 4 * [2] and credits(engine) == 8
