"""Each test in this folder runs with a real server and with claviger.testing, unless it has the mark `real`."""

import pytest
from claviger.testing import MemoryServer


class InMemory(MemoryServer):
    revoke = MemoryServer.lose

    def is_free(self, name):
        return not self.is_held(name)


def pytest_generate_tests(metafunc):
    if "server_kind" in metafunc.fixturenames:
        kinds = ["real"] if metafunc.definition.get_closest_marker("real") else ["real", "memory"]
        metafunc.parametrize("server_kind", kinds)


@pytest.fixture
def server(request, server_kind):
    if server_kind == "real":
        yield request.getfixturevalue("server")
    else:
        with InMemory() as started:
            yield started
