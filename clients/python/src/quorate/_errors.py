import logging
import random
from typing import Any

log = logging.getLogger("quorate")


class QuorateError(Exception):
    """An operation failed.

    If the cluster rejected it, `status` is the HTTP status, and otherwise None. `reason` is a stable name for the
    cause, such as "PERMISSION_DENIED", "NO_INSTANCE" or "UNREACHABLE".
    """

    def __init__(self, message: str, status: int | None = None, reason: str = "") -> None:
        super().__init__(message)
        self.status = status
        self.reason = reason


class NoQuorum(Exception):
    """A member has responded, but is cut off from the majority."""


def rejection(status: int, failure: Any, hint: str = "") -> QuorateError:
    """Converts an error from a member. Raises another exception if it is malformed."""
    reason = failure["reason"]
    if not reason or not isinstance(reason, str) or not isinstance(status, int):
        raise ValueError("invalid error")
    return QuorateError(f"HTTP {status}: {failure['message']}{hint}", status, reason)


def failure_of(what: str, cause: QuorateError) -> QuorateError:
    return QuorateError(f"{what} failed: {cause}", cause.status, cause.reason)


class Retries:
    """Logs each new error of a background task once."""

    def __init__(self, what: str) -> None:
        self._what = what
        self.error: QuorateError | None = None

    def failed(self, error: Exception) -> float:
        """Returns the seconds to wait before the next attempt."""
        if str(error) != str(self.error):
            log.warning("%s failed; retrying: %s", self._what, error)
        self.error = error if isinstance(error, QuorateError) else QuorateError(str(error))
        return random.uniform(0.5, 1.5)

    def succeeded(self) -> None:
        if self.error:
            log.info("%s has recovered", self._what)
        self.error = None
