from collections.abc import Iterable, Iterator, Sized
from socket import SocketIO
from typing import Any, cast

from . import _uwsgi
from ._client import Client
from ._disconnects import Upload
from ._outcome import Outcome, has_body, is_monitor


class WSGIMiddleware:
    """Counts the requests of a WSGI application, such as Flask's or Django's, for canary analysis."""

    def __init__(self, app: Any, client: Client) -> None:
        self._app = app
        self._client = client

    def __call__(self, environ: dict[str, Any], start_response: Any) -> Any:
        self._client._start_in_worker()
        path = environ.get("PATH_INFO", "")
        if is_monitor(environ.get("HTTP_USER_AGENT", ""), path):
            return self._app(environ, start_response)

        def header(name: str) -> str:
            key = name.upper().replace("-", "_")
            return str(environ.get(key if key == "CONTENT_LENGTH" else f"HTTP_{key}", ""))

        def start(status: str, *rest: Any, **options: Any) -> Any:
            outcome.start(int(status[:3]))
            return start_response(status, *rest, **options)

        target = f"{path}?{environ.get('QUERY_STRING', '')}"
        outcome = self._client._disconnects.track(target, header, _socket_of(environ))
        version = environ.get("SERVER_PROTOCOL", "").removeprefix("HTTP/")
        if has_body(header, environ.get("REQUEST_METHOD", ""), version) and "wsgi.input" in environ:
            environ["wsgi.input"] = Upload(environ["wsgi.input"], outcome)
        try:
            body = self._app(environ, start)
        except BaseException:
            outcome.finish(has_raised=True)
            raise
        if type(body) in (list, tuple) or _is_file(body, environ):
            outcome.finish()
            return body
        return (_SizedBody if isinstance(body, Sized) else _Body)(body, outcome)


class _Body:
    """A generator would not close the body if the server never iterated over it."""

    def __init__(self, body: Iterable[bytes], outcome: Outcome) -> None:
        self._body, self._outcome = body, outcome
        self._close = getattr(body, "close", None)
        self._chunks: Iterator[bytes] | None = None

    def __iter__(self) -> Iterator[bytes]:
        return self

    def __next__(self) -> bytes:
        try:
            if self._chunks is None:
                self._chunks = iter(self._body)
            return next(self._chunks)
        except BaseException as error:
            self._outcome.finish(has_raised=not isinstance(error, StopIteration))
            raise

    def close(self) -> None:
        self._outcome.abandon(has_waited=False)
        self._outcome.ignore()
        close, self._close = self._close, None
        if close:
            close()


class _SizedBody(_Body):
    """A server can set Content-Length if there is only one chunk."""

    def __len__(self) -> int:
        return len(cast(Sized, self._body))


def _is_file(body: object, environ: dict[str, Any]) -> bool:
    """A server uses sendfile only if it gets its own wrapper back. uWSGI's is a function that returns the file."""
    wrapper = environ.get("wsgi.file_wrapper")
    return isinstance(body, wrapper) if isinstance(wrapper, type) else bool(wrapper) and hasattr(body, "read")


def _socket_of(environ: dict[str, Any]) -> int:
    if _uwsgi.api and "uwsgi.version" in environ:
        return int(_uwsgi.api.connection_fd())
    stream = environ.get("wsgi.input")
    # The input of wsgiref is the socket's file, and gevent's wraps that.
    source = environ.get("gunicorn.socket") or environ.get("werkzeug.socket")
    if not source and isinstance(raw := getattr(getattr(stream, "rfile", stream), "raw", None), SocketIO):
        source = raw
    return int(source.fileno()) if source else -1
