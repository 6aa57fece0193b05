"""Shows that the rules notice each kind of damage."""
import unittest

from rules import broken
from traces import parse

PLAIN = """== postgresql jpa onceNew tx success
main1 borrow
call
enter, holding 1
result paid
main1 return
rows main:after main:before main:work1
"""
RECEIPT = """== postgresql jpa receiptNew tx success
main1 borrow
main1 sql INSERT before
call
main2 borrow
main2 sql SELECT 7000000001
main2 return
enter, holding 1
leave
result paid
main1 commit
main1 return
rows main:after main:before main:receipt main:work1
"""


def rules(before, after):
    return "\n".join(rule for finding in broken(parse(PLAIN + RECEIPT.replace(before, after))) for rule in finding.statements)


class RulesTest(unittest.TestCase):
    def test_a_correct_trace_keeps_them(self):
        self.assertEqual("", rules("", ""))

    def test_the_callers_connection_is_left_alone(self):
        for action in "commit", "rollback", "return", "setSchema main", "setAutoCommit true", "sql COMMIT":
            self.assertIn("of its caller's transaction", rules("main2 return", f"main2 return\nmain1 {action}"))

    def test_work_is_where_it_would_be_without_a_receipt(self):
        self.assertIn("not together", rules("main:receipt", "north:receipt"))
        self.assertIn("another schema", rules("main:receipt main:work1", "north:receipt north:work1"))
        self.assertIn("as a whole", rules("main:before ", ""))
        self.assertIn("occupies a connection", rules("holding 1", "holding 2"))
