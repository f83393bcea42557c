"""Tells from the exception of a call whether the instance is unreachable or slow, whichever HTTP library raised it."""

import errno
import re
import socket
from traceback import walk_tb

from ._counts import FAILED, HUNG, REFUSED

# A shorter timeout shows only that the caller's deadline was nearly spent.
MIN_CONNECT_SECONDS = 0.1
MAX_CAUSES = 32

_NO_ROUTE = (errno.EHOSTUNREACH, errno.ENETUNREACH, errno.EHOSTDOWN)
_CONNECT_TIMEOUT = re.compile("Connect(ion)?Timeout")
# Functions of socket, asyncio, urllib3, anyio and aiohttp. The second set waits for TLS or for a pooled connection.
_CONNECTING = {"create_connection", "open_connection", "sock_connect", "connect_tcp", "start_connection"}
_NOT_CONNECTING = {"do_handshake", "start_tls", "_create_connection_transport", "_wait_for_available_connection"}


def is_timeout(error: BaseException) -> bool:
    return isinstance(error, TimeoutError) or "Timeout" in type(error).__name__


def outcome_of_error(error: BaseException, earlier: BaseException | None) -> int:
    # urllib and aiohttp attach the status, and Requests and HTTPX the response.
    status = getattr(error, "status", None) or getattr(getattr(error, "response", None), "status_code", None)
    if isinstance(status, int) and 400 <= status < 500:
        return REFUSED
    return HUNG if any(map(is_timeout, _causes_of(error, earlier))) else FAILED


def is_unreachable(error: BaseException, earlier: BaseException | None, seconds: float) -> bool:
    """`earlier` was being handled when the call began, as in a retry, and is about another instance."""
    causes = _causes_of(error, earlier)
    for each in causes:
        if isinstance(each, ConnectionError | socket.gaierror) or getattr(each, "errno", None) in _NO_ROUTE:
            return True
    if seconds < MIN_CONNECT_SECONDS or not any(map(is_timeout, causes)):
        return False
    functions = {frame.f_code.co_name for each in causes for frame, _ in walk_tb(each.__traceback__)}
    if functions & _NOT_CONNECTING:
        return False
    return bool(functions & _CONNECTING) or any(_CONNECT_TIMEOUT.search(type(each).__name__) for each in causes)


def _causes_of(error: BaseException, earlier: BaseException | None) -> list[BaseException]:
    causes = [error]
    for each in causes:
        grouped = getattr(each, "exceptions", None)
        for cause in (each.__cause__ or each.__context__, *(grouped if isinstance(grouped, tuple) else ())):
            if isinstance(cause, BaseException) and cause is not earlier and len(causes) < MAX_CAUSES:
                causes.append(cause)
    return causes
