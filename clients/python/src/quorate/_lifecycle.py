"""Follows what happens to the whole process: termination signals, forks and the exit of the interpreter."""

import atexit
import os
import signal
import sys
import threading
import time
from types import FrameType
from typing import Any, Protocol

from ._process import Exit

ORDERLY = Exit("orderly")
UNKNOWN = Exit("unknown")
# A process manager may signal a worker directly and again through its parent. Only a later signal means "do not wait".
REPEAT_SECONDS = 2
# Once the interpreter exits, nothing serves requests any more, so a long drain would be of no use.
EXIT_SECONDS = 5


class OpenClient(Protocol):
    """A client that is open."""

    _handles_signals: bool

    @property
    def _is_registered(self) -> bool: ...

    def _drain(self, exit: Exit | None, timeout: float | None) -> None: ...

    def _close(self, exit: Exit, timeout: float | None) -> None: ...

    def _after_fork(self) -> None: ...


_clients: list[OpenClient] = []
# What is known about the end of the process, whatever exception it may cause.
_known_exit: Exit | None = None
_finalized_pid = 0


def add(client: OpenClient) -> None:
    _clients.append(client)
    if client._handles_signals:
        intercept(signal.SIGTERM)


def remove(client: OpenClient) -> None:
    if client in _clients:
        _clients.remove(client)
    if not _clients and _is_main_thread():
        for number in (signal.SIGTERM, signal.SIGINT):
            if isinstance(handler := signal.getsignal(number), _Interceptor):
                signal.signal(number, handler.previous)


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
        return Exit("crash", f"exit status {int(status)}") if status else ORDERLY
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
    if _is_main_thread() and not is_taken:
        signal.signal(number, _Interceptor(current))


def watch_multiprocessing() -> None:
    """A child that multiprocessing has forked exits without running atexit functions."""
    global _finalized_pid
    if "multiprocessing.util" in sys.modules and _finalized_pid != os.getpid():
        import multiprocessing.util

        if multiprocessing.parent_process():
            _finalized_pid = os.getpid()
            multiprocessing.util.Finalize(None, lambda: close_all(ORDERLY, sys.exc_info()[1]), exitpriority=0)


class _Interceptor:
    """Delays a termination signal until the instance is drained, because servers stop listening on it."""

    def __init__(self, previous: Any) -> None:
        self.previous = previous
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
                threading.Thread(target=self._prepare, args=(number, clients, is_fatal), daemon=True).start()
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

    def _prepare(self, number: int, clients: list[OpenClient], is_fatal: bool) -> None:
        try:
            for client in clients:
                (client._close if is_fatal else client._drain)(ORDERLY, None)
        finally:
            self._is_ready = True
            if not self._is_forwarded:
                _signal_main_thread(number)


def _belongs_to_loop(handler: Any) -> bool:
    owner = type(getattr(handler, "__self__", None)).__module__ + " " + str(getattr(handler, "__module__", ""))
    return "asyncio.unix_events" in owner or "uvloop" in owner


def _signal_main_thread(number: int) -> None:
    if hasattr(signal, "pthread_kill"):
        signal.pthread_kill(threading.main_thread().ident or 0, number)
    else:
        signal.raise_signal(number)


def _is_main_thread() -> bool:
    return threading.current_thread() is threading.main_thread()


def _after_fork() -> None:
    global _known_exit
    _known_exit = None
    for client in _clients:
        client._after_fork()


# The status of sys.exit() is not visible here, so only an uncaught exception is known.
atexit.register(lambda: close_all(UNKNOWN, getattr(sys, "last_value", None)))
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_after_fork)
