"""The tests in this folder need the drivers and frameworks that `run-tests --postgresql` installs."""

import textwrap

import pytest
from databases import Database
from django_programs import SETUP


@pytest.fixture(scope="module")
def own_database():
    """A database without PgBouncer that a test may disturb."""
    with Database() as started:
        yield started


@pytest.fixture
def django(server, start, name):
    server.sql("CREATE TABLE IF NOT EXISTS entry (name text)")

    def started(code, settings="", port=server.port, **variables):
        return start(textwrap.dedent(code), str(port), name, first=SETUP % settings, **variables)

    return started
