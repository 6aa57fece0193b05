"""Tests Program.says with a program that ends while its output is being searched."""

import subprocess
import unittest

from programs import Program


class EndsDuringTheFirstLook(Program):
    """Prints "ok" and ends just after its output has been read for the first time."""

    def __init__(self):
        super().__init__(["sh", "-c", "read -r line; echo ok"], stdin=subprocess.PIPE)

    @property
    def stdout(self):
        so_far = super().stdout
        self.process.stdin.close()
        self.status()
        return so_far


class SaysTest(unittest.TestCase):
    def setUp(self):
        self.program = EndsDuringTheFirstLook()
        self.addCleanup(self.program.process.stdout.close)
        self.addCleanup(self.program.process.stderr.close)
        self.addCleanup(self.program.close)

    def test_finds_the_last_words_of_a_program(self):
        self.assertEqual(self.program.says("ok").group(), "ok")

    def test_fails_if_the_program_has_ended_without_the_text(self):
        with self.assertRaisesRegex(AssertionError, "ended with 0: 'ok"):
            self.program.says("not-granted")
