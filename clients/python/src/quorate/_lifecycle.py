"""Follows what happens to the whole process: termination signals, forks, monkey-patching and its exit."""

import atexit
import os
import signal
import sys
import threading
import time
import traceback
from collections.abc import Callable
from contextlib import suppress
from functools import cache, partial
from types import FrameType
from typing import Any, Protocol

from . import _exit_status, _gunicorn_master, _threads, _uwsgi
from ._process import ORDERLY, UNKNOWN, Exit, Process
from ._threads import Task
from ._wrap import wrap

# A process manager may signal a worker directly and again through its parent. Only a later signal means "do not wait".
REPEAT_SECONDS = 2
# Once the interpreter exits, nothing serves requests any more, so a long drain would be of no use.
EXIT_SECONDS = 5
# These modules fork in Python in order to run another program. Their child exits if that program is missing.
_SPAWNERS = ("os", "gevent.subprocess", "ptyprocess.ptyprocess")
# These modules end a child of multiprocessing with os._exit. In recent versions, they run its exit hooks first.
_CHILD_RUNNERS = ("multiprocessing.popen_fork", "multiprocessing.forkserver")


class OpenClient(Protocol):
    """A client that is open."""

    _handles_signals: bool
    _process: Process

    @property
    def _is_registered(self) -> bool: ...

    def _drain(self, exit: Exit | None, timeout: float | None) -> None: ...

    def _close(self, exit: Exit, timeout: float | None) -> None: ...

    def _after_fork(self) -> None: ...

    def _before_patch(self) -> None: ...

    def _after_patch(self) -> None: ...

    def _start_in_worker(self) -> None: ...


_clients: list[OpenClient] = []
# What is known about the end of the process, whatever exception it may cause.
_known_exit: Exit | None = None
_suspended_for_patch: list[OpenClient] = []
_exit_now = os._exit


def add(client: OpenClient) -> None:
    _clients.append(client)
    _add_hooks()
    _threads.subscribe_to_gevent(_on_gevent_event)
    _gunicorn_master.unblock()
    if client._handles_signals:
        intercept(signal.SIGTERM)


def remove(client: OpenClient) -> None:
    if client in _clients:
        _clients.remove(client)
    if not _clients:
        for number in (signal.SIGTERM, signal.SIGINT):
            if isinstance(handler := signal.getsignal(number), _Interceptor):
                _set_handler(number, handler.previous)


def note(exit: Exit) -> None:
    """Records why the process ends. A crash takes precedence. This is safe in a signal handler."""
    global _known_exit
    if not _known_exit or exit.cause == "crash":
        _known_exit = exit


def exit_after(error: BaseException | None, otherwise: Exit) -> Exit:
    """Classifies the end of the process. Exception messages are left out, because they may quote a secret."""
    if _known_exit:
        return _known_exit
    if isinstance(error, SystemExit):
        status = error.code if isinstance(error.code, int) else int(error.code is not None)
        return _exit_with(status)
    if isinstance(error, KeyboardInterrupt):
        return ORDERLY
    if isinstance(error, Exception):
        return Exit("crash", type(error).__name__)
    return UNKNOWN if error else otherwise


def close_all(otherwise: Exit, error: BaseException | None) -> None:
    for client in [*_clients]:
        client._close(exit_after(error, otherwise), EXIT_SECONDS)


def intercept(number: int) -> None:
    """Puts a handler in front of the current one. Only the main thread can."""
    current = signal.getsignal(number)
    # Ctrl-C shows as KeyboardInterrupt, and asyncio and debuggers rely on finding that handler.
    is_taken = current in (None, signal.SIG_IGN, signal.default_int_handler) or isinstance(current, _Interceptor)
    if not is_taken and not _uwsgi.api:
        _set_handler(number, _Interceptor(current))


def undrainable_server() -> str:
    """Returns the name of this process's server if it stops listening without a signal that Python could delay."""
    if _uwsgi.api:
        return "uWSGI"
    multiprocessing = sys.modules.get("multiprocessing")
    if multiprocessing and multiprocessing.parent_process():
        return next((name for name in ("Hypercorn", "Granian") if name.lower() in sys.modules), "")
    return ""


class _Interceptor:
    """Delays a termination signal until the instance is drained, because servers stop listening on it."""

    def __init__(self, previous: Any) -> None:
        self.previous = previous
        self._backlog = _gunicorn_master.Backlog(master) if (master := _gunicorn_master.find()) else None
        self._pid = 0
        self._received_at = 0.0
        self._is_ready = False
        self._is_forwarded = False

    def __call__(self, number: int, frame: FrameType | None) -> None:
        if self._pid != os.getpid():
            self._pid, self._received_at = os.getpid(), time.monotonic()
            self._is_ready = self._is_forwarded = False
            note(ORDERLY)
            clients = [each for each in _clients if each._handles_signals]
            is_fatal = self.previous == signal.SIG_DFL
            if (is_fatal and clients) or any(each._is_registered for each in clients):
                # An event loop learns of the signal through a pipe, which no handler can delay.
                self._is_forwarded = _belongs_to_loop(self.previous)
                Task("shutdown", partial(self._prepare, number, clients, is_fatal))
                if not self._is_forwarded:
                    return
        elif not (self._is_ready or self._is_forwarded) and time.monotonic() - self._received_at < REPEAT_SECONDS:
            return
        self._is_forwarded = True
        if callable(self.previous):
            self.previous(number, frame)
        else:
            signal.signal(number, signal.SIG_DFL)
            signal.raise_signal(number)
            # The kernel drops that signal for process 1 of a container.
            _exit_now(128 + number)

    def _prepare(self, number: int, clients: list[OpenClient], is_fatal: bool) -> None:
        try:
            for client in clients:
                (client._close if is_fatal else client._drain)(ORDERLY, None)
            if self._backlog:
                self._backlog.outwait()
        finally:
            self._is_ready = True
            if not self._is_forwarded:
                _signal_main_thread(number)


def _belongs_to_loop(handler: Any) -> bool:
    owner = type(getattr(handler, "__self__", None)).__module__ + " " + str(getattr(handler, "__module__", ""))
    return "asyncio.unix_events" in owner or "uvloop" in owner


def _signal_main_thread(number: int) -> None:
    # Under gevent, this is the main thread, and `ident` is that of a greenlet.
    if hasattr(signal, "pthread_kill") and not _threads.is_green():
        signal.pthread_kill(threading.main_thread().ident or 0, number)
    else:
        signal.raise_signal(number)


def _set_handler(number: int, handler: Any) -> None:
    """Does nothing outside the main thread."""
    with suppress(ValueError):
        signal.signal(number, handler)


def _exit_with(status: int) -> Exit:
    # Celery's pool has statuses for a child that it recycles, and for one that it ends with SIGTERM.
    pool = sys.modules.get("billiard.pool")
    if status == 0 or (pool and status in (pool.EX_RECYCLE, signal.SIGTERM - 256)):
        return ORDERLY
    return Exit("crash", f"exit status {int(status)}")


def _caller() -> str:
    """Returns the module that called the current function, or "" if the interpreter did."""
    frame = sys._getframe(1).f_back
    return str(frame.f_globals.get("__name__")) if frame else ""


def _report_and_exit(exit_now: Callable[[int], None], status: int) -> None:
    """Replaces os._exit, with which forked children end, and which runs no hook."""
    try:
        if (caller := _caller()) in _SPAWNERS:
            return
        # A program that calls this does not want to wait for a drain. Canary analysis sees that the instance is lost.
        if clients := [each for each in _clients if caller in _CHILD_RUNNERS or not each._is_registered]:
            # A pool may terminate a child that has announced its end.
            _set_handler(signal.SIGTERM, signal.SIG_IGN)
            exit = _known_exit or _exit_with(status)
            # The caller may be a signal handler that has interrupted the holder of a lock.
            for task in [Task("exit", partial(each._close, exit, EXIT_SECONDS)) for each in clients]:
                task.join(EXIT_SECONDS)
    finally:
        exit_now(status)


def _note_and_print(print_exc: Callable[..., None], *args: Any, **options: Any) -> None:
    """Replaces traceback.print_exc, the only place where multiprocessing reveals the exception that ends a child."""
    if _caller() == "multiprocessing.process":
        note(exit_after(sys.exc_info()[1], UNKNOWN))
    print_exc(*args, **options)


def _at_exit() -> None:
    if _uwsgi.api:
        # uWSGI runs no hook in a worker that ends during a request.
        close_all(ORDERLY, _uwsgi.load_error())
    elif _caller() not in _CHILD_RUNNERS:
        close_all(UNKNOWN, _exit_status.cause())


@cache
def _add_hooks() -> None:
    wrap(os, "_exit", _report_and_exit)
    wrap(traceback, "print_exc", _note_and_print)
    _exit_status.add_hooks()
    if _uwsgi.api:
        _uwsgi.add_hooks(_after_uwsgi_fork, _at_exit)
        wrap(sys, "excepthook", _on_uwsgi_exception)


def _on_gevent_event(event: Any) -> None:
    """Replaces threads with greenlets if gevent patches a process that has a client already."""
    name = type(event).__name__
    if name == "GeventWillPatchAllEvent" and not _threads.is_green():
        for client in _clients:
            if not client._process.is_suspended:
                client._before_patch()
                _suspended_for_patch.append(client)
        _threads.join_all(0.1)
    elif name == "GeventDidPatchAllEvent":
        _gunicorn_master.unblock()
        while _suspended_for_patch:
            _suspended_for_patch.pop()._after_patch()


def _after_uwsgi_fork() -> None:
    for client in [*_clients]:
        client._start_in_worker()


def _on_uwsgi_exception(previous: Callable[..., object], kind: type, error: BaseException, frames: object) -> None:
    """A master that cannot load the application runs no exit hook."""
    previous(kind, error, frames)
    if _uwsgi.is_loader():
        for client in _clients:
            with client._process.polling():
                client._process.announce(exit_after(error, UNKNOWN))


def _before_fork() -> None:
    for client in _clients:
        client._process.counts.before_fork()


def _after_fork() -> None:
    global _known_exit
    _known_exit = None
    for client in _clients:
        client._after_fork()


atexit.register(_at_exit)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=_before_fork, after_in_child=_after_fork)
