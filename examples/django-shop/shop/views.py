import claviger
from claviger.django import client, locked_transaction
from django.db.models import F
from django.http import HttpRequest, JsonResponse
from django.utils.timezone import localdate
from django.views.decorators.http import require_POST

from .models import Account, Deposit


@require_POST
def deposit(request: HttpRequest, number: int) -> JsonResponse:
    try:
        with locked_transaction(client.lock(f"account/{number}", timeout=10)):
            account, _ = Account.objects.get_or_create(id=number)
            if Deposit.objects.filter(account=account, day=localdate()).count() >= 10:
                return JsonResponse({"error": "at most ten deposits a day"}, status=429)
            Deposit.objects.create(account=account, day=localdate())
            Account.objects.filter(id=number).update(balance=F("balance") + 100)
    except claviger.LockBusyError:
        return JsonResponse({"error": "try again later"}, status=409)
    return JsonResponse({"deposited": 100})


def health(request: HttpRequest) -> JsonResponse:
    jobs = client.check_jobs() + client.check_jobs("interest")
    troubled = sorted({job.name for job in jobs if job.needs_attention})
    return JsonResponse({"jobs": troubled}, status=503 if troubled else 200)
