"""Hooks that tell Gunicorn's routine replacement of a worker from a crash. Import them in gunicorn.conf.py."""

import os
import sys
from typing import Any

from . import _lifecycle
from ._process import UNKNOWN, Exit

__all__ = ["worker_abort", "worker_exit"]


def worker_abort(worker: Any) -> None:
    """Gunicorn calls this in a worker that has timed out. Such a worker may still exit with status 0."""
    _lifecycle.note(Exit("crash", "worker timeout"))


def worker_exit(server: Any, worker: Any) -> None:
    """Gunicorn calls this in a worker as it exits, and sometimes in the master."""
    if worker.pid == os.getpid():
        _lifecycle.close_all(UNKNOWN, sys.exc_info()[1])
