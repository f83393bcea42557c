"""The request counts that no poll has carried yet."""

import mmap
import threading

MAX_CALLS = (1 << 31) - 1
# A child uses its slot for a fraction of a second, so it is done with it long before the slot's next turn.
SLOTS = 1024


class Counts:
    """A forked child counts in its parent's memory until its first poll, so a short job needs no connection."""

    def __init__(self) -> None:
        self._reset(None)

    def _reset(self, slot: memoryview | None) -> None:
        self._lock = threading.Lock()
        self._calls = self._errors = 0
        # A slot holds successes and errors. These are this process's slot in its parent, and those of its children.
        self._slot = slot
        self._slots: memoryview | None = None
        self._offset = 0
        self._collected = (0, 0)

    def add(self, calls: int, errors: int) -> None:
        with self._lock:
            if calls > MAX_CALLS:
                return
            if self._slot is not None:
                self._slot[0] += calls - errors
                self._slot[1] += errors
            # Without polls, nothing takes the counts away.
            elif self._calls + calls <= MAX_CALLS:
                self._calls, self._errors = self._calls + calls, self._errors + errors

    def take(self) -> tuple[int, int]:
        """Returns the calls and errors since the last time."""
        self.collect()
        with self._lock:
            counts = self._calls, self._errors
            self._slot, self._calls, self._errors = None, 0, 0
            return counts

    def collect(self) -> None:
        """Adds what the children have counted. Slots only grow and have one writer, so processes need no lock."""
        if self._slots is not None:
            with self._lock:
                before, self._collected = self._collected, (sum(self._slots[::2]), sum(self._slots[1::2]))
                successes, errors = self._collected[0] - before[0], self._collected[1] - before[1]
            self.add(successes + errors, errors)

    def before_fork(self) -> None:
        if self._slots is None:
            self._slots = memoryview(mmap.mmap(-1, 16 * SLOTS)).cast("Q")
        self._offset = (self._offset + 2) % (2 * SLOTS)

    def after_fork(self, is_parent_polling: bool) -> None:
        self._reset(self._slots[self._offset : self._offset + 2] if self._slots and is_parent_polling else None)
