"""Shows that the check notices each way in which a program can fail, and each edit of it."""
import os
import tempfile
import threading
import unittest
from pathlib import Path
from unittest import mock

import kept_programs as programs
from releases import Release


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

    def test_each_edit_since_the_release_is_a_difference(self):
        def write(checkout, source, expected):
            (folder := checkout / "lab/compatibility/programs/cli-save").mkdir(parents=True, exist_ok=True)
            (folder / "save.sh").write_text(source)
            (folder / programs.EXPECTED).write_text(expected)
            return programs.Program(folder / "save.sh")

        with tempfile.TemporaryDirectory() as temporary:
            release = Release("", Path(temporary, "release"))

            def changes(source, expected):
                return list(programs.changes_of(write(Path(temporary), source, expected), release))

            self.assertEqual([], changes("a new program", "saved\n"))
            write(release.checkout, "save", "saved\nclosed\n")
            self.assertEqual([], changes("save", "saved\nclosed\n"))
            self.assertEqual(["cli-save no longer prints: saved", "cli-save now prints: lost"], changes("save", "lost\nclosed\n"))
            self.assertEqual(["cli-save has another source"], changes("save --now", "saved\nclosed\n"))
