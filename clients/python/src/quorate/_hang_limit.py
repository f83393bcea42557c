"""Learns from a server's recent requests how long one may wait for its response before it counts as hung."""

import threading

from ._counts import BUCKETS, bucket_of

# The limit until enough requests have succeeded. It is just over the common long poll of 30 s.
INITIAL_SECONDS = 35.0
MIN_SECONDS = 5
MIN_SAMPLES, MAX_SAMPLES = 20, 1000


class HangLimit:
    def __init__(self) -> None:
        self.seconds = INITIAL_SECONDS
        self._lock = threading.Lock()
        self._recent = [0] * BUCKETS

    def learn(self, seconds: float) -> None:
        """Call this also for a request that succeeds after it was counted as hung, or slow routes would stay hung."""
        with self._lock:
            self._recent[bucket_of(seconds)] += 1
            if (total := sum(self._recent)) < MIN_SAMPLES:
                return
            percentile99, slower = BUCKETS, 0
            while 100 * slower <= total:
                percentile99 -= 1
                slower += self._recent[percentile99]
            self.seconds = max(MIN_SECONDS, 4 * (4 << percentile99) / 1000)
            if total >= MAX_SAMPLES:
                self._recent = [count // 2 for count in self._recent]
