"""For pytest: puts our server program in the place of the original's server class, before the tests import it."""

import os
import socket
import types

from support import Program, free_port
from tcpnetlock.server import server as original


class HeldNames:
    """Stands in for the original's table of names, which one test looks into: a name is known while it is held."""

    def __init__(self, host, port):
        self.address = (host, port)

    def __contains__(self, name):
        with socket.create_connection(self.address, 10) as connection:
            connection.sendall(('lock,name:%s\n' % name).encode())
            return connection.recv(100) == b'not-granted\n'


class OurServer:
    """As much of the original TCPServer as its tests use."""

    DEFAULT_PORT = original.TCPServer.DEFAULT_PORT

    def __init__(self, host, port):
        if port == 0:
            port = free_port()
        self.port = port
        self._context = types.SimpleNamespace(_locks=HeldNames(host, port))
        self.program = Program(os.environ['CLAVIGER_BIN'] + '/tcpnetlock_server', '--listen', host, '--port', port)
        self.program.await_ports(port)

    def serve_forever(self):
        assert self.program.process.wait() == 0


def pytest_configure():
    if os.environ['CLAVIGER_SERVER'] == 'ours':
        original.TCPServer = OurServer
