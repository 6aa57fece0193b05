from django.db import models


class Account(models.Model):
    balance = models.IntegerField(default=0)


class Deposit(models.Model):
    account = models.ForeignKey(Account, models.CASCADE)
    day = models.DateField()
