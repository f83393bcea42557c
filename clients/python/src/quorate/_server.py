import math
import signal
import socket
import threading
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import urlsplit

from . import _lifecycle
from ._middleware import is_monitor

# How long a shutdown waits for a new connection to send its request.
FIRST_REQUEST_SECONDS = 1


class Server(ThreadingHTTPServer):
    """Serves in the background, counts requests, and lets those in progress finish."""

    request_queue_size = socket.SOMAXCONN

    def __init__(
        self, authority: str, handler: type[BaseHTTPRequestHandler], count: Callable[[int, int], None]
    ) -> None:
        url = urlsplit(f"//{authority}")
        self.address_family = socket.AF_INET6 if authority.startswith("[") else socket.AF_INET
        self.count = count
        # For each connection, the time until which a shutdown waits for it.
        self.busy_until: dict[object, float] = {}
        # A factory, such as functools.partial, cannot be extended, so its connections are busy until they close.
        self._first_request_seconds = FIRST_REQUEST_SECONDS if isinstance(handler, type) else math.inf
        if isinstance(handler, type):
            handler = type(handler.__name__, (_Tracked, handler), {})
        super().__init__((url.hostname or "", url.port or 0), handler)
        threading.Thread(target=self.serve_forever, name="quorate server", daemon=True).start()

    def process_request(self, request: Any, client_address: Any) -> None:
        self.busy_until[request] = time.monotonic() + self._first_request_seconds
        super().process_request(request, client_address)

    def close_request(self, request: Any) -> None:
        super().close_request(request)
        self.busy_until.pop(request, None)

    def stop(self, grace: float) -> None:
        self.shutdown()
        self.server_close()
        end = time.monotonic() + grace
        while time.monotonic() < min(end, max(self.busy_until.copy().values(), default=0)):
            time.sleep(0.05)


class _Tracked(BaseHTTPRequestHandler):
    server: Server

    def handle_one_request(self) -> None:
        self.__status = 0
        self.__is_counted = False
        try:
            super().handle_one_request()
        except ConnectionError:
            # If nothing was sent yet, the handler's own request to another service has failed.
            self.__status = self.__status or 500
            raise
        except BaseException:
            self.__status = 500
            raise
        finally:
            self.server.busy_until[self.request] = 0
            # Status 501 is the server's own response to a method that the handler does not have.
            if self.__is_counted and self.__status != 501:
                self.server.count(1, int(self.__status >= 500))

    def parse_request(self) -> bool:
        self.server.busy_until[self.request] = math.inf
        is_valid = super().parse_request()
        self.__is_counted = is_valid and not is_monitor(self.headers.get("User-Agent", ""), self.path)
        return is_valid

    def send_response_only(self, code: int, message: str | None = None) -> None:
        self.__status = code
        super().send_response_only(code, message)


class ShutdownSignals:
    """Catches the first SIGTERM or SIGINT in a `with` block of the main thread."""

    def __enter__(self) -> "ShutdownSignals":
        self._previous = {each: signal.signal(each, self._on_signal) for each in (signal.SIGTERM, signal.SIGINT)}
        return self

    def __exit__(self, *_: object) -> None:
        previous, self._previous = self._previous, {}
        for each, handler in previous.items():
            signal.signal(each, handler)

    def _on_signal(self, *_: object) -> None:
        _lifecycle.note(_lifecycle.ORDERLY)
        self.__exit__()

    def wait(self) -> None:
        # A signal handler must not take a lock, so it cannot set an Event.
        while self._previous:
            time.sleep(0.1)
