"""The request counts that no poll has carried yet."""

import mmap
import threading
from typing import Any

MAX_CALLS = (1 << 31) - 1
# A child uses its slot for a fraction of a second, so it is done with it long before the slot's next turn.
SLOTS = 1024
BUCKETS = 14

# Each request is in one cell, so a parent that reads while its child counts gets consistent numbers. The program's
# own counts come first. A success that was timed is in the histogram instead of SUCCEEDED.
_OWN_SUCCESSES, _OWN_ERRORS, SUCCEEDED, REFUSED, FAILED, HUNG, _HISTOGRAM = range(7)
_CELLS = _HISTOGRAM + BUCKETS


def outcome_of(status: int) -> int:
    return FAILED if status >= 500 else REFUSED if status >= 400 else SUCCEEDED


def bucket_of(seconds: float) -> int:
    """The buckets end at 4 ms, 8 ms and so on."""
    return min((int(seconds * 1000) // 4).bit_length(), BUCKETS - 1)


def report_of(cells: list[int]) -> dict[str, Any]:
    """Returns the fields of a poll."""
    report: dict[str, Any] = {"calls": sum(cells), "errors": cells[_OWN_ERRORS] + cells[FAILED] + cells[HUNG]}
    if calls := sum(cells[SUCCEEDED:]):
        durations = cells[_HISTOGRAM:]
        while durations and not durations[-1]:
            durations.pop()
        report["outcomes"] = {"calls": calls, "refused": cells[REFUSED], "hung": cells[HUNG], "durations": durations}
    return report


class Counts:
    """A forked child counts in its parent's memory until its first poll, so a short job needs no connection."""

    def __init__(self) -> None:
        self._is_server = False
        self._reset(None)

    def _reset(self, slot: memoryview | None) -> None:
        self._lock = threading.Lock()
        self._cells = [0] * _CELLS
        # These are this process's slot in its parent, and those of its children.
        self._slot = slot
        self._slots: memoryview | None = None
        self._offset = 0
        self._collected = [0] * _CELLS

    def add(self, calls: int, errors: int) -> None:
        if calls <= MAX_CALLS:
            self.add_cells([calls - errors, errors])

    def add_served(self, outcome: int, seconds: float | None) -> None:
        self._is_server = True
        self._add_request(outcome, seconds)

    def add_call(self, outcome: int, seconds: float) -> None:
        """A server's calls are not timed, because many fast ones would hide its slow responses."""
        self._add_request(outcome, None if self._is_server else seconds)

    def add_cells(self, counts: list[int], first: int = 0) -> None:
        with self._lock:
            # Without polls, nothing takes the counts away.
            if sum(self._cells) + sum(counts) <= MAX_CALLS:
                cells = self._cells if self._slot is None else self._slot
                for at, count in enumerate(counts, first):
                    cells[at] += count

    def take(self) -> list[int]:
        """Returns the counts since the last time."""
        self.collect()
        with self._lock:
            cells, self._cells, self._slot = self._cells, [0] * _CELLS, None
            return cells

    def collect(self) -> None:
        """Adds what the children have counted. Slots only grow and have one writer, so processes need no lock."""
        if self._slots is not None:
            with self._lock:
                before, self._collected = self._collected, [sum(self._slots[at::_CELLS]) for at in range(_CELLS)]
                added = [new - old for new, old in zip(self._collected, before, strict=True)]
            self.add_cells(added)

    def before_fork(self) -> None:
        if self._slots is None:
            self._slots = memoryview(mmap.mmap(-1, 8 * _CELLS * SLOTS)).cast("Q")
        self._offset = (self._offset + _CELLS) % (_CELLS * SLOTS)

    def after_fork(self, is_parent_polling: bool) -> None:
        self._reset(self._slots[self._offset : self._offset + _CELLS] if self._slots and is_parent_polling else None)

    def _add_request(self, outcome: int, seconds: float | None) -> None:
        self.add_cells([1], outcome if outcome != SUCCEEDED or seconds is None else _HISTOGRAM + bucket_of(seconds))
