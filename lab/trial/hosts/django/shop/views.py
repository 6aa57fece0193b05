"""Answers the requests of host.json."""

# The linters run without the frameworks.
# mypy: disable-error-code="import-not-found, untyped-decorator"

from __future__ import annotations

import os
import time
from collections.abc import Callable

import claviger
from django.db import transaction
from django.http import HttpRequest, HttpResponse
from django.urls import path

from .work import client, count_pages, recorded

WORK_SECONDS = 0.05


class BusyMiddleware:
    def __init__(self, get_response: Callable[[HttpRequest], HttpResponse]) -> None:
        self._get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponse:
        return self._get_response(request)

    def process_exception(self, request: HttpRequest, error: Exception) -> HttpResponse | None:
        return HttpResponse(status=409) if isinstance(error, claviger.LockBusyError) else None


@transaction.non_atomic_requests
@client.lock("order/{number}", template=True, timeout=2)
@transaction.atomic
def order(request: HttpRequest, number: int) -> HttpResponse:
    return HttpResponse(count_pages())


@transaction.non_atomic_requests
def stock(request: HttpRequest) -> HttpResponse:
    with client.lock("stock", timeout=2) as lease, recorded(lease) as write, transaction.atomic():
        time.sleep(WORK_SECONDS)
        write()
    return HttpResponse()


@transaction.non_atomic_requests
def refund(request: HttpRequest, number: int) -> HttpResponse:
    def pay(attempt: claviger.Attempt) -> str:
        with recorded(attempt.lease, attempt.key) as write, transaction.atomic():
            write()
        return f"{request.GET['cents']} cents"

    if not request.GET.get("cents", "").isdigit():
        return HttpResponse(status=400)
    return HttpResponse(client.once(f"refund/{number}", "paid", timeout=5).run(pay).text)


def catalogue(request: HttpRequest) -> HttpResponse:
    """Uses the transaction of the request, but no lock."""
    return HttpResponse(count_pages())


@transaction.non_atomic_requests
def ready(request: HttpRequest) -> HttpResponse:
    """The instance is ready when its beat has sent a task, and its worker has run it."""
    return HttpResponse(status=200 if os.path.exists("ready") else 503)


urlpatterns = [
    path("orders/<int:number>", order),
    path("stock", stock),
    path("refunds/<int:number>", refund),
    path("catalogue", catalogue),
    path("ready", ready),
]
