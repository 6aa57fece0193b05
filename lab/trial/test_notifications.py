"""Shows that the rules for notifications can fail, and what excuses it."""

import unittest

from facts import Facts
from host import Host
from judge import RULES
from record import Check, Life, Line, Record, Span

HOST = Host.load("cron")


class NotificationsTest(unittest.TestCase):
    def setUp(self):
        """The run at 120 fails, and those at 60, 180 and 240 succeed."""
        self.record = Record("cron", begin=1, end=301, lives=[Life(name, 0, ready=1) for name in "ab"])
        for scheduled in range(60, 300, 60):
            self.record.note(f"{scheduled + 2} a begin nightly {scheduled}")
            self.record.note(f"{scheduled + 12} a {'failed' if scheduled == 120 else 'succeeded'} nightly {scheduled}")
            self.record.checks.append(Check(scheduled + 36, scheduled + 37, *((1, "failed") if scheduled == 120 else (0, "ok"))))
        self.record.checks.append(Check(174, 175, 1, "failed"))
        self.notify(162, "a", "nightly failed")
        self.notify(222, "b", "nightly ok")

    def notify(self, time, instance, line):
        self.record.note(f"{time} {instance} notified {line}")

    def assert_broken(self, *numbers, saying=""):
        found = {int(title[0]): list(rule(Facts(HOST, self.record))) for title, rule in RULES.items()}
        self.assertEqual(list(numbers), [number for number, violations in found.items() if violations], found)
        self.assertIn(saying, str(found))

    def assert_kept(self):
        self.assert_broken()

    def test_8_a_failure_and_its_recovery_are_reported(self):
        self.assert_kept()
        del self.record.notifications[1]
        self.assert_broken(8, saying="no instance had reported that nightly has recovered")
        del self.record.notifications[0]
        self.assert_broken(8, saying="no instance had reported that nightly has gone wrong")

    def test_8_a_run_that_no_check_has_seen_fail_is_reported_once(self):
        self.record.spans.append(Span("outage", "", 150, 170))
        del self.record.notifications[0]
        self.assert_kept()
        self.notify(282, "a", "nightly ok")
        self.assert_broken(8, saying="a reported nightly as ok, which is no change")

    def test_8_a_message_is_repeated_only_after_a_fault_before_its_record(self):
        self.notify(164, "b", "nightly failed")
        self.assert_broken(8, saying="b reported nightly as failed, which is no change")
        self.record.spans.append(Span("outage", "", 162.5, 163))
        self.assert_kept()

    def test_8_a_healthy_job_is_not_reported(self):
        self.notify(282, "a", "nightly overdue")
        self.assert_broken(8, saying="although its runs have succeeded")

    def test_8_each_instance_reports_an_outage_and_its_end(self):
        self.notify(107, "a", "(store) unreachable")
        self.notify(162, "a", "(store) ok")
        self.assert_broken(8, saying="a reported (store) as unreachable, without a fault")
        self.record.spans.append(Span("outage", "", 80, 119))
        self.record.checks[:1] = [Check(96, 101, 125, "no server"), Check(114, 119, 125, "no server")]
        self.assert_broken(8, saying="b had not reported that (store) has gone wrong")
        self.notify(107, "b", "(store) unreachable")
        self.assert_broken(8, saying="b had not reported that (store) has recovered")
        self.notify(162, "b", "(store) ok")
        self.assert_kept()

    def test_7_a_quiet_period_has_no_mail_and_no_notification(self):
        self.record.spans.append(Span("quiet", "", 239, 299))
        self.assert_kept()
        self.record.lines.append(Line("b", 255, "claviger run: not started"))
        self.assert_broken(7, saying="b logged: claviger run: not started")
        self.record.lines.clear()
        self.record.spans[0].begin = 200
        self.assert_broken(7, saying="b reported nightly as ok")

    def test_6_no_log_can_name_a_start_for_which_no_instance_ran(self):
        del self.record.works[1]
        self.assert_broken(6, saying="did not start")
        self.record.lives += [Life(name, 120.1, ready=120.1) for name in "cd"]
        for life in self.record.lives[:2]:
            life.terminated = life.ended = 120.1
        self.record.notifications[1].instance = self.record.notifications[0].instance = "c"
        for work in self.record.works[1:]:
            work.instance = "c"
        self.assert_kept()
