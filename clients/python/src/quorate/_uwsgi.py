"""uWSGI forks and handles signals in C, without telling the interpreter.

It does not even hold the GIL as it forks, so a background thread in the master could deadlock a new worker.
"""

import importlib
import os
import sys
from collections.abc import Callable
from contextlib import suppress
from typing import Any

# The server creates this module before it loads the application.
api: Any = sys.modules["uwsgi"] if hasattr(sys.modules.get("uwsgi"), "masterpid") else None


def is_loader() -> bool:
    """Returns True in the process that loads the application in order to fork the workers."""
    return bool(api) and api.worker_id() == 0 and api.masterpid() in (0, os.getpid())


def lacks_threads() -> bool:
    return bool(api) and not api.has_threads


def add_hooks(after_fork: Callable[[], None], at_exit: Callable[[], None]) -> None:
    # This module would replace our hook if the application imported it later. It raises an exception without a master.
    with suppress(Exception):
        importlib.import_module("uwsgidecorators")
    api.post_fork_hook = _in_turn(after_fork, getattr(api, "post_fork_hook", None))
    api.atexit = _in_turn(getattr(api, "atexit", None), at_exit)


def load_error() -> BaseException | None:
    """Returns the exception that kept the application from loading. One from a request does not end a worker."""
    traceback = getattr(sys, "last_traceback", None)
    return sys.last_value if traceback and traceback.tb_frame.f_code.co_name == "<module>" else None


def _in_turn(*hooks: Callable[[], None] | None) -> Callable[[], None]:
    def run() -> None:
        for hook in filter(None, hooks):
            hook()

    return run
