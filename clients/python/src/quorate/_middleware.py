"""Counts requests for canary analysis. A status of 500 or more, or an exception, is an error."""

import re
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from ._client import Client

# Health checks and scrapes say nothing about real requests, and would dilute their error rate.
_MONITOR = re.compile(
    r"quorate-health|kube-probe/|Consul Health Check|ELB-HealthChecker/|GoogleHC/|Envoy/HC|Prometheus/"
)
# A script that waits for a starting instance to become healthy must not count as failed requests.
_MONITOR_PATH = re.compile(r"/(actuator/)?(healthz?|readyz?|livez|metrics)(/(live|read)\w*)?/?(\?|$)")


def is_monitor(user_agent: str, path: str) -> bool:
    return bool(_MONITOR.match(user_agent) or _MONITOR_PATH.match(path))


class WSGIMiddleware:
    """Wraps a WSGI application, such as Flask's or Django's."""

    def __init__(self, app: Any, client: "Client") -> None:
        self._app = app
        self._client = client

    def __call__(self, environ: dict[str, Any], start_response: Any) -> Any:
        if is_monitor(environ.get("HTTP_USER_AGENT", ""), environ.get("PATH_INFO", "")):
            return self._app(environ, start_response)
        statuses: list[str] = []

        def start(status: str, *rest: Any) -> Any:
            statuses.append(status)
            return start_response(status, *rest)

        try:
            body = self._app(environ, start)
        except BaseException:
            self._client.count(1, 1)
            raise
        if not statuses:
            return self._count_later(body, statuses)
        # The body stays unwrapped, so that the server can still send a file efficiently.
        self._client.count(1, int(statuses[-1] >= "500"))
        return body

    def _count_later(self, body: Iterable[bytes], statuses: list[str]) -> Iterator[bytes]:
        """An application that is a generator runs only when the server iterates over it."""
        try:
            yield from body
        except Exception:
            statuses.append("500")
            raise
        finally:
            self._client.count(1, int(bool(statuses) and statuses[-1] >= "500"))


class ASGIMiddleware:
    """Wraps an ASGI application: `app.add_middleware(ASGIMiddleware, client=client)` in FastAPI or Starlette."""

    def __init__(self, app: Any, client: "Client") -> None:
        self._app = app
        self._client = client

    async def __call__(self, scope: Any, receive: Any, send: Any) -> None:
        user_agent = dict(scope.get("headers", ())).get(b"user-agent", b"").decode("latin-1")
        if scope["type"] != "http" or is_monitor(user_agent, scope.get("path", "")):
            await self._app(scope, receive, send)
            return
        status = 0

        async def forward(message: Any) -> None:
            nonlocal status
            if message["type"] == "http.response.start":
                status = message["status"]
            await send(message)

        try:
            await self._app(scope, receive, forward)
        except Exception:
            status = 500
            raise
        finally:
            if status:
                self._client.count(1, int(status >= 500))
