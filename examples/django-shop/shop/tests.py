"""These tests need no set-up. Each one has its own locks and jobs, in memory."""

import io
import threading
import time

from claviger.django import memory_server
from django.core.management import call_command
from django.db.models.signals import post_save
from django.test import TestCase

from .models import Account, Deposit


class ShopTest(TestCase):
    def test_a_deposit_adds_to_the_balance(self) -> None:
        self.client.post("/accounts/7/deposit")
        self.assertEqual(Account.objects.get().balance, 100)

    def test_a_busy_account_gets_409(self) -> None:
        def let_the_wait_pass() -> None:
            while not memory_server().waiters("account/7"):
                time.sleep(0.01)
            memory_server().advance(10)

        with memory_server().connect().lock("account/7"):
            threading.Thread(target=let_the_wait_pass, daemon=True).start()
            self.assertEqual(self.client.post("/accounts/7/deposit").status_code, 409)

    def test_a_deposit_keeps_the_interest_that_is_paid_meanwhile(self) -> None:
        def pay_interest(**_: object) -> None:
            Account.objects.update(balance=1010)

        Account.objects.create(id=7, balance=1000)
        post_save.connect(pay_interest, sender=Deposit)
        self.addCleanup(post_save.disconnect, pay_interest, sender=Deposit)
        self.client.post("/accounts/7/deposit")
        self.assertEqual(Account.objects.get().balance, 1110)

    def test_interest_is_paid_once_a_night(self) -> None:
        Account.objects.create(balance=1000)
        for _ in range(2):
            call_command("pay_interest", stdout=io.StringIO())
        self.assertEqual(Account.objects.get().balance, 1010)

    def test_a_missed_night_is_reported(self) -> None:
        call_command("pay_interest", stdout=io.StringIO())
        self.assertEqual(self.client.get("/health").status_code, 200)
        memory_server().advance(25 * 3600)
        self.assertEqual(self.client.get("/health").json(), {"jobs": ["interest"]})
