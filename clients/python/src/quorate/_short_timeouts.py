"""Recognizes callers that time out before the disconnect threshold.

One such request looks like a closed tab, but a healthy server rarely has many: only a twentieth of its requests
outlast its 95th percentile.
"""

import threading
from collections import deque

MIN_SAMPLES, MAX_SAMPLES = 20, 100
# A slow request whose caller left adds SLOW_SCORE, and any other takes away 1, so the score rises if over about a tenth
# of the requests are abandoned while slow.
SLOW_SCORE, TIMEOUT_SCORE, MAX_SCORE = 10, 100, 200


class ShortTimeouts:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._latest: deque[float] = deque(maxlen=MAX_SAMPLES)
        self._score = 0

    def learn(self, seconds: float) -> None:
        with self._lock:
            self._latest.append(seconds)
            self._score = max(self._score - 1, 0)

    def note_disconnect(self, seconds: float) -> bool:
        """Records an early disconnect, and returns True if it counts as a timeout."""
        with self._lock:
            is_slow = self._is_slow(seconds)
            self._score = min(self._score + SLOW_SCORE, MAX_SCORE) if is_slow else max(self._score - 1, 0)
            return is_slow and self._score >= TIMEOUT_SCORE

    def _is_slow(self, seconds: float) -> bool:
        """Returns True for a duration that is a quarter above the 95th percentile."""
        similar = sum(1.25 * each >= seconds for each in self._latest)
        return len(self._latest) >= MIN_SAMPLES and 20 * similar <= len(self._latest)
