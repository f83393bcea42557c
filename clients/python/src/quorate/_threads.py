"""Background tasks: threads, or greenlets once gevent has patched the standard library."""

import importlib.util
import os
import sys
import threading
import time
from collections import deque
from collections.abc import Callable
from contextlib import suppress
from typing import Any

# The threads of the tasks that have ended last.
_ended: deque[threading.Thread] = deque(maxlen=64)


class Task:
    """Starts at once. That is safe in a signal handler and in a fork hook, where a greenlet must not yield."""

    def __init__(self, name: str, run: Callable[[], object]) -> None:
        self._run = run
        self._is_done = threading.Event()
        self._greenlet: Any = None
        if is_green():
            self._greenlet = sys.modules["gevent"].spawn_raw(self._main)
        else:
            threading.Thread(target=self._main, name=f"quorate {name}", daemon=True).start()

    def join(self, seconds: float) -> bool:
        """Returns True if the task has ended."""
        return self._is_done.wait(max(0, seconds))

    def abandon(self) -> None:
        """Ends a forked child's copy of the task. Unlike a thread, a greenlet survives a fork."""
        if (greenlet := self._greenlet) is not None and not greenlet.dead:
            # A greenlet that ends switches to its parent, and the hub would run the program's other greenlets.
            hub, greenlet.parent = greenlet.parent, sys.modules["gevent"].getcurrent()
            greenlet.throw()
            greenlet.parent = hub

    def _main(self) -> None:
        try:
            self._run()
        finally:
            if self._greenlet is None:
                _ended.append(threading.current_thread())
            self._is_done.set()


def join_all(seconds: float) -> None:
    """Waits until the threads of stopped tasks are gone, so that the process can fork.

    After `Thread.join` has returned, a thread still runs OpenSSL's destructor. A child that inherits its lock hangs.
    """
    end = time.monotonic() + seconds
    for thread in threading.enumerate():
        if thread.name.startswith("quorate ") and thread is not threading.current_thread():
            thread.join(max(0, end - time.monotonic()))
    if not os.path.exists(f"/proc/self/task/{threading.get_native_id()}"):
        time.sleep(0.05)
    while _ended:
        path = f"/proc/self/task/{_ended.pop().native_id}"
        while os.path.exists(path) and time.monotonic() < end:
            time.sleep(0.001)


def is_green() -> bool:
    is_patched = getattr(sys.modules.get("gevent.monkey"), "is_module_patched", None)
    return bool(is_patched and is_patched("threading"))


def unpatched(module: str, name: str) -> Any:
    monkey = sys.modules.get("gevent.monkey")
    return monkey.get_original(module, name) if monkey else getattr(sys.modules[module], name)


def subscribe_to_gevent(listener: Callable[[Any], None]) -> None:
    """Subscribes to the events of monkey-patching, if gevent is installed. The program may import it only later."""
    with suppress(ImportError):
        if "gevent" in sys.modules or importlib.util.find_spec("gevent"):
            # gevent publishes its events through this small package. Importing gevent itself has side effects.
            subscribers = importlib.import_module("zope.event").subscribers
            if listener not in subscribers:
                subscribers.append(listener)
