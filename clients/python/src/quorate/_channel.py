"""Sends requests to /api/v1 over one keep-alive connection, and fails over between members."""

import json
import math
import os
import socket
import ssl
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from http.client import HTTPException, HTTPMessage, HTTPResponse
from typing import Any, NamedTuple, TypeVar

from ._errors import NoQuorum, QuorateError, rejection
from ._members import Members, Round, Target
from ._threads import Task

T = TypeVar("T")

TIMEOUT_SECONDS = 3
# How long a spare connection waits for a member that is slow to accept it.
SPARE_SECONDS = 30
MAX_RESPONSE_BYTES = 64 << 20


class _Request(NamedTuple):
    method: str
    path: str
    data: bytes


# Members respond with 404, and neither audit it nor count it as an anonymous client. It never carries the token.
_PROBE = _Request("GET", "", b"")


class _Response(NamedTuple):
    status: int
    content: bytes
    headers: HTTPMessage

    @property
    def demands_tls(self) -> bool:
        """True if a member, or a proxy in front of it, does not accept plain text."""
        return (
            self.headers.get("X-Quorate-Reason") == "CONNECTION_REJECTED"
            or self.headers.get("Location", "").lower().startswith("https:")
            or (self.status == 400 and b"HTTPS" in self.content)
        )


class Interrupted(QuorateError):
    def __init__(self) -> None:
        super().__init__("the request was canceled", reason="CANCELLED")


class Channel:
    """Carries one request at a time. It follows no redirects and uses no proxy, so the token goes only to members."""

    def __init__(self, members: Members, on_failover: Callable[[Target], None] = lambda _: None) -> None:
        self._members = members
        self._on_failover = on_failover
        self._lock = threading.Lock()
        self._socket: socket.socket | None = None
        self.target: Target | None = None
        # The targets at which a new connection has timed out since the last response, and their spare connections.
        self._slow: dict[Target, _Spare | None] = {}
        # While this is set, every request fails at once.
        self.is_interrupted = False

    def request(
        self, method: str, path: str, body: object, read: Callable[[Any], T], wait: float = 0, end: float = math.inf
    ) -> T:
        """Tries every member, so the request must be idempotent. A member may hold it for `wait` seconds.

        `read` converts the JSON response, and raises an exception if it is malformed. `end` is a monotonic deadline.
        """
        request = _Request(method, path, b"" if body is None else json.dumps(body).encode())
        if not self._lock.acquire(timeout=-1 if end == math.inf else max(0, end - time.monotonic())):
            raise Round(self._members).error
        try:
            return self._try_members(request, read, wait, end)
        finally:
            self._lock.release()

    def post_to(self, target: Target, path: str, body: object, read: Callable[[Any], T], wait: float, end: float) -> T:
        """Tries one member. Raises QuorateError for a rejection, and another exception if the member has failed."""
        request = _Request("POST", path, json.dumps(body).encode())
        with self._lock:
            return self._try(target, request, read, wait, end)

    @property
    def members(self) -> Members:
        return self._members

    def interrupt(self) -> None:
        """Makes the request in progress fail. Any thread may call this."""
        self.is_interrupted = True
        if connection := self._socket:
            with suppress(OSError):
                # SSLSocket's own method would change the state that the other thread is using.
                socket.socket.shutdown(connection, socket.SHUT_RDWR)

    def close(self) -> None:
        self.interrupt()
        self._drop_spares()
        # Only a DNS lookup can hold the lock for long.
        if self._lock.acquire(timeout=0.5):
            self._disconnect()
            self._lock.release()

    def abandon(self) -> None:
        """Closes a forked child's copy of the socket, which would hide the parent's exit from the member."""
        for spare in filter(None, self._slow.values()):
            spare.abandon()
        if self._socket:
            with suppress(OSError):
                os.close(self._socket.detach())

    def _try_members(self, request: _Request, read: Callable[[Any], T], wait: float, end: float) -> T:
        attempts = Round(self._members)
        while time.monotonic() < end and (target := attempts.next_target()):
            try:
                return self._try(target, request, read, wait, end)
            except QuorateError:
                raise
            except Exception as error:
                attempts.fail(target, error, wait)
                self._on_failover(target)
        raise attempts.error

    def _try(self, target: Target, request: _Request, read: Callable[[Any], T], wait: float, end: float) -> T:
        token_problem = self._members.reread_token()
        try:
            response = self._exchange(target, request, wait, end)
            if response.status < 500:
                self._drop_spares()
            elif spare := self._slow.pop(target, None):
                spare.close()
            return read(_json_of(response, token_problem))
        except QuorateError:
            raise
        except Exception as error:
            self._disconnect()
            if self.is_interrupted:
                raise Interrupted from None
            if isinstance(error, TimeoutError):
                # A second timeout would use up the time that a lease leaves for the other members.
                self._members.responsive -= {target.url}
            raise

    def _exchange(self, target: Target, request: _Request, wait: float, end: float) -> _Response:
        if (spare := self._slow.get(target)) and spare.task.join(0):
            self._disconnect()
            self.target, self._socket, self._slow[target] = target, spare.take(), None
        if self._socket and self.target == target:
            # The member or a proxy may have closed the idle connection.
            with suppress(ConnectionError, ssl.SSLEOFError):
                return self._send(self._socket, target, request, min(end, _after(wait)))
        self._disconnect()
        if target in self._slow and not self._slow[target] and not self.is_interrupted:
            self._slow[target] = _Spare(self._members, target)
        try:
            connection = self._open_checked(target, min(end, _after(0)))
            return self._send(connection, target, request, min(end, _after(wait)))
        except TimeoutError:
            self._slow.setdefault(target, None)
            raise

    def _drop_spares(self) -> None:
        slow, self._slow = self._slow, {}
        for spare in filter(None, list(slow.values())):
            spare.close()

    def _open_checked(self, target: Target, end: float) -> socket.socket:
        """Returns a new connection that may carry the token."""
        connection = self._connect(target, end)
        if not (self._members.token and target.is_exposed):
            return connection
        self._probe(connection, target, end)
        # A proxy may close the connection after each response.
        return self._socket or self._connect(target, end)

    def _probe(self, connection: socket.socket, target: Target, end: float) -> None:
        response = self._send(connection, target, _PROBE, end)
        if target.is_exposed and response.demands_tls:
            raise HTTPException(f"the endpoint requires https://: HTTP {response.status}: {response.content[:200]!r}")

    def _connect(self, target: Target, end: float) -> socket.socket:
        if target.family == socket.AF_UNSPEC:
            raise OSError(target.address)
        # The socket is stored before each blocking step, so that interrupt() can end that step.
        self.target, self._socket = target, socket.socket(target.family)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
        # A new attempt gets through sooner than the kernel's later retransmissions.
        self._limit(self._socket, min(end, _after(0)))
        self._socket.connect(target.address)
        if target.url.scheme == "https":
            tls = self._members.tls()
            secure = tls.wrap_socket(self._socket, server_hostname=target.url.hostname, do_handshake_on_connect=False)
            self._socket = secure
            self._limit(secure, end)
            secure.do_handshake()
        return self._socket

    def _send(self, connection: socket.socket, target: Target, request: _Request, end: float) -> _Response:
        method, path, data = request
        lines = [f"{method} /api/v1/{path} HTTP/1.1", f"Host: {target.url.netloc}", "Content-Type: application/json"]
        if self._members.token and request is not _PROBE:
            lines.append(f"Authorization: Bearer {self._members.token}")
        self._limit(connection, end)
        # HTTPConnection would send the body in a second packet, which the member would have to wake up for.
        connection.sendall("\r\n".join([*lines, f"Content-Length: {len(data)}", "", ""]).encode() + data)
        with HTTPResponse(connection, method=method) as response:
            response.begin()
            self._members.note_response(target.url)
            self._members.note_cluster(response.getheader("Quorate-Cluster", ""))
            body = bytearray()
            while chunk := response.read1(1 << 16):
                body += chunk
                if len(body) > MAX_RESPONSE_BYTES:
                    raise HTTPException("the response is too large")
                self._limit(connection, end)
            if response.length:
                raise HTTPException("the response is incomplete")
        if response.will_close:
            self._disconnect()
        return _Response(response.status, bytes(body), response.headers)

    def _limit(self, connection: socket.socket, end: float) -> None:
        if self.is_interrupted:
            raise InterruptedError
        if (seconds := end - time.monotonic()) <= 0:
            raise TimeoutError("timed out")
        connection.settimeout(seconds)

    def _disconnect(self) -> None:
        connection, self._socket = self._socket, None
        if connection:
            connection.close()


class _Spare(Channel):
    """A connection that waits in the background until a member serves it.

    A request gives up early, so that it can fail over. Alone, it would never reach the front of a long backlog.
    """

    def __init__(self, members: Members, target: Target) -> None:
        super().__init__(members)
        self.task = Task("connect", lambda: self._open(target))

    def take(self) -> socket.socket | None:
        """Returns the connection, or None if the attempt has failed. The task must have ended."""
        connection, self._socket = self._socket, None
        return connection

    def abandon(self) -> None:
        super().abandon()
        self.task.abandon()

    def _open(self, target: Target) -> None:
        end = time.monotonic() + SPARE_SECONDS
        with self._lock:
            try:
                # Any response shows that the member has accepted the connection.
                self._probe(self._connect(target, end), target, end)
            except Exception:
                self._disconnect()


def _after(wait: float) -> float:
    return time.monotonic() + wait + TIMEOUT_SECONDS


def _json_of(response: _Response, token_problem: str) -> Any:
    """Raises QuorateError for a rejection, and another exception for a response that no working member sends."""
    status, content, _ = response
    if status == 200:
        return json.loads(content)
    if 400 <= status < 500 and status not in (408, 429):
        with suppress(ValueError, LookupError, TypeError):
            raise rejection(status, json.loads(content), token_problem)
    with suppress(ValueError, LookupError, TypeError):
        if json.loads(content)["reason"] == "NO_QUORUM":
            raise NoQuorum
    raise HTTPException(f"unexpected response: HTTP {status}: {content[:200]!r}")
