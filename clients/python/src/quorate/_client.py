import asyncio
import json
import math
import os
import signal
import socket
import ssl
import sys
import threading
import time
import weakref
from collections.abc import Callable, Sequence
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any, TypeVar

from . import _lifecycle, _rpc, _uwsgi
from ._disconnects import Disconnects
from ._document import Document
from ._errors import QuorateError, log
from ._instance import Instance, locate
from ._lifecycle import exit_after
from ._members import Members
from ._process import LEAVE_SECONDS, ORDERLY, UNKNOWN, Exit, Process
from ._registration import Registration
from ._server import Server, ShutdownSignals
from ._service import Service
from ._service_table import ServiceTable

T = TypeVar("T")

DEFAULT_ENDPOINTS = "127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103"


class Client:
    """A thread-safe client. Close it or use it in a `with` block. Its watches continue in a forked child.

    `instance` describes this process; omit it in a program that is not part of a service. The next arguments default
    to QUORATE_ENDPOINTS, QUORATE_TOKEN or QUORATE_TOKEN_FILE, and QUORATE_CACERT with QUORATE_CERT and QUORATE_KEY.
    `cache_dir`, by default QUORATE_CACHE_DIR, keeps the last instances of each service, for a start without the
    cluster.

    SIGTERM reaches the program only once the instance is drained. If you pass `handle_signals=False`, call `drain`
    before the server stops listening.
    """

    def __init__(
        self,
        instance: Instance | None = None,
        *,
        endpoints: str | Sequence[str] | None = None,
        token: str = "",
        token_file: str | os.PathLike[str] = "",
        tls: ssl.SSLContext | None = None,
        cache_dir: str | os.PathLike[str] = "",
        handle_signals: bool = True,
    ) -> None:
        if endpoints is None:
            endpoints = os.environ.get("QUORATE_ENDPOINTS") or DEFAULT_ENDPOINTS
        if isinstance(endpoints, str):
            endpoints = endpoints.replace(",", " ").split()
        if not token and not token_file:
            token, token_file = os.environ.get("QUORATE_TOKEN", ""), os.environ.get("QUORATE_TOKEN_FILE", "")
        if token and token_file:
            raise ValueError("specify a token or a token file, not both")
        members = Members(endpoints, token, os.fspath(token_file), tls)
        instance = instance and locate(instance, endpoints)
        self._endpoints = endpoints
        cache_dir = cache_dir or os.environ.get("QUORATE_CACHE_DIR", "")
        zone = instance.zone if instance else os.environ.get("QUORATE_ZONE", "")
        self._process = Process(members, _consumer_of(instance), zone, self._start_in_worker)
        # uWSGI's master only loads first values. Polling and registering are left to its workers.
        self._awaits_worker = self._process.is_suspended = _uwsgi.is_loader()
        self._registers_in_worker = False
        self._starting_in_worker = threading.Lock()
        self._instance = instance
        self._handles_signals = handle_signals
        self._table = ServiceTable(self._process, Path(cache_dir).absolute() if cache_dir else None)
        self._services: weakref.WeakValueDictionary[str, Service] = weakref.WeakValueDictionary()
        self._is_closed = False
        self._reset()
        _lifecycle.add(self)

    @property
    def instance(self) -> Instance | None:
        """The instance, with the default address and ID for this client's endpoints."""
        return self._instance

    def serve(self, handler: type[BaseHTTPRequestHandler], *, grace: float = 60) -> None:
        """Serves HTTP, registers the instance and counts its requests. Call it in the main thread.

        It listens on QUORATE_LISTEN, or else on the instance's address. After SIGTERM or SIGINT, it drains the
        instance, gives requests in progress `grace` seconds to finish, and closes the client.
        """
        authority = os.environ.get("QUORATE_LISTEN") or self._require_instance().authority
        server = Server(authority, handler, self._disconnects)
        try:
            with ShutdownSignals() as signals:
                self.register()
                signals.wait()
        finally:
            exit = exit_after(sys.exc_info()[1], UNKNOWN)
            self._drain(exit, None)
            server.stop(grace)
            self._close(exit, None)

    def register(self) -> None:
        """Keeps the instance registered until it is drained or the client is closed.

        Raises QuorateError if the cluster rejects the instance. If no member responds, it retries in the background.
        """
        if _uwsgi.is_loader():
            self._require_instance()
            self._registers_in_worker = True
        else:
            self._await_registration(self._start_registration())

    async def aregister(self) -> None:
        """Like `register`, but does not block the event loop."""
        await asyncio.to_thread(self._await_registration, self._start_registration())

    def service(self, name: str) -> Service:
        """Returns the service "namespace/name", without blocking. The result is valid until the client is closed.

        A service that has been empty and unused for 10 minutes is not watched until it is used again.
        """
        self._table.use(name)
        with self._lock:
            return self._services.setdefault(name, Service(self._process, self._table, name))

    def watch(
        self, name: str, parse: Callable[[bytes], T], *, cache_file: str | os.PathLike[str] | None = None
    ) -> Document[T]:
        """Follows the document "namespace/key" until the client is closed, and takes part in its canary releases.

        `parse` converts each version, or raises an exception to reject it. `cache_file` keeps the last valid stable
        version, for a start without the cluster. Raises QuorateError if there is no valid value within 30 s.
        """
        self._start_in_worker()
        document = Document(self._process, name, parse, Path(cache_file).absolute() if cache_file else None)
        with self._process.polling():
            document._await_first_value()
        return document

    async def awatch(
        self, name: str, parse: Callable[[bytes], T], *, cache_file: str | os.PathLike[str] | None = None
    ) -> Document[T]:
        """Like `watch`, but does not block the event loop."""
        return await asyncio.to_thread(lambda: self.watch(name, parse, cache_file=cache_file))

    def count(self, calls: int = 1, errors: int = 0) -> None:
        """Counts requests and how many of them failed, for canary analysis. Servers and middleware do this for you."""
        if not (isinstance(calls, int) and isinstance(errors, int) and 0 <= errors <= calls):
            raise ValueError("calls and errors must be integers, with errors between 0 and calls")
        self._process.counts.add(int(calls), int(errors))

    def count_rpc(self, method: str, handler: Any) -> Any:
        """Counts one call of a grpc or grpc.aio server, for canary analysis. Call it in the server's first interceptor.

        `handler` is the result of the interceptor's continuation. Return the result of this method in its place.
        """
        return _rpc.counted(self._disconnects, method, handler)

    def drain(self, timeout: float | None = None) -> None:
        """Drains and deregisters the instance. Keep serving until this returns. Watches continue."""
        self._drain(None, timeout)

    async def adrain(self, timeout: float | None = None) -> None:
        """Like `drain`, but does not block the event loop."""
        await asyncio.to_thread(self._drain, None, timeout)

    def close(self, timeout: float | None = None) -> None:
        """Drains the instance, reports the exit, and ends all threads and connections, within `timeout` seconds.

        By default it lasts as long as the drain needs, and gives up after 7 s without a response from the cluster.
        """
        self._close(exit_after(sys.exc_info()[1], UNKNOWN), timeout)

    async def aclose(self, timeout: float | None = None) -> None:
        """Like `close`, but does not block the event loop."""
        await self._aclose(exit_after(sys.exc_info()[1], UNKNOWN), timeout)

    def __enter__(self) -> "Client":
        return self

    def __exit__(self, *exc_info: object) -> None:
        self._close(_exit_of_block(exc_info), None)

    async def __aenter__(self) -> "Client":
        return self

    async def __aexit__(self, *exc_info: object) -> None:
        await self._aclose(_exit_of_block(exc_info), None)

    @property
    def _is_registered(self) -> bool:
        return self._registration is not None

    def _reset(self) -> None:
        self._lock = threading.Lock()
        # Makes concurrent calls of drain and close wait for the first.
        self._ending = threading.RLock()
        self._registration: Registration | None = None
        self._is_cut_off = False
        self._table.reset()
        self._disconnects = Disconnects(self._process.counts.add_served)

    def _after_fork(self) -> None:
        if self._registration:
            self._registration.abandon()
        self._disconnects.abandon()
        self._reset()
        self._process.after_fork()

    def _before_patch(self) -> None:
        if self._registration:
            self._registration.suspend()
        self._process.suspend()

    def _after_patch(self) -> None:
        registration = self._registration
        self._reset()
        self._process.resume()
        if registration:
            self._registration = registration.resume(self._process.control)

    def _start_in_worker(self) -> None:
        """uWSGI's fork hook calls this. So does every use of the client, because a program can replace that hook."""
        if self._awaits_worker and not _uwsgi.is_loader() and self._starting_in_worker.acquire(blocking=False):
            self._awaits_worker = False
            if not self._is_closed:
                self._reset()
                self._process.catch_up()
                if self._registers_in_worker and _uwsgi.api.worker_id():
                    self.register()

    def _start_registration(self) -> Registration:
        self._start_in_worker()
        if self._handles_signals and (server := _lifecycle.undrainable_server()):
            log.error(
                "%s stops serving before the instance can be drained, so restarts will fail requests; "
                "start it with `quorate run` instead of calling register()",
                server,
            )
        with self._lock:
            if self._is_closed:
                raise QuorateError("the client is closed", reason="CANCELLED")
            # An ASGI server starts to listen only after the application has started.
            self._registration = registration = self._registration or Registration(
                self._process.control, self._require_instance(), self._endpoints, is_listening=not _is_in_event_loop()
            )
        if self._handles_signals:
            # The server has installed its own handlers by now.
            _lifecycle.intercept(signal.SIGTERM)
            _lifecycle.intercept(signal.SIGINT)
        return registration

    def _await_registration(self, registration: Registration) -> None:
        try:
            registration.await_result(lambda: self._process.is_in_outage)
        except QuorateError:
            self._registration = None
            raise

    def _drain(self, exit: Exit | None, timeout: float | None) -> None:
        end = _deadline(timeout)
        if exit:
            self._process.announce(exit)
        if self._ending.acquire(timeout=-1 if end == math.inf else max(0, timeout or 0)):
            try:
                if self._registration:
                    self._is_cut_off = not self._registration.end(end, exit is not None and exit.cause == "crash")
                    self._registration = None
            finally:
                self._ending.release()

    def _close(self, exit: Exit, timeout: float | None) -> None:
        end = _deadline(timeout)
        self._drain(exit, timeout)
        self._is_closed = True
        self._disconnects.close()
        self._process.close(min(end, _deadline(0 if self._is_cut_off else LEAVE_SECONDS)))
        _lifecycle.remove(self)

    async def _aclose(self, exit: Exit, timeout: float | None) -> None:
        await asyncio.to_thread(self._close, exit, timeout)
        # Only this thread can restore the signal handlers.
        _lifecycle.remove(self)

    def _require_instance(self) -> Instance:
        if not self._instance:
            raise ValueError("pass an instance to Client() in order to register")
        return self._instance


def _consumer_of(me: Instance | None) -> str:
    if me:
        return json.dumps({"service": me.service, "instance": me.id, "zone": me.zone, "version": me.version})
    return os.environ.get("QUORATE_CONSUMER") or f"{socket.gethostname()}-{os.getpid()}"


def _deadline(seconds: float | None) -> float:
    return math.inf if seconds is None else time.monotonic() + seconds


def _exit_of_block(exc_info: tuple[object, ...]) -> Exit:
    return exit_after(next((each for each in exc_info if isinstance(each, BaseException)), None), ORDERLY)


def _is_in_event_loop() -> bool:
    try:
        return asyncio.get_running_loop() is not None
    except RuntimeError:
        return False
