"""Shows that each rule can fail, and what excuses it. Each test changes the record of a trial without a fault."""

import contextlib
import io
import tempfile
import unittest
from pathlib import Path

from facts import Facts
from host import Host
from judge import RULES
from main import verdict
from record import NEVER, Answer, Check, Delay, Life, Line, Record, Span, Tick, Write

HOST = Host.load("spring")
END = 150
LOSS = "LeaseLostException: the lease on 'report' is lost: SUSPENDED"


class JudgeTest(unittest.TestCase):
    def setUp(self):
        """Instance a runs the job at 30, 60, 90 and 120, while b stands by."""
        self.record = Record("spring", begin=1, end=END, lives=[Life(name, 0, ready=1) for name in "ab"])
        for scheduled in range(30, END, 30):
            self.work("a", scheduled, scheduled + 10, token=scheduled)
            self.record.checks.append(Check(scheduled + 18, scheduled + 19, 0, "ok"))
        for second in range(1, END):
            for name in "ab":
                self.record.answers += [Answer(name, request, second, second + 0.1, 200) for request in ("order", "catalogue")]
                if name == "b" or second < 30 or second % 30 > 10:
                    self.record.ticks.append(Tick(name, second))

    def work(self, instance, begin, end, token, outcome="succeeded", lock="report", key=""):
        for time, what in ((begin, "begin"), (end, "step"), (end, outcome)):
            self.record.note(f"{time} {instance} {what} {lock} {token} {key}")

    def answers(self, begin, end, request="order", instance="b"):
        return [a for a in self.record.answers if begin <= a.sent < end and (a.request, a.instance) == (request, instance)]

    def fail_requests(self, begin, end, request="order"):
        for answer in self.answers(begin, end, request):
            answer.status = 500

    def drop_ticks(self, begin, end):
        self.record.ticks = [tick for tick in self.record.ticks if tick.instance != "b" or not begin < tick.time < end]

    def stop_b(self, terminated, ended):
        self.record.lives[1].terminated, self.record.lives[1].ended = terminated, ended
        self.record.answers = [answer for answer in self.record.answers if answer.instance != "b" or answer.sent < terminated]

    def slow_down(self, begin, end, share):
        self.record.delays += [Delay(second, second + 1, 1 - share) for second in range(begin, end)]

    def assert_broken(self, *numbers, saying=""):
        found = {int(title[0]): list(rule(Facts(HOST, self.record))) for title, rule in RULES.items()}
        self.assertEqual(list(numbers), [number for number, violations in found.items() if violations], found)
        self.assertIn(saying, str(found))

    def assert_kept(self):
        self.assert_broken()

    def test_a_trial_without_a_fault_keeps_all_rules(self):
        self.assert_kept()

    def test_1_two_holders_need_a_pause_of_the_earlier_one(self):
        self.work("a", 20, 24, token=1, lock="stock")
        self.work("b", 22, 23, token=2, lock="stock")
        self.assert_broken(1, saying="a and b both worked under 'stock'")
        self.record.spans.append(Span("pause", "b", 21, 23))
        self.assert_broken(1)
        self.record.spans.append(Span("pause", "a", 21, 23))
        self.assert_kept()

    def test_1_nothing_excuses_a_write_with_an_old_token(self):
        self.record.spans.append(Span("pause", "a", 21, 23))
        self.record.writes = [Write("report", 5), Write("stock", 1), Write("report", 6), Write("report", 6)]
        self.assert_kept()
        self.record.writes.append(Write("report", 5))
        self.assert_broken(1, saying="let the token 5 write after 6")

    def test_2_the_check_must_name_a_job_without_a_success(self):
        self.record.works[1].outcome = "failed"
        self.assert_broken(2, saying="has no success, and the check said: ok")
        self.record.checks.append(Check(87, 88, 1, "failed"))
        self.assert_kept()

    def test_2_the_check_cannot_foresee_a_fault(self):
        self.record.works[1].outcome = "failed"
        self.record.checks[1].state = "running"
        self.assert_broken(2)
        self.record.spans.append(Span("outage", "", 69, 69.5))
        self.assert_kept()

    def test_2_a_job_is_repeated_only_after_a_fault_before_its_record(self):
        self.work("b", 73, 83, token=61)
        self.assert_broken(2, saying="b repeated 'report'")
        self.record.spans.append(Span("outage", "", 50, 55))
        self.assert_broken(2)
        self.record.lives[0].killed = self.record.lives[0].ended = 70.1
        self.record.lives[0].ready = NEVER
        self.assert_kept()

    def test_2_an_outage_that_the_grant_survives_excuses_no_repetition(self):
        self.work("b", 75, 85, token=61)
        self.record.spans.append(Span("outage", "", 69, 74))
        self.assert_kept()
        self.record.spans[-1].keeps_grants = True
        self.assert_broken(2, saying="b repeated 'report'")
        self.record.works[1].outcome = "failed"
        self.assert_kept()

    def test_2_a_late_attempt_belongs_to_the_time_that_it_names(self):
        self.record.works[0].outcome = "failed"
        self.record.checks[0].status = 1
        self.record.works[1].key = "30"
        self.work("b", 73, 83, token=61, key="60")
        self.assert_kept()
        self.record.works[1].key = "60"
        self.record.spans.append(Span("outage", "database", 69, 72, keeps_grants=True))
        self.assert_broken(2, saying="b repeated 'report'")

    def test_2_a_key_succeeds_once(self):
        self.work("a", 20, 21, token=1, lock="refund", key="7")
        self.work("b", 22, 23, token=2, lock="refund", key="8")
        self.assert_kept()
        self.work("b", 24, 25, token=3, lock="refund", key="7")
        self.assert_broken(2, saying="b repeated 'refund'")

    def test_3_each_instance_recovers_after_an_outage(self):
        self.record.spans.append(Span("outage", "database", 40, 55))
        self.fail_requests(40, 64)
        self.assert_kept()
        self.fail_requests(40, 70)
        self.assert_broken(3, saying="b had not recovered 15 s after the outage")

    def test_3_a_slow_machine_extends_the_limit(self):
        self.record.spans.append(Span("outage", "database", 40, 55))
        self.fail_requests(40, 70)
        self.slow_down(55, 85, share=0.6)
        self.assert_kept()
        self.fail_requests(40, 100)
        self.assert_broken(3, saying="had not recovered")

    def test_3_only_a_starved_machine_excuses_a_failure_without_a_fault(self):
        self.fail_requests(50, 51)
        self.assert_broken(3, saying="b answered 'order' with 500")
        self.slow_down(44, 48, share=0.1)
        self.assert_kept()

    def test_3_a_request_that_hangs_has_failed(self):
        self.record.answers.append(Answer("b", "order", END - 1))
        self.assert_kept()
        self.record.answers.append(Answer("b", "order", 50))
        self.assert_broken(3, saying="with nothing")

    def test_3_nothing_excuses_an_answer_to_a_denied_caller(self):
        self.record.spans.append(Span("outage", "database", 40, 55))
        self.record.answers.append(Answer("b", "denied refund", 50, 51, 200))
        self.assert_broken(3, saying="accepted the request 'denied refund'")

    def test_4_only_its_own_database_may_stop_the_frequent_job(self):
        self.drop_ticks(60, 70)
        self.assert_broken(4, saying="the frequent job of b stopped for 10.0 s")
        self.record.spans.append(Span("outage", "", 60, 65))
        self.assert_broken(4)
        self.record.spans[0].subject = "database"
        self.assert_kept()

    def test_4_only_a_success_may_keep_the_scheduler_in_an_outage(self):
        self.record.spans.append(Span("outage", "", 69, 84))
        self.record.ticks = [tick for tick in self.record.ticks if tick.instance == "b" or not 70 < tick.time < 85]
        self.assert_kept()
        self.record.works[1].outcome = "failed"
        self.record.checks[1] = Check(78, 79, 125, "no server")
        self.assert_broken(4, saying="the frequent job of a stopped")

    def test_4_the_frequent_job_must_not_end(self):
        self.drop_ticks(130, END)
        self.assert_broken(4, saying="stopped for 20.0 s")

    def test_4_requests_without_a_lock_go_on_while_the_locks_are_away(self):
        self.record.spans.append(Span("outage", "", 40, 55))
        self.answers(50, 51, "catalogue")[0].answered = 58
        self.assert_broken(4, saying="takes no lock, but waited 8.0 s")
        self.slow_down(50, 58, share=0.6)
        self.assert_kept()
        self.fail_requests(45, 46, "catalogue")
        self.assert_broken(4, saying="takes no lock, but got 500")

    def test_5_a_stand_by_stops_at_once(self):
        self.stop_b(61, 63.5)
        self.assert_kept()
        self.stop_b(61, 65)
        self.assert_broken(5, saying="b needed 4.0 s to stop")
        self.slow_down(61, 65, share=0.6)
        self.assert_kept()

    def test_5_running_work_has_its_grace_period(self):
        self.stop_b(61, 70)
        self.work("b", 60, 69, token=1, lock="stock")
        self.assert_kept()

    def test_5_no_job_begins_in_a_shutdown(self):
        self.record.works[1].instance = "b"
        self.record.ticks += [Tick("a", second) for second in range(60, 71)]
        self.stop_b(58, 70)
        self.assert_broken(5, saying="b began the job 2.0 s after TERM")

    def test_6_a_lost_lock_has_a_line_with_its_name_and_cause(self):
        self.work("b", 20, 22, token=1, outcome="lost")
        self.record.lines = [Line("a", 22, LOSS), Line("b", 10, LOSS), Line("b", 22, "InterruptedException in 'report'")]
        self.assert_broken(6, saying="b lost 'report'")
        self.record.lines.append(Line("b", 22, LOSS))
        self.assert_kept()

    def test_6_a_lost_lock_may_be_named_in_double_quotes(self):
        self.work("b", 20, 22, token=1, outcome="lost")
        self.record.lines.append(Line("b", 22, LOSS.replace("'report'", '"reports"')))
        self.assert_broken(6, saying="b lost 'report'")
        self.record.lines.append(Line("b", 22, LOSS.replace("'report'", '"report"')))
        self.assert_kept()

    def test_6_the_refusal_of_a_fence_names_the_cause(self):
        self.work("b", 20, 22, token=1, outcome="lost")
        self.record.lines.append(Line("b", 22, "refused: lock 'report', token 1 is outdated, because a later holder has worked"))
        self.assert_kept()

    def test_6_an_instance_with_a_wrong_password_says_so(self):
        self.record.lives.append(Life("c", 20, ended=25, wrong_password=True))
        self.record.lines.append(Line("c", 24, "Application run failed"))
        self.assert_broken(6, saying="c failed to start")
        self.record.lines.append(Line("c", 24, "FATAL: password authentication failed"))
        self.assert_kept()

    def test_6_a_job_that_does_not_start_has_a_line(self):
        del self.record.works[1]
        self.record.ticks += [Tick("a", second) for second in range(60, 71)]
        self.record.checks[1] = Check(78, 79, 1, "overdue")
        self.assert_broken(6, saying="did not start")
        self.record.lines.append(Line("b", 65, "UnavailableException: no server could be reached"))
        self.assert_kept()

    def test_6_a_job_may_be_named_in_double_quotes_as_node_does(self):
        del self.record.works[1]
        self.record.ticks += [Tick("a", second) for second in range(60, 71)]
        self.record.checks[1] = Check(78, 79, 1, "overdue")
        self.record.lines.append(Line("b", 90, 'LockBusyError: the lock "reports" is taken after 29979 ms'))
        self.assert_broken(6, saying="did not start")
        self.record.lines.append(Line("b", 90, 'LockBusyError: the lock "report" is taken after 29979 ms'))
        self.assert_kept()

    def test_7_a_quiet_period_has_no_warning(self):
        self.record.spans.append(Span("quiet", "", 60, 90))
        self.record.lines = [Line("a", 50, "WARN before"), Line("a", 70, "INFO during")]
        self.assert_kept()
        self.record.lines.append(Line("node-a", 70, "WARN during"))
        self.assert_broken(7, saying="node-a logged: WARN during")

    def test_7_a_quiet_period_has_no_alert(self):
        self.record.checks[1] = Check(78, 79, 1, "overdue")
        self.assert_kept()
        self.record.spans.append(Span("quiet", "", 60, 90))
        self.assert_broken(7, saying="the check said: overdue")

    def test_a_saved_record_gets_the_same_verdict(self):
        for kept in (True, False):
            with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(io.StringIO()) as output:
                self.record.save(Path(folder))
                self.assertEqual(self.record, Record.load(Path(folder)))
                self.assertEqual(kept, verdict(Record.load(Path(folder))))
            self.drop_ticks(60, 70)
        self.assertIn("FAIL 4. other work goes on", output.getvalue())

    def test_a_ledger_with_an_end_but_no_beginning_is_refused(self):
        with self.assertRaisesRegex(ValueError, "continues no work"):
            self.record.note("20 b succeeded report 1")
