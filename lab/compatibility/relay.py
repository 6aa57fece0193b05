"""Gives one program its own outages of a shared server."""
import time
from pathlib import Path
from typing import Any

from support.relay import POLL_SECONDS, Link, Relay


class OutageRelay(Relay):
    """While the folder has a file `outage`, no byte passes, and all connections end. A new connection then creates the file
    `refused`, which shows that the client has met the outage. It is closed after `refusal_seconds`, or at the end of the outage."""

    def __init__(self, port: int, folder: Path, refusal_seconds: float) -> None:
        super().__init__(port)
        self.outage, self.refusal_seconds = folder / "outage", refusal_seconds

    def passes(self, link: Link, data: bytes, is_request: bool) -> bool:
        return not self.outage.exists()

    def service_actions(self) -> None:
        if self.outage.exists():
            self.cut_all()

    def finish_request(self, request: Any, client_address: object) -> None:
        if not self.outage.exists():
            return super().finish_request(request, client_address)
        self.outage.with_name("refused").touch()
        end = time.monotonic() + self.refusal_seconds
        while self.outage.exists() and time.monotonic() < end:
            time.sleep(POLL_SECONDS)
