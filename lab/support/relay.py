"""A relay between clients and a server."""

import socket
import socketserver
import threading
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, Self

POLL_SECONDS = 0.1


@dataclass(eq=False)
class Link:
    """The two connections of one client."""

    client: socket.socket
    server: socket.socket
    is_answered: bool = True

    def cut(self) -> None:
        for side in self.client, self.server:
            with suppress(OSError):
                side.shutdown(socket.SHUT_RDWR)


class Relay(socketserver.ThreadingTCPServer):
    """Passes connections from its `address` on to a loopback port, during its `with` block.

    It counts a round trip whenever a client sends on a connection whose server has sent last. A subclass disturbs the traffic.
    It adds no delay: benchmarks get an exact distance from `NodeRelays` in Java, which no global lock holds up.
    """

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, target_port: int) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self.target_port, self.port = target_port, self.server_address[1]
        self.address = f"127.0.0.1:{self.port}"
        self.round_trips = 0
        self._links: set[Link] = set()
        self._mutex = threading.Lock()

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=[POLL_SECONDS], daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()
        self.cut_all()

    def passes(self, link: Link, data: bytes, is_request: bool) -> bool:
        """Decides whether some bytes are passed on. If not, the link is cut. It runs in the thread of their direction."""
        return True

    def cut_all(self) -> None:
        for link in self._links.copy():
            link.cut()

    def finish_request(self, request: Any, client_address: object) -> None:
        """Serves one client, in a thread of its own."""
        with suppress(ConnectionError), socket.create_connection(("127.0.0.1", self.target_port)) as server:
            link = Link(request, server)
            self._links.add(link)
            responses = threading.Thread(target=self._copy, args=(link, server, request), daemon=True)
            responses.start()
            self._copy(link, request, server)
            responses.join()
            self._links.remove(link)

    def _copy(self, link: Link, source: socket.socket, target: socket.socket) -> None:
        is_request = source is link.client
        with suppress(OSError):
            target.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
            while (data := source.recv(1 << 18)) and self.passes(link, data, is_request):
                with self._mutex:
                    self.round_trips += is_request and link.is_answered
                    link.is_answered = not is_request
                target.sendall(data)
        link.cut()
