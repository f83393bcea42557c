import asyncio
from collections import deque
from contextlib import suppress
from typing import Any

from ._client import Client
from ._disconnects import SocketOutcome
from ._outcome import has_body, is_monitor

# Most requests end before this time, and need no task that listens for a disconnect.
LISTEN_AFTER_SECONDS = 0.05
# A disconnect arrives behind the body. These limit how much of it is read ahead of the application.
MAX_UNREAD_BYTES = 1 << 18
MAX_UNREAD_MESSAGES = 256


class ASGIMiddleware:
    """Counts requests for canary analysis. In FastAPI or Starlette: `app.add_middleware(ASGIMiddleware, client=…)`."""

    def __init__(self, app: Any, client: Client) -> None:
        self._app = app
        self._client = client

    async def __call__(self, scope: Any, receive: Any, send: Any) -> None:
        headers: dict[bytes, bytes] = dict(scope.get("headers", ()))
        path = scope.get("path", "")

        def header(name: str) -> str:
            return headers.get(name.encode(), b"").decode("latin-1")

        if scope["type"] != "http" or is_monitor(header("user-agent"), path):
            await self._app(scope, receive, send)
            return
        target = f"{path}?{scope.get('query_string', b'').decode('latin-1')}"
        # A timer would not fire if the request that hangs blocks the event loop.
        outcome = self._client._disconnects.track(target, header, -1)
        outcome.is_uploading = has_body(header, scope.get("method", ""), scope.get("http_version", ""))
        exchange = _Exchange(outcome, receive, send)
        try:
            await self._app(scope, exchange.receive, exchange.send)
            # The server responds with 500 for an application that has not responded.
            outcome.finish(has_raised=not outcome.status)
        except Exception:
            outcome.finish(has_raised=True)
            raise
        except BaseException:
            # Some servers cancel the application when its caller disconnects.
            exchange.note_disconnect()
            outcome.ignore()
            raise
        finally:
            exchange.stop_listening()


class _Exchange:
    """Passes on a request's messages, and sees a disconnect even if the application never calls `receive`."""

    def __init__(self, outcome: SocketOutcome, receive: Any, send: Any) -> None:
        self._outcome, self._receive, self._send = outcome, receive, send
        self._unread: deque[Any] = deque()
        self._receiving = asyncio.Lock()
        self._is_complete = self._is_disconnected = False
        self._listener: asyncio.TimerHandle | asyncio.Task[None] | None = None
        # Under Trio there is no such loop.
        with suppress(RuntimeError):
            self._listener = asyncio.get_running_loop().call_later(LISTEN_AFTER_SECONDS, self._start_listening)

    async def receive(self) -> Any:
        if not self._listener:
            return await self._next_message()
        if not self._unread:
            async with self._receiving:
                if not self._unread:
                    return await self._next_message()
        return self._unread.popleft()

    async def send(self, message: Any) -> None:
        if message["type"] == "http.response.start":
            self._outcome.start(message["status"])
        self._is_complete |= message["type"] == "http.response.body" and not message.get("more_body")
        if self._is_complete:
            self._outcome.stop_clock()
        try:
            await self._send(message)
        except OSError:
            self.note_disconnect()
            raise

    def note_disconnect(self) -> None:
        self._outcome.abandon(has_waited=self._outcome.seconds >= self._outcome.disconnect_seconds)

    def stop_listening(self) -> None:
        if self._listener:
            self._listener.cancel()

    def _start_listening(self) -> None:
        self._listener = asyncio.create_task(self._listen())

    async def _listen(self) -> None:
        # The application gets the server's exception from its own next call.
        with suppress(Exception):
            while not self._is_disconnected:
                async with self._receiving:
                    if may_read := self._may_read_ahead():
                        self._unread.append(await self._next_message())
                if not may_read:
                    await asyncio.sleep(LISTEN_AFTER_SECONDS)

    def _may_read_ahead(self) -> bool:
        if self._is_disconnected or len(self._unread) >= MAX_UNREAD_MESSAGES:
            return False
        unread_bytes = sum(len(each.get("body", b"")) for each in self._unread)
        return unread_bytes < MAX_UNREAD_BYTES or not self._outcome.is_uploading

    async def _next_message(self) -> Any:
        message = await self._receive()
        if message["type"] == "http.request":
            self._outcome.is_uploading = bool(message.get("more_body"))
        elif message["type"] == "http.disconnect":
            self._is_disconnected = True
            # Servers also send this message after a complete response.
            if not self._is_complete:
                self.note_disconnect()
        return message
