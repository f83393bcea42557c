import asyncio
import base64
import inspect
import os
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any, Generic, NamedTuple, TypeVar

from ._cache import Cache, read_document, replace_file, write_document
from ._errors import QuorateError, failure_of, log
from ._instance import check_name
from ._process import RECHECK_SECONDS, Process
from ._threads import Task

T = TypeVar("T")

FIRST_VALUE_SECONDS = 30
SAVE_SECONDS = 5


class _Version(NamedTuple):
    number: int
    body: bytes
    is_canary: bool = False
    revision: int = 0
    is_secret: bool = False


class Document(Generic[T]):
    """A configuration document. `value` is its last valid version."""

    _value: T
    _kind = "documents"
    _awaits_fresher = False

    def __init__(self, process: Process, name: str, parse: Callable[[bytes], T], cache_file: Path | None) -> None:
        self._process = process
        self._name = check_name(name)
        self._parse = parse
        self._cache_file = cache_file
        self._listeners: list[Callable[[T], object]] = []
        self._tag = ""
        # The version in use, and why the last update is not.
        self._applied: _Version | None = None
        self._error: QuorateError | None = None
        self._rejection = ""
        # True if a listener failed with the version in use, which is then tried again if it is sent again.
        self._has_failed = False
        # The last valid stable version, and its origin if that is the cache file.
        self._stable: tuple[_Version, Cache | None] | None = None
        # Set while the value is from the cache file.
        self._cache: Cache | None = None
        self._create_locks()
        self._load_cache()

    @property
    def value(self) -> T:
        self._process.before_use()
        return self._value

    @value.setter
    def value(self, value: T) -> None:
        self._value = value

    def on_change(self, listener: Callable[[T], object]) -> Callable[[], None]:
        """Calls the listener with each new value, and returns a function that removes it.

        A function runs in a background thread, and a coroutine function in the event loop that is running now. If it
        raises an exception, the version is reported as rejected, which rolls a canary release back.
        """
        entry = _in_loop(listener) if inspect.iscoroutinefunction(listener) else listener
        self._listeners.append(entry)

        def remove() -> None:
            with suppress(ValueError):
                self._listeners.remove(entry)

        return remove

    def close(self) -> None:
        """Stops following the document. `value` keeps its last version."""
        self._process.remove(self)
        self._await_saved(SAVE_SECONDS)

    def _await_first_value(self) -> None:
        end = time.monotonic() + FIRST_VALUE_SECONDS
        try:
            self._process.add(self)
            while (cache := self._cache) and not self._tag and not self._process.is_time_for(cache):
                if self._is_settled.wait(RECHECK_SECONDS):
                    break
            if self._tag:
                self._is_settled.wait(end - time.monotonic())
            # Keep waiting after an invalid version, because the rejection rolls a bad canary back.
            if not self._has_value():
                self._is_final.wait(end - time.monotonic())
            if not self._has_value():
                raise failure_of(f"watch of {self._name}", self._error or self._process.error)
            if cache := self._cache:
                cache.log_use("watch", self._error or self._process.error)
        except BaseException:
            self.close()
            raise

    def _has_value(self) -> bool:
        return cache.is_usable() if (cache := self._cache) else self._applied is not None

    def _check_cache(self) -> None:
        self._has_value()

    def _create_locks(self) -> None:
        self._saving = threading.Lock()
        self._lock = threading.Lock()
        self._next: _Version | QuorateError | None = None
        self._is_idle = threading.Event()
        self._is_idle.set()
        # Set after the first update, and once waiting longer cannot bring a first value.
        self._is_settled = threading.Event()
        self._is_final = threading.Event()

    def _reset(self) -> None:
        # The thread that was applying an update does not exist in the child.
        if not self._is_idle.is_set():
            self._tag, self._applied = "", None
        self._create_locks()
        self._is_settled.set()

    def _report(self) -> dict[str, Any]:
        with self._lock:
            if not self._is_idle.is_set():
                return {"tag": self._tag, "pending": True}
            if self._rejection:
                using = self._applied.number if self._applied else 0
                return {"tag": self._tag, "rejected": self._rejection, "using": using}
            return {"tag": self._tag}

    def _read(self, update: Any) -> _Version:
        if not isinstance(update["version"], int) or not 0 < update["version"] < 1 << 53:
            raise ValueError("invalid version")
        if not isinstance(revision := update["revision"], int):
            raise ValueError("invalid revision")
        body = base64.b64decode(update["value"], validate=True)
        return _Version(update["version"], body, bool(update.get("release")), revision, bool(update.get("secret")))

    def _receive(self, tag: str, content: _Version | QuorateError) -> None:
        with self._lock:
            if tag == self._tag:
                return
            # The program's code gets its own thread, so that it cannot hold up the poll.
            if self._is_idle.is_set():
                Task(self._name, partial(self._apply_all, self._lock))
            self._tag, self._next = tag, content
            self._is_idle.clear()

    def _on_polled(self, stale_seconds: float | None) -> None:
        pass

    def _await_applied(self, seconds: float) -> None:
        self._is_idle.wait(seconds)

    def _await_saved(self, seconds: float) -> None:
        if self._saving.acquire(timeout=seconds):
            self._saving.release()

    def _give_up_waiting(self) -> None:
        self._is_settled.set()
        self._is_final.set()

    def _apply_all(self, lock: threading.Lock) -> None:
        # A greenlet survives a fork, and must leave further updates to its successor.
        while lock is self._lock:
            with self._lock:
                content, self._next = self._next, None
                if content is None:
                    self._is_idle.set()
                    break
            self._apply(content)
            self._is_settled.set()
        self._process.report_soon()

    def _apply(self, content: _Version | QuorateError) -> None:
        if isinstance(content, QuorateError):
            self._error, self._rejection = content, "the document does not exist"
            if content.status == 404:
                log.warning("watch of %s: %s", self._name, self._rejection)
                self._error = QuorateError(self._rejection, reason=content.reason)
            else:
                self._is_final.set()
            return
        self._keep_if_lost(content)
        try:
            self._use(content)
        except BaseException as error:
            text = _without_message(error) if content.is_secret else f"{type(error).__name__}: {error}"
            self._rejection = text.encode(errors="replace").decode()[:256]
            self._error = QuorateError(self._rejection, reason="INVALID_CONFIG")
            log.warning("watch of %s rejected version %s: %s", self._name, content.number, self._rejection)
        else:
            self._error, self._rejection = None, ""
            log.info("watch of %s applied version %s", self._name, content.number)
            # A release may be rolled back while this process is down.
            if not content.is_canary:
                self._stable = content, None
                self._save_cache(content)
            self._is_final.set()

    def _use(self, version: _Version) -> None:
        if self._applied and self._applied.body == version.body and not self._has_failed:
            self._applied, self._cache = version, None
            return
        value = self._parse(version.body)
        self._value, self._applied, self._cache, self._has_failed = value, version, None, True
        for listener in [*self._listeners]:
            if inspect.iscoroutine(result := listener(value)):
                result.close()
                raise TypeError("a listener returned a coroutine; pass the async function itself to on_change")
        self._has_failed = False

    def _load_cache(self) -> None:
        try:
            if self._cache_file and self._cache_file.exists():
                body, cache = read_document(self._process.members, self._name, self._cache_file)
                # A uWSGI worker has its master's first value, and other workers may have saved a later one.
                if not self._applied or (self._applied.body != body and cache.is_usable()):
                    try:
                        self._use(_Version(0, body))
                    except Exception as error:
                        # The file does not say whether it holds a secret.
                        raise ValueError(_without_message(error)) from None
                    self._tag, self._rejection, self._cache = "", "", cache
                    self._stable = _Version(cache.version, body, revision=cache.revision), cache
        except Exception as error:
            log.warning("watch of %s cannot use the cache file %s: %s", self._name, self._cache_file, error)

    def _keep_if_lost(self, arrived: _Version) -> None:
        """Warns if the cluster has gone back to before the stable version, which may now exist only in this process."""
        if not self._stable:
            return
        held, cache = self._stable
        # A document that was purged and created again has a lower version too, but a higher revision.
        if arrived.number >= held.number or arrived.revision >= held.revision:
            return
        self._stable = None
        if cache and not cache.is_usable():
            return
        outcome = "there is no cache file, so no copy is kept"
        if self._cache_file:
            copy = Path(f"{self._cache_file}.lost-{held.revision}")
            try:
                replace_file(copy, held.body)
                outcome = f"keeping a copy in {copy}"
            except OSError as error:
                outcome = f"cannot keep a copy: {error}"
        message = "watch of %s: the cluster has lost version %s, probably in a restore; %s"
        log.warning(message, self._name, held.number, outcome)

    def _save_cache(self, version: _Version) -> None:
        if not self._cache_file:
            return
        try:
            with self._saving:
                members = self._process.members
                write_document(members, self._name, self._cache_file, version.body, version.number, version.revision)
        except OSError as error:
            log.warning("watch of %s cannot write the cache file: %s", self._name, error)


def _without_message(error: BaseException) -> str:
    return f"{type(error).__name__} (message withheld: it may quote a secret)"


def _in_loop(listener: Callable[[T], Any]) -> Callable[[T], object]:
    try:
        loop, pid = asyncio.get_running_loop(), os.getpid()
    except RuntimeError:
        raise RuntimeError("add an async listener from its event loop, or pass a plain function") from None

    def run(value: T) -> None:
        # The loop does not run in a forked child.
        if loop.is_running() and pid == os.getpid():
            asyncio.run_coroutine_threadsafe(listener(value), loop).result()

    return run
