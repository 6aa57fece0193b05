"""The programs of a case."""

import contextlib
import os
import subprocess

from cases import TIMEOUT
from support import Program, Server, temporary_folder


def launch(kind, *command, env=None, **streams):
    """Starts a program in a session of its own, since a tool's command may outlive the tool. It has the variables of the suite."""
    return kind(*command, env=dict(os.environ, **(env or {})), timeout=TIMEOUT, start_new_session=True, **streams)


class Programs:
    """What each suite gives to a case. Its `stack` ends all that was started through it."""

    def __init__(self, distribution):
        self.distribution = distribution
        self.ours = os.path.join(distribution, 'bin')
        self.stack = contextlib.ExitStack()

    def ended_with_the_case(self, started):
        self.stack.callback(started.close)
        return started

    def start(self, command, env=None, stdin=subprocess.DEVNULL):
        return self.ended_with_the_case(launch(Program, *command, env=env, stdin=stdin))

    def run(self, command, env=None):
        program = self.start(command, env)
        program.status()
        return program

    def serve(self, *options):
        """Starts our `claviger serve`, and waits until it is ready."""
        server = self.ended_with_the_case(launch(Server, self.ours + '/claviger', *options))
        server.await_ready()
        return server

    def folder(self):
        return str(self.stack.enter_context(temporary_folder('interop-')))
