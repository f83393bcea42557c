"""Gunicorn has no API for what a drain and gevent need from its master, so this module reads the master's internals."""

import os
import select
import socket
import struct
import sys
import time
import traceback
from contextlib import suppress
from functools import cache
from importlib import import_module
from operator import attrgetter
from typing import Any

from . import _threads
from ._errors import log

# How long the workers get to shorten the queue of connections after a drain, and to empty it.
STALL_SECONDS = 10
BACKLOG_SECONDS = 30
_TABLES = {socket.AF_INET: "/proc/net/tcp", socket.AF_INET6: "/proc/net/tcp6"}
_LISTEN_STATE = "0A"
_RESETS = "a stop may reset connections that wait for a worker"


def find() -> Any:
    """Returns the master if this process is one, and is running a hook or loading the application. Otherwise None."""
    is_in_gunicorn = False
    for frame, _ in traceback.walk_stack(sys._getframe()):
        module = str(frame.f_globals.get("__name__"))
        is_in_gunicorn |= module.startswith("gunicorn.")
        if module == "gunicorn.arbiter" and (master := frame.f_locals.get("self")):
            # A worker has its master's stack. The master has no `pid` until it has loaded the application.
            return master if getattr(master, "pid", os.getpid()) == os.getpid() else None
    if is_in_gunicorn and not hasattr(sys.modules.get("gunicorn.arbiter"), "Arbiter"):
        _warn_of_missing("gunicorn.arbiter.Arbiter", f"{_RESETS}, and gevent may stall the master")
    return None


def unblock() -> None:
    """Replaces the queue on which the master waits for signals, if gevent has patched the process since its creation.

    The native queue never yields to a greenlet, so the master would neither follow changes nor renew its lease.
    """
    if not _threads.is_green() or not (master := find()):
        return
    signals: Any = getattr(master, "SIG_QUEUE", None)
    if isinstance(signals, _threads.unpatched("queue", "SimpleQueue")):
        master.SIG_QUEUE = import_module("gevent.queue").Queue()
        while not signals.empty():
            master.SIG_QUEUE.put(signals.get())
    # Before version 24, this is a list, and the master waits in select().
    elif not isinstance(signals, list) and not hasattr(signals, "put_nowait"):
        _warn_of_missing(
            "Arbiter.SIG_QUEUE",
            "gevent may stall the master until its instance expires; call monkey.patch_all() in gunicorn.conf.py",
        )


class Backlog:
    """The connections that wait for a worker. Gunicorn's shutdown would reset them.

    They queue while every worker is busy, or while the master replaces workers that got a termination signal too.
    """

    def __init__(self, master: Any) -> None:
        self._master = master
        for name in ("LISTENERS", "cfg.reuse_port", "cfg.address"):
            try:
                attrgetter(name)(master)
            except AttributeError:
                _warn_of_missing(f"Arbiter.{name}", _RESETS)

    def outwait(self) -> None:
        started = shortened_at = time.monotonic()
        # After a second signal, the master closes its sockets.
        with suppress(OSError, ValueError, AttributeError):
            shortest = queued = self._size()
            while queued:
                if queued < shortest:
                    shortest, shortened_at = queued, time.monotonic()
                if time.monotonic() >= min(shortened_at + STALL_SECONDS, started + BACKLOG_SECONDS):
                    log.warning("Gunicorn's workers have not accepted all queued connections, so requests may fail")
                    return
                time.sleep(0.02)
                queued = self._size()

    def _size(self) -> int:
        if (sockets := self._master.LISTENERS) or not self._master.cfg.reuse_port:
            return len(select.select(sockets, [], [], 0)[0])
        # From version 24, `reuse_port` gives each worker its own socket, and the master none.
        if not os.path.exists(_TABLES[socket.AF_INET]):
            _warn_once(f"this system does not show the queues of Gunicorn's workers with reuse_port, so {_RESETS}")
            return 0
        return sum(_queued_at(*each[:2]) for each in self._master.cfg.address if isinstance(each, tuple))


def _queued_at(host: str, port: int) -> int:
    """Adds up the queues of the sockets that are bound to exactly this address."""
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    packed = socket.inet_pton(family, _resolve(host.partition("%")[0], family))
    # The kernel prints an address as 32-bit words in the host's byte order.
    wanted = "".join(f"{word:08X}" for (word,) in struct.iter_unpack("=I", packed)) + f":{port:04X}"
    queued = 0
    with open(_TABLES[family]) as table:
        next(table)
        for line in table:
            _, local, _, state, queues, *_ = line.split()
            # Listening sockets come first, and a busy host has very many others.
            if state != _LISTEN_STATE:
                break
            if local == wanted:
                queued += int(queues.partition(":")[2], 16)
    return queued


@cache
def _resolve(host: str, family: socket.AddressFamily) -> str:
    return str(socket.getaddrinfo(host or None, 0, family, socket.SOCK_STREAM, flags=socket.AI_PASSIVE)[0][4][0])


def _warn_of_missing(internal: str, effect: str) -> None:
    version = getattr(sys.modules.get("gunicorn"), "__version__", "of this version")
    _warn_once(f"Gunicorn {version} has no {internal}, which this library uses, so {effect}")


@cache
def _warn_once(message: str) -> None:
    log.warning("%s", message)
