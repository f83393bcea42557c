"""Decides how a served request counts for canary analysis: as a success, as an error, or not at all."""

import re
import threading
import time
from collections.abc import Callable

# A caller that gives up this late has timed out. It is below one second, which is a common timeout.
HUNG_SECONDS = 0.9

# Health checks and scrapes say nothing about real requests, and would dilute their error rate.
_MONITOR = re.compile(
    r"quorate-health|kube-probe/|Consul Health Check|ELB-HealthChecker/|GoogleHC/|Envoy/HC|Prometheus/"
)
# A script that waits for a starting instance to become healthy must not count as failed requests.
_MONITOR_PATH = re.compile(r"/(actuator/)?(healthz?|readyz?|livez|metrics)(/(live|read)\w*)?/?(\?|$)")
_LONG_POLL = re.compile(
    r"/(long[-_]?)?poll(ing)?(/|\?|$)|/watch(/|\?|$)|[?&](wait|waitMs|watch)(=|&|$)|[?&]transport=polling", re.I
)

Count = Callable[[int, int], None]
# Returns a request header by its lower-case name, or "".
Header = Callable[[str], str]


def is_monitor(user_agent: str, path: str) -> bool:
    return bool(_MONITOR.match(user_agent) or _MONITOR_PATH.match(path))


def has_body(header: Header) -> bool:
    return header("content-length") not in ("", "0") or bool(header("transfer-encoding"))


class Outcome:
    """The first event that decides a request counts, and later ones are ignored. `target` is the path and query."""

    def __init__(self, count: Count, target: str, header: Header) -> None:
        self._count, self._target, self._header = count, target, header
        self._arrived_at = time.monotonic()
        self._decided = threading.Lock()
        # This is 0 until the response has started.
        self.status = 0
        self.is_uploading = False

    @property
    def seconds(self) -> float:
        return time.monotonic() - self._arrived_at

    def finish(self, has_raised: bool = False) -> None:
        if self._decide():
            self._count(1, int(has_raised or self.status >= 500))

    def abandon(self, has_waited: bool) -> None:
        """Notes that the caller has gone."""
        if self._decide():
            if self.status:
                self._count(1, int(self.status >= 500))
            elif has_waited and not self.is_uploading and not self.is_long_lived():
                self._count(1, 1)

    def ignore(self) -> None:
        self._decide()

    def is_long_lived(self) -> bool:
        return (
            # Java's client offers h2c with ordinary requests.
            self._header("upgrade").lower() not in ("", "h2c")
            or "text/event-stream" in self._header("accept").lower()
            or "wait=" in self._header("prefer").lower()
            or bool(_LONG_POLL.search(self._target))
        )

    def _decide(self) -> bool:
        return self._decided.acquire(blocking=False)
