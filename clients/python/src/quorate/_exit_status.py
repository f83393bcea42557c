"""Works out how the program has ended, which Python does not tell an exit hook."""

import opcode
import signal
import sys
import threading
from collections.abc import Callable
from types import FrameType
from typing import Any

from ._wrap import wrap

# A program's own signal handler may end with these statuses, which do not mean that it has failed.
_SIGNAL_STATUSES = (128 + signal.SIGINT, 128 + signal.SIGTERM)

_main_frame: FrameType | None = None
_requested: SystemExit | None = None
_has_lost_thread = False
_is_fork_server = False


def add_hooks() -> None:
    global _main_frame, _is_fork_server
    wrap(sys, "exit", _note_and_exit)
    wrap(threading, "excepthook", _note_thread_exception)
    frame = sys._current_frames().get(threading.main_thread().ident or 0)
    while frame:
        if frame.f_code.co_name == "<module>" and frame.f_globals.get("__name__") == "__main__":
            _main_frame = frame
        _is_fork_server |= frame.f_globals.get("__name__") == "multiprocessing.forkserver"
        frame = frame.f_back


def cause() -> BaseException | None:
    """Returns the exception that ended the program, SystemExit(0) after its last line, or None if that is unknown."""
    if isinstance(uncaught := getattr(sys, "last_value", None), BaseException):
        return uncaught
    # A fork server that has imported the program ends with `raise SystemExit` once its parent has gone.
    ending = SystemExit(0) if _has_returned() or _is_fork_server else _requested
    # A program whose worker thread has died also ends with status 0.
    return None if ending and not ending.code and _has_lost_thread else ending


def _has_returned() -> bool:
    """A frame that has ended still knows its last instruction."""
    frame = _main_frame
    return frame is not None and opcode.opname[frame.f_code.co_code[frame.f_lasti]].startswith("RETURN_")


def _note_and_exit(exit: Callable[[Any], None], status: Any = None, /) -> None:
    global _requested
    if threading.current_thread() is threading.main_thread():
        _requested = None if status in _SIGNAL_STATUSES else SystemExit(status)
    exit(status)


def _note_thread_exception(previous: Callable[[Any], object], arguments: Any) -> None:
    global _has_lost_thread
    _has_lost_thread |= arguments.exc_type is not SystemExit
    previous(arguments)
