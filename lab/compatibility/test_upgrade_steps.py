"""Shows that a difference passes only with its upgrade step."""
import unittest

import upgrade_steps
from place import ROOT, Failure, version

CHANGELOG = """# Changelog

## 0.9.0 (unreleased)

### Upgrade steps

* **In Java, call `revoke`**
  instead of `unlock`.

  In Kotlin too.
* In Java, a job now retries.

Stop all nodes first.

### Other fixes

* A watch ends.

## 0.8.0 (2027-02-01)

### Upgrade steps

* Save files as UTF-8.
"""
REMOVED = "java: io.claviger.Admin: unlock(String): method removed"


def problems(found, recorded, parts=("java",)):
    return "\n".join(upgrade_steps.problems(found, parts, upgrade_steps.read(recorded), CHANGELOG, "0.9.0"))


class UpgradeStepsTest(unittest.TestCase):
    def test_a_difference_passes_with_its_step(self):
        for words in "In Java, call `revoke` instead of", "Stop all nodes":
            self.assertEqual("", problems([REMOVED], f"# a comment\n{words}\n  {REMOVED}\n"))

    def test_a_difference_without_an_entry_fails(self):
        self.assertRegex(problems([REMOVED], ""), r"no upgrade step.*\n  java: io.claviger.Admin: unlock")

    def test_an_entry_covers_no_other_difference(self):
        other = REMOVED.replace("String", "int")
        self.assertTrue(problems([REMOVED, other], f"In Java, call\n  {REMOVED}").endswith(f":\n  {other}"))

    def test_the_words_must_begin_an_upgrade_step_of_this_version(self):
        for words in "Rename it", "A watch ends", "Save files as UTF-8", "instead of `unlock`", "In Kotlin too":
            self.assertIn(f"0 upgrade steps of 0.9.0 begin with '{words}'", problems([REMOVED], f"{words}\n  {REMOVED}"))

    def test_the_words_must_tell_the_steps_apart(self):
        self.assertIn("2 upgrade steps", problems([REMOVED], f"In Java\n  {REMOVED}"))

    def test_an_outdated_entry_fails_if_its_part_has_run(self):
        self.assertIn("no longer exist", problems([], f"In Java, call\n  {REMOVED}"))
        self.assertEqual("", problems([], f"In Java, call\n  {REMOVED}", parts=["node"]))

    def test_a_difference_needs_words_above_it(self):
        self.assertRaisesRegex(Failure, "must come before", upgrade_steps.read, f"  {REMOVED}")

    def test_the_changelog_has_each_recorded_step(self):
        recorded = upgrade_steps.read(upgrade_steps.FILE.read_text("utf-8"))
        self.assertEqual([], upgrade_steps.problems([], [], recorded, (ROOT / "CHANGELOG.md").read_text("utf-8"), version(ROOT)))
