"""Tests that the toolkit notices what goes wrong, and leaves nothing behind. The suites test it with real servers."""

import os
import socket
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

sys.path.append(str(Path(__file__).resolve().parents[1]))
from support import Failure, Program, Relay, Server, listens, run, temporary_folder, wait_until


class EndsDuringTheFirstLook(Program):
    """Prints "ok" and ends just after its output has been read for the first time."""

    def __init__(self):
        super().__init__("sh", "-c", "read -r line; echo ok", stdin=subprocess.PIPE)

    @property
    def stdout(self):
        so_far = super().stdout
        self.process.stdin.close()
        self.status()
        return so_far


class ProgramTest(unittest.TestCase):
    def test_finds_the_last_words_of_a_program(self):
        self.assertEqual(self.enterContext(EndsDuringTheFirstLook()).says("ok").group(), "ok")

    def test_fails_if_the_program_has_ended_without_the_text(self):
        with self.assertRaisesRegex(Failure, "(?s)ended with status 0.*ok"):
            self.enterContext(EndsDuringTheFirstLook()).says("not-granted")

    def test_fails_after_its_timeout(self):
        with self.assertRaisesRegex(Failure, "waited 0.01 s"), Program("sleep", 3600, timeout=0.01) as program:
            program.says("ok")
        self.assertEqual(program.status(), -9)

    def test_the_process_group_ends_with_the_program(self):
        with Program("sh", "-c", "sleep 3600 & echo started", stdout=subprocess.PIPE, start_new_session=True) as program:
            self.enterContext(program.process.stdout).readline()
        self.assertEqual(program.process.stdout.read(), b"")

    def test_a_server_is_not_ready_because_its_predecessor_was(self):
        log = self.enterContext(temporary_folder()) / "log"
        log.write_text("ready\n")
        with self.assertRaisesRegex(Failure, "ended with status 1"), Server("false", log=log):
            pass

    def test_the_settings_of_the_user_reach_no_program(self):
        with mock.patch.dict(os.environ, CLAVIGER_URL="theirs", AWS_PROFILE="theirs"):
            self.assertNotIn("theirs", run("env") + self.enterContext(Program("sh", "-c", "env; echo end")).says("(?s).*end\n")[0])


class RelayTest(unittest.TestCase):
    def connect(self, kind):
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        relay = self.enterContext(kind(listener.getsockname()[1]))
        client = self.enterContext(socket.create_connection(("127.0.0.1", relay.port)))
        return relay, client, self.enterContext(listener.accept()[0])

    def test_requests_without_a_response_between_them_are_one_round_trip(self):
        relay, client, server = self.connect(Relay)
        for source, target in (client, server), (client, server), (server, client), (client, server):
            source.sendall(b"x")
            self.assertEqual(target.recv(1), b"x")
        self.assertEqual(relay.round_trips, 2)

    def test_bytes_that_do_not_pass_end_both_connections(self):
        class Refusing(Relay):
            def passes(self, link, data, is_request):
                return False

        _, client, server = self.connect(Refusing)
        client.sendall(b"x")
        self.assertEqual([client.recv(1), server.recv(1)], [b"", b""])

    def test_its_port_and_its_connections_end_with_it(self):
        relay, client, server = self.connect(Relay)
        client.sendall(b"x")
        server.recv(1)
        relay.__exit__()
        self.assertEqual([client.recv(1), server.recv(1)], [b"", b""])
        wait_until(lambda: not listens(relay.port), "the port is closed")
