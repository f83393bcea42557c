import math
import signal
import socket
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, cast
from urllib.parse import urlsplit

from . import _lifecycle
from ._disconnects import Disconnects, SocketOutcome, Upload
from ._outcome import has_body, is_monitor
from ._process import ORDERLY

# How long a shutdown waits for a new connection to send its request.
FIRST_REQUEST_SECONDS = 1


class Server(ThreadingHTTPServer):
    """Serves in the background, counts requests, and lets those in progress finish."""

    request_queue_size = socket.SOMAXCONN

    def __init__(self, authority: str, handler: type[BaseHTTPRequestHandler], disconnects: Disconnects) -> None:
        url = urlsplit(f"//{authority}")
        self.address_family = socket.AF_INET6 if authority.startswith("[") else socket.AF_INET
        self.disconnects = disconnects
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
    # The headers and the body are separate writes, and the second would wait for a delayed ACK.
    disable_nagle_algorithm = True
    __outcome: SocketOutcome | None = None

    def handle_one_request(self) -> None:
        stream, has_raised = self.rfile, True
        try:
            super().handle_one_request()
            has_raised = False
        except ConnectionError:
            # If nothing was sent yet, the handler's own request to another service has failed.
            has_raised = not (self.__outcome and self.__outcome.status)
            if self.__outcome and not has_raised:
                self.__outcome.abandon(has_waited=False)
            raise
        finally:
            if self.__outcome:
                self.__outcome.finish(has_raised)
            self.rfile, self.__outcome = stream, None
            self.server.busy_until[self.request] = 0

    def parse_request(self) -> bool:
        def header(name: str) -> str:
            return str(self.headers.get(name, ""))

        self.server.busy_until[self.request] = math.inf
        is_valid = super().parse_request()
        if is_valid and not is_monitor(header("user-agent"), self.path):
            self.__outcome = self.server.disconnects.track(self.path, header, self.connection.fileno())
            if has_body(header, self.command, self.request_version.removeprefix("HTTP/")):
                self.rfile = cast(Any, Upload(self.rfile, self.__outcome))
        return is_valid

    def send_response_only(self, code: int, message: str | None = None) -> None:
        if self.__outcome:
            # Status 501 is the server's own response to a method that the handler does not have.
            if code == 501:
                self.__outcome.ignore()
            self.__outcome.start(code)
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
        _lifecycle.note(ORDERLY)
        self.__exit__()

    def wait(self) -> None:
        # A signal handler must not take a lock, so it cannot set an Event.
        while self._previous:
            time.sleep(0.1)
