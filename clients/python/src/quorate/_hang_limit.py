"""Learns from a server's recent requests how long one may wait for its response before it counts as hung."""

import threading
from itertools import accumulate

from ._counts import BUCKETS, bucket_of
from ._short_timeouts import ShortTimeouts

# The limit until enough requests have succeeded. It is just over the common long poll of 30 s.
INITIAL_SECONDS = 35.0
MIN_SECONDS = 5
# The maximum is just under the common timeout of one second.
MIN_DISCONNECT_SECONDS, MAX_DISCONNECT_SECONDS = 0.1, 0.9
MIN_SAMPLES, MAX_SAMPLES = 20, 1000


class HangLimit:
    def __init__(self) -> None:
        self.seconds = INITIAL_SECONDS
        # A caller that leaves after this long has timed out.
        self.disconnect_seconds = MAX_DISCONNECT_SECONDS
        self.short_timeouts = ShortTimeouts()
        self._lock = threading.Lock()
        self._recent = [0] * BUCKETS

    def learn(self, seconds: float) -> None:
        """Call this also for a request that succeeds after it was counted as hung, or slow routes would stay hung."""
        self.short_timeouts.learn(seconds)
        with self._lock:
            self._recent[bucket_of(seconds)] += 1
            if (total := sum(self._recent)) < MIN_SAMPLES:
                return
            self.seconds = max(MIN_SECONDS, 4 * self._percentile(99, total))
            # The 99th percentile would let a few slow requests hide short timeouts.
            usual = self._percentile(95, total)
            self.disconnect_seconds = min(max(MIN_DISCONNECT_SECONDS, 2 * usual), MAX_DISCONNECT_SECONDS)
            if total >= MAX_SAMPLES:
                self._recent = [count // 2 for count in self._recent]

    def _percentile(self, percent: int, total: int) -> float:
        """Returns the upper bound of the percentile's bucket, in seconds."""
        bucket = next(at for at, seen in enumerate(accumulate(self._recent)) if 100 * seen >= percent * total)
        return (4 << bucket) / 1000
