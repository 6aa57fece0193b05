"""Shows that check-programs notices each way in which a program can fail."""
import os
import tempfile
import threading
import unittest
from pathlib import Path
from unittest import mock

import programs
import releases


def judge(script):
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, programs.EXPECTED).write_text("saved\nclosed\n")
        return programs.execute(["sh", "-c", script], Path(folder), dict(os.environ), threading.Event())


class ProgramsTest(unittest.TestCase):
    def test_the_log_does_not_count(self):
        self.assertEqual([], judge("echo saved; echo warning >&2; echo closed"))

    def test_lines_their_order_and_the_status_count(self):
        self.assertEqual(["- saved"], judge("echo closed"))
        self.assertEqual(["+ lost"], judge("echo saved; echo closed; echo lost"))
        self.assertEqual(["+ closed", "- closed"], judge("echo closed; echo saved"))
        self.assertEqual(["status 3"], judge("echo saved; echo closed; exit 3"))

    def test_a_program_that_hangs_is_ended(self):
        with mock.patch.object(programs, "TIMEOUT_SECONDS", 0):
            self.assertIn("it has not ended within 0 s", judge("sleep 3600"))

    def test_each_release_since_0_2_0_has_programs(self):
        self.assertEqual(set(releases.COMMITS[releases.COMMITS.index("132aed82"):]), {each.commit for each in programs.verified()})

    def test_only_programs_of_0_2_0_get_a_setting(self):
        self.assertLessEqual(set(programs.PAST_EXCEPTIONS), {each.name for each in programs.ALL if each.commit == "132aed82"})
