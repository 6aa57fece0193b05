"""URLs, and the errors of a wrong set-up."""

import os
import pickle
import shutil
import subprocess

import claviger
import pytest
from claviger._postgresql import settings
from servers import LIMIT, until
from sqlalchemy import URL, make_url, text


def parameters(url):
    return claviger.connect(url)._contexts.settings.database.parameters()


def test_the_sql_has_no_parameters(server):
    assert not text(claviger.schema_sql(grant=["app"])).compile().params, "Alembic would take them for parameters"


@pytest.mark.parametrize(
    "url, expected",
    [
        (' "postgres://app:p%40ss+?@db:5433/shop"\n', {"user": "app", "password": "p@ss+?", "host": "db", "port": "5433"}),
        ("postgresql://db1,db2:5433/shop?listen=false&label=a", {"host": "db1,db2", "port": ",5433"}),
        ("postgresql+asyncpg://db/shop?ssl=verify-full&prepared_statement_cache_size=0", {"host": "db", "sslmode": "verify-full"}),
        ("postgresql://db/shop?ssl=true&sslrootcert=/a+b", {"host": "db", "sslmode": "require", "sslrootcert": "/a+b"}),
        ("postgresql:///shop?host=/run/postgresql", {"host": "/run/postgresql"}),
        (make_url("postgresql+psycopg2:///shop?host=db1:5432&host=db2:5433&sslmode=require"), {"host": "db1,db2", "port": "5432,5433", "sslmode": "require"}),
        (
            URL.create("postgresql+psycopg", "app", "a b/@%+", "db", None, "shop", {"options": "-c timezone=UTC", "sslmode": "prefer"}),
            {"user": "app", "password": "a b/@%+", "host": "db", "options": "-c timezone=UTC", "sslmode": "prefer"},
        ),
    ],
)
def test_P10_a_url_has_the_meaning_that_libpq_or_sqlalchemy_gives_it(url, expected):
    assert parameters(url) == {"dbname": "shop", **expected}


@pytest.mark.parametrize(
    "url, advice",
    [
        (str(make_url("postgresql://app:secret@db/shop")), "Pass the engine itself"),
        (make_url("postgresql://app:secret@db/shop"), "could log in without TLS"),
        ("postgresql://app:secret@db/shop?sslmod=require", "option 'sslmod'"),
        ("postgresql://app:se%cret@db/shop", "%25"),
        ("postgresql://app:pass@secret@db/shop", "%40"),
        ("postgresql://app:secret/x@db/shop", "%2F"),
        ("postgresql://db/shop?session-ttl=1h", "1 s to 10 min"),
        ("postgresql://db/shop?schema=a$b", "invalid schema name"),
        ("jdbc:postgresql://db/shop?password=secret", "postgresql://USER@HOST/DATABASE"),
    ],
)
def test_a_wrong_url_is_refused_without_its_password(url, advice):
    with pytest.raises(ValueError, match=advice) as refused:
        claviger.connect(url)
    assert "cret" not in str(refused.value)


def test_the_settings_of_a_server_do_not_reach_a_database(monkeypatch):
    monkeypatch.setenv("CLAVIGER_PASSWORD", "of the server")
    monkeypatch.setenv("CLAVIGER_TLS", "true")
    client = claviger.connect("postgresql://app:secret@db/shop")
    assert client._contexts.settings.password is None and repr(client) == "<Client of postgresql://db/shop>"
    with pytest.raises(ValueError, match="sslrootcert"):
        claviger.connect("postgresql://db/shop", tls=True)
    assert not settings.is_url("postgres:3145")


def test_a_driver_is_imported_only_for_a_database_and_its_absence_is_explained(start):
    code = """
        claviger.connect("http://127.0.0.1:1")
        print([name for name in ("psycopg", "psycopg2", "django", "sqlalchemy", "cronsim") if name in sys.modules])
        sys.modules.update(psycopg=None, psycopg2=None)
        claviger.connect("postgresql://127.0.0.1/shop")
        """
    output, errors = start(code).communicate(timeout=LIMIT)
    assert output == "[]\n" and "ImportError: locks in PostgreSQL need psycopg 3 or psycopg2" in errors and "pip install" in errors


def test_the_driver_under_test_is_used(client):
    assert client._contexts.current().transport.network._dispatcher._connector._driver.__module__.endswith(os.environ["TEST_DRIVER"])


def test_a_pickle_has_no_password_and_its_reader_uses_that_of_its_own_url(monkeypatch):
    data = pickle.dumps(claviger.connect("postgresql://app:secret@db/shop?sslpassword=secret").lock("a"))
    assert b"secret" not in data
    for url, password in ("postgresql://app:own@db/shop", "own"), ("postgresql://app:own@other/shop", None):
        monkeypatch.setenv("CLAVIGER_URL", url)
        assert pickle.loads(data)._contexts.settings.database.parameters().get("password") == password


def test_a_lock_is_pickled(client, name):
    with pickle.loads(pickle.dumps(client.lock(name))):
        assert client.lock(name).locked()


def test_a_missing_and_a_newer_schema_are_explained(own_database, name):
    url = own_database.url + "&schema=Locks%20%25%7B0%7D"
    with pytest.raises(claviger.RejectedError, match="not installed in this database. Install it with: python -m claviger schema"):
        claviger.connect(url).lock(name).acquire()
    own_database.sql(claviger.schema_sql("Locks %{0}"))
    with claviger.connect(url) as client, client.lock(name):
        assert own_database.is_free(name), "each schema has its own locks"
    own_database.sql('UPDATE "Locks %{0}".setting SET version = 5, oldest_client = 4')
    with pytest.raises(claviger.RejectedError, match="newer than this client.*Upgrade the package"):
        claviger.connect(url).records.get(name)


def test_a_wrong_password_role_or_database_is_explained(own_database, name, tmp_path):
    def refusal(user="app", database="postgres", **options):
        with claviger.connect(own_database.url_at(own_database.port, database, user), **options) as client:
            try:
                client.lock(name).acquire().release()
            except claviger.AccessDeniedError as refused:
                return str(refused)

    own_database.sql("CREATE ROLE app LOGIN PASSWORD 'right'")
    rules = own_database.folder / "data/pg_hba.conf"
    rules.write_text("host all app 127.0.0.1/32 scram-sha-256\n" + rules.read_text())
    own_database.sql("SELECT pg_reload_conf()")
    assert "wrong" not in until(lambda: "Check the user and the password" in (text := refusal("app:wrong")) and text)
    assert "Check the user and the password" in refusal()
    assert "Check the name of the database" in refusal("test", "shop")
    assert "schema --install --grant ROLE" in refusal(password="right")
    own_database.sql(claviger.schema_sql(grant=["app"]))
    (tmp_path / "password").write_text("right\n")
    assert refusal(password_file=tmp_path / "password") is None


def test_P10_tls_checks_the_certificate_and_the_name(own_database, name, tmp_path):
    def certificate(folder):
        request = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=127.0.0.1"]
        subprocess.run([*request, "-keyout", "server.key", "-out", "server.crt"], cwd=folder, check=True, capture_output=True)
        return folder / "server.crt"

    def read(host, trusted):
        url = f"postgresql+asyncpg://test@{host}:{own_database.port}/postgres?ssl=verify-full&sslrootcert={trusted}"
        with claviger.connect(url + "&hostaddr=127.0.0.1") as client:
            return client.records.get(name)

    if not shutil.which("openssl"):
        pytest.skip("there is no openssl")
    data = own_database.folder / "data"
    trusted = certificate(data)
    os.chown(data / "server.key", data.stat().st_uid, -1)
    own_database.sql("ALTER SYSTEM SET ssl = on")
    own_database.start()
    assert read("127.0.0.1", trusted) is None
    for host, file in ("localhost", trusted), ("127.0.0.1", certificate(tmp_path)):
        with pytest.raises(claviger.AccessDeniedError, match="sslrootcert"):
            read(host, file)


def test_a_ttl_that_the_session_would_cut_is_refused_but_the_default_follows_the_session(server, client, name):
    for use in client.lock(name, ttl=120).acquire, client.pool(name, ["a"], ttl=120).acquire, lambda: client.once(name, "v1", ttl=120).run(print):
        with pytest.raises(ValueError, match="raise the URL's option session-ttl"):
            use()
    with claviger.connect(server.url + "&session-ttl=3s") as short, short.lock(name) as lease:
        assert lease.remaining <= 3 and not lease.lost.wait(3.5)


def test_a_key_beyond_the_limit_of_the_index_is_refused(client):
    with pytest.raises(claviger.RejectedError, match="2,048 bytes"):
        client.records.put("发" * 1000, "a")
