"""Decides how a served request counts for canary analysis: as succeeded, refused, failed or hung, or not at all."""

import re
import threading
import time
from collections.abc import Callable

from ._counts import FAILED, HUNG, SUCCEEDED, outcome_of
from ._hang_limit import HangLimit

# Health checks and scrapes say nothing about real requests, and would dilute their error rate.
_MONITOR = re.compile(
    r"quorate-health|kube-probe/|Consul Health Check|ELB-HealthChecker/|GoogleHC/|Envoy/HC|Prometheus/"
)
# A script that waits for a starting instance to become healthy must not count as failed requests.
_MONITOR_PATH = re.compile(r"/(actuator/)?(healthz?|readyz?|livez|metrics)(/(live|read)\w*)?/?(\?|$)")
_LONG_POLL = re.compile(
    r"/(long[-_]?)?poll(ing)?(/|\?|$)|/watch(/|\?|$)|[?&](wait|waitMs|watch)(=|&|$)|[?&]transport=polling", re.I
)

# Takes an outcome, and the duration if it says something about the service.
Count = Callable[[int, float | None], None]
# Returns a request header by its lower-case name, or "".
Header = Callable[[str], str]


def is_monitor(user_agent: str, path: str) -> bool:
    return bool(_MONITOR.match(user_agent) or _MONITOR_PATH.match(path))


def has_body(header: Header, method: str, version: str) -> bool:
    if length := header("content-length"):
        return length != "0"
    # From HTTP/2 on, no header announces a body of unknown length.
    return bool(header("transfer-encoding")) or (version.startswith(("2", "3")) and method in ("POST", "PUT", "PATCH"))


def is_long_lived(target: str, header: Header) -> bool:
    """`target` is the path and query."""
    return (
        # Java's client offers h2c with ordinary requests.
        header("upgrade").lower() not in ("", "h2c")
        or "text/event-stream" in header("accept").lower()
        or "wait=" in header("prefer").lower()
        or bool(_LONG_POLL.search(target))
    )


class Outcome:
    """The first event that decides a request counts, and later ones are ignored."""

    def __init__(self, count: Count, limit: HangLimit, is_long_lived: bool) -> None:
        self._count, self._is_long_lived = count, is_long_lived
        self._limit, self._hung_after = limit, limit.seconds
        self.disconnect_seconds = limit.disconnect_seconds
        self._is_abandoned = False
        self._arrived_at = time.monotonic()
        self._responded_at = 0.0
        self._decided = threading.Lock()
        # This is 0 until the response has started.
        self.status = 0
        self.is_uploading = False

    @property
    def seconds(self) -> float:
        return (self._responded_at or time.monotonic()) - self._arrived_at

    def stop_clock(self) -> None:
        """Notes that the response is complete. The caller does not wait for background tasks that follow it."""
        self._responded_at = time.monotonic()

    def finish(self, has_raised: bool = False) -> None:
        outcome = FAILED if has_raised else outcome_of(self.status)
        is_timed = outcome == SUCCEEDED and not self._is_abandoned and not self._is_long_lived
        if is_timed:
            self._limit.learn(self.seconds)
        if self._decide() and not self._is_abandoned:
            self._count(outcome, self.seconds if is_timed else None)

    def abandon(self, has_waited: bool) -> None:
        """Notes that the caller has gone. If it left early, the request stays pending: its handler may still hang."""
        if not self._is_abandoned and not self._decided.locked():
            if self.status:
                self._count_untimed(outcome_of(self.status))
            elif self._is_long_lived:
                self.ignore()
            elif not self.is_uploading and (has_waited or self._limit.short_timeouts.note_disconnect(self.seconds)):
                self._count_untimed(HUNG)
        self._is_abandoned = True

    def check(self) -> None:
        """Counts the request as hung if its response is overdue."""
        if self.is_uploading and not self._is_abandoned:
            self._hung_after = self.seconds + self._limit.seconds
        elif self.seconds >= self._hung_after and not self.status and not self._is_long_lived:
            self._count_untimed(HUNG)

    def ignore(self) -> None:
        self._decide()

    def _count_untimed(self, outcome: int) -> None:
        if self._decide():
            self._count(outcome, None)

    def _decide(self) -> bool:
        return self._decided.acquire(blocking=False)
