"""A background task finds the requests that hang. It checks their sockets too, which a blocking server does not."""

import select
import threading
from collections.abc import Iterator
from typing import Any

from ._hang_limit import MAX_DISCONNECT_SECONDS, HangLimit
from ._outcome import Count, Header, Outcome, is_long_lived
from ._threads import Task, unpatched

CHECK_SECONDS = 0.25
# Only Linux has this event. Unlike a peek, it sees the end of a connection behind TLS records and an unread body.
_PEER_CLOSED = getattr(select, "POLLRDHUP", 0)
_poll = unpatched("select", "poll") if _PEER_CLOSED else None


class SocketOutcome(Outcome):
    def __init__(self, disconnects: "Disconnects", is_long_lived: bool, fd: int = -1) -> None:
        super().__init__(disconnects.count, disconnects.limit, is_long_lived)
        self._fd = fd if _poll else -1
        self._waiting = disconnects.waiting
        # Whether the last check found the caller waiting for the response.
        self._was_waiting: bool | None = None

    def start(self, status: int) -> None:
        self._waiting.discard(self)
        if not self.status:
            self._note_disconnect()
        self.status = status

    def finish(self, has_raised: bool = False) -> None:
        if has_raised or not self.status:
            self._note_disconnect()
        super().finish(has_raised)

    def check(self) -> None:
        self._note_disconnect()
        self._was_waiting = not self.is_uploading
        super().check()

    def _note_disconnect(self) -> None:
        if _poll and self._fd >= 0 and not self._is_abandoned:
            poller = _poll()
            poller.register(self._fd, _PEER_CLOSED)
            if poller.poll(0):
                # If the first check is long overdue, the whole process has hung.
                is_stalled = self.seconds > 2 * MAX_DISCONNECT_SECONDS
                self.abandon(is_stalled if self._was_waiting is None else self._was_waiting)

    def _decide(self) -> bool:
        self._waiting.discard(self)
        return super()._decide()


class Disconnects:
    """Its task runs only while there are requests."""

    def __init__(self, count: Count) -> None:
        self.count = count
        self.limit = HangLimit()
        self.waiting: set[SocketOutcome] = set()
        self._lock = threading.Lock()
        self._is_closed = threading.Event()
        self._task: Task | None = None

    def track(self, target: str, header: Header, fd: int) -> SocketOutcome:
        """`fd` is the request's socket, or -1 if the server does not reveal it."""
        outcome = SocketOutcome(self, is_long_lived(target, header), fd)
        self.add(outcome)
        return outcome

    def add(self, outcome: SocketOutcome) -> None:
        with self._lock:
            self.waiting.add(outcome)
            self._task = self._task or Task("disconnects", self._run)

    def close(self) -> None:
        self._is_closed.set()

    def abandon(self) -> None:
        if self._task:
            self._task.abandon()

    def _max_pause(self) -> float:
        """A request that arrives during a pause must be checked as soon as it reaches the disconnect threshold."""
        return min(CHECK_SECONDS, self.limit.disconnect_seconds)

    def _run(self) -> None:
        pause = self._max_pause()
        while not self._is_closed.wait(pause):
            with self._lock:
                if not self.waiting:
                    self._task = None
                    return
            pause = self._max_pause()
            for outcome in self.waiting.copy():
                if (remaining := outcome.disconnect_seconds - outcome.seconds) > 0:
                    pause = min(pause, max(remaining, 0.01))
                else:
                    outcome.check()


class Upload:
    """Wraps a request's body. While the application waits for it, the slow party is the caller."""

    def __init__(self, stream: Any, outcome: Outcome) -> None:
        self._stream, self._outcome = stream, outcome

    def __iter__(self) -> Iterator[bytes]:
        return self

    def __next__(self) -> bytes:
        return bytes(next(iter(self.readline, b"")))

    def __getattr__(self, name: str) -> Any:
        attribute = getattr(self._stream, name)
        if name not in ("read", "read1", "readinto", "readline", "readlines"):
            return attribute

        def read(*args: Any, **options: Any) -> Any:
            self._outcome.is_uploading = True
            try:
                return attribute(*args, **options)
            finally:
                self._outcome.is_uploading = False

        return read
