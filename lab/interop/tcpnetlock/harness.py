"""What all cases need: servers on free ports, and plain connections to them."""

import os
import socket

from cases import TIMEOUT, equal, wait_until
from programs import Programs
from support import free_port


class Line:
    """A plain connection, for what the clients cannot send or do not show."""

    def __init__(self, port):
        self.socket = socket.create_connection(('127.0.0.1', port), TIMEOUT)
        self.buffer = b''

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def send(self, data):
        self.socket.sendall(data.encode() if isinstance(data, str) else data)

    def answer(self):
        """The next line without its end; '' if the server has closed."""
        while b'\n' not in self.buffer:
            data = self.socket.recv(4096)
            if not data:
                equal(self.buffer, b'')
                return ''
            self.buffer += data
        line, self.buffer = self.buffer.split(b'\n', 1)
        return line.decode()

    def ask(self, request):
        self.send(request + '\n')
        return self.answer()


def ask(port, request):
    """One request on a connection of its own; a granted lock is given back at once."""
    with Line(port) as line:
        return line.ask(request)


def is_held(port, name):
    return ask(port, 'lock,name:' + name) == 'not-granted'


def wait_free(port, name, timeout=TIMEOUT):
    wait_until(lambda: not is_held(port, name), name + ' to be free', timeout)


def holding(port, name, start):
    """Starts a program that takes a lock, and returns it once it holds it.

    To look whether the lock is held is to try it, and so may be in the program's way: refused, it is started again.
    """
    for _ in range(20):
        program = start()
        wait_until(lambda: program.process.poll() is not None or is_held(port, name), name + ' to be held')
        if program.process.poll() != 123:
            return program
    raise AssertionError(name + ' was refused 20 times')


class Place(Programs):
    """Where the cases run: our distribution, the original's programs, our running server, and what has to be ended."""

    def __init__(self, distribution, venv):
        super().__init__(distribution)
        self.original = os.path.join(venv, 'bin')
        self.port = 0

    def our_server(self):
        """Starts our `claviger serve`; returns the program and the port."""
        server = self.serve()
        return server, server.ports['text']

    def original_server(self):
        return self._named_server(self.original)

    def our_named_server(self):
        return self._named_server(self.ours)

    def _named_server(self, folder):
        # Both log the port that was asked for, so 0 would not tell which it is.
        port = free_port()
        server = self.start([folder + '/tcpnetlock_server', '--port', str(port)])
        server.await_ports(port)
        equal(ask(port, '.ping'), 'pong')
        return server, port
