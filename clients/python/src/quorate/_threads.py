"""Background tasks: threads, or greenlets once gevent has patched the standard library."""

import importlib
import sys
import threading
from collections.abc import Callable
from typing import Any

_PREFIX = "quorate "


class Task:
    """Starts at once. That is safe in a signal handler and in a fork hook, where a greenlet must not yield."""

    def __init__(self, name: str, run: Callable[[], object]) -> None:
        self._run = run
        self._is_done = threading.Event()
        self._greenlet: Any = None
        if is_green():
            self._greenlet = sys.modules["gevent"].spawn_raw(self._main)
        else:
            threading.Thread(target=self._main, name=_PREFIX + name, daemon=True).start()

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
            self._is_done.set()


def join_all(seconds: float) -> None:
    """Waits until the threads of ended tasks have left the interpreter."""
    for thread in threading.enumerate():
        if thread.name.startswith(_PREFIX) and thread is not threading.current_thread():
            thread.join(seconds)


def is_green() -> bool:
    is_patched = getattr(sys.modules.get("gevent.monkey"), "is_module_patched", None)
    return bool(is_patched and is_patched("threading"))


def unpatched(module: str, name: str) -> Any:
    monkey = sys.modules.get("gevent.monkey")
    return monkey.get_original(module, name) if monkey else getattr(sys.modules[module], name)


def subscribe_to_gevent(listener: Callable[[Any], None]) -> None:
    """Subscribes to the events of monkey-patching, if the program has imported gevent."""
    if "gevent" in sys.modules:
        subscribers = importlib.import_module("gevent.events").subscribers
        if listener not in subscribers:
            subscribers.append(listener)
