"""One long poll, which carries all subscriptions and reports of this process."""

import math
import os
import secrets
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from typing import Any, NamedTuple, Protocol

from . import _threads, _uwsgi
from ._cache import Cache
from ._channel import Channel, Interrupted
from ._counts import Counts, report_of
from ._errors import NoQuorum, QuorateError, Retries, log, rejection
from ._members import Members, Round, Target
from ._threads import Task

# Short enough to leave an unresponsive member before a drain or canary analysis stops waiting for it.
POLL_SECONDS = 10
# Limits the request rate if a server never holds a poll.
PAUSE_SECONDS = 0.05
# How long the next poll waits for documents to be applied, so that it can confirm them.
APPLY_SECONDS = 0.5
# How long the last poll may take. This covers one unresponsive member.
LEAVE_SECONDS = 5
# A child that runs another program or ends well within this time never contacts the cluster.
FORK_SECONDS = 0.25
# How long a cache waits for the cluster, and the share of one member, so that a dead host cannot use it all.
CACHE_AFTER_SECONDS = 3
STARTUP_ATTEMPT_SECONDS = 1
# The time for one member while picks wait for a fresher list than a stale one.
FRESHER_ATTEMPT_SECONDS = 0.5
# How often a caller that waits for a first value checks whether it should use the cache.
RECHECK_SECONDS = 0.01
MAX_NAMES = {"documents": 256, "services": 1000}


class Exit(NamedTuple):
    """Why the process ends: "orderly", "crash" or "unknown"."""

    cause: str
    reason: str = ""


ORDERLY = Exit("orderly")
UNKNOWN = Exit("unknown")


class Subscription(Protocol):
    _kind: str
    _name: str
    # Set once nothing waits for the first update any more.
    _is_settled: threading.Event

    @property
    def _awaits_fresher(self) -> bool: ...

    def _check_cache(self) -> None:
        """Called when a member has responded, which may show that the cache is from another cluster."""

    def _load_cache(self) -> None: ...

    def _report(self) -> dict[str, Any]:
        """Returns the tag of the last update, and what became of it."""

    def _read(self, update: Any) -> Any:
        """Converts an update's content, and raises an exception if it is malformed."""

    def _receive(self, tag: str, content: Any) -> None:
        """Takes what `_read` returned, or a QuorateError."""

    def _on_polled(self, stale_seconds: float | None) -> None:
        """Called after each response with the age of the member's state, and with None if no member is current."""

    def _give_up_waiting(self) -> None:
        """Called if the cluster has rejected the poll, or the client was closed."""

    def _await_applied(self, seconds: float) -> None: ...

    def _await_saved(self, seconds: float) -> None: ...

    def _reset(self) -> None:
        """Replaces the locks and forgets the tasks, after a fork or monkey-patching."""


_Updates = list[tuple[Subscription, str, Any]]


class Process:
    def __init__(self, members: Members, consumer: str, zone: str, before_use: Callable[[], None]) -> None:
        self.members = members
        self.counts = Counts()
        # Documents and services call this whenever the program uses them.
        self.before_use = before_use
        # Called between polls with their channel, or None if no member is current. Returns True if it has more to do.
        self.tidy: Callable[[Channel | None], bool] = lambda _: False
        self._is_tidying = False
        # A suspended process has no tasks and no connections, and is not listed as a consumer.
        self.is_suspended = False
        self._identity = {"consumer": consumer, "zone": zone}
        self._subscriptions: list[Subscription] = []
        self._retries = Retries("the poll for documents and services")
        # Both last until the next current response.
        self.is_in_outage = self.lacks_quorum = False
        self._obstacle = ""
        self._reset()
        self._check_setup()

    def _reset(self) -> None:
        self._path = f"processes/{os.getpid()}-{secrets.token_hex(6)}"
        self._is_green = _threads.is_green()
        self._lock = threading.Lock()
        self._polls = Channel(self.members)
        # Carries all other requests.
        self.control = Channel(self.members, self._on_failover)
        self._round = Round(self.members)
        self._tasks: list[Task] = []
        # Set while there is something that no poll has carried yet.
        self._is_dirty = threading.Event()
        self._must_wake = threading.Event()
        self._is_stopped = threading.Event()
        self._is_held = False
        # The subscriptions of the last poll that a member has served, and of the last one that was sent.
        self._polled: list[Subscription] | None = None
        self._sent: list[Subscription] | None = None
        self._exit: Exit | None = None
        self._is_leaving = False

    @property
    def error(self) -> QuorateError:
        """Why there is no current response."""
        return self._round.error if self._round.lacks_quorum else self._retries.error or self._round.error

    def is_time_for(self, cache: Cache) -> bool:
        """Returns True once a cache has waited long enough. The others then need not wait again."""
        is_overdue = time.monotonic() - cache.loaded_at >= CACHE_AFTER_SECONDS
        self.is_in_outage |= is_overdue
        return self.is_in_outage

    def check_open(self) -> None:
        if self._is_leaving:
            raise QuorateError("the client is closed", reason="CANCELLED")

    def add(self, subscription: Subscription) -> None:
        with self._lock:
            kind = subscription._kind
            self.check_open()
            if sum(each._kind == kind for each in self._subscriptions) >= MAX_NAMES[kind]:
                raise QuorateError(f"a client follows at most {MAX_NAMES[kind]} {kind}", reason="INVALID_FIELD")
            self._subscriptions = [*self._subscriptions, subscription]
            self._start(0)
        self.report_soon()

    def remove(self, *subscriptions: Subscription) -> None:
        removed = set(subscriptions)
        with self._lock:
            self._subscriptions = [each for each in self._subscriptions if each not in removed]
        self.report_soon()

    def announce(self, exit: Exit) -> None:
        """Reports that the process is ending. It goes on polling, and its silence later is no crash."""
        if not self._exit or (exit.cause == "crash" and self._exit.cause != "crash"):
            self._exit = exit
            if self._must_report_exit():
                self.report_soon()

    def report_soon(self) -> None:
        with self._lock:
            self._is_dirty.set()
            if self._is_held:
                self._must_wake.set()

    def close(self, end: float) -> None:
        """Sends the last poll if that is possible before the deadline, and ends all tasks and connections."""
        if self.is_suspended and self._exit and self._exit.cause == "crash":
            self.is_suspended = False
            self._start(0)
        self._stop(end)
        for each in self._subscriptions:
            each._give_up_waiting()

    def suspend(self) -> None:
        self.announce(ORDERLY)
        self._stop(time.monotonic() + LEAVE_SECONDS)
        self._reset()
        self.is_suspended = True

    def resume(self, delay: float = 0) -> None:
        """Continues the subscriptions under a new process ID."""
        self.is_suspended = False
        self.members.reset()
        self._reset()
        for each in self._subscriptions:
            each._reset()
        self._check_setup()
        self._start(delay)

    def catch_up(self) -> None:
        """Resumes with values of any age, which must not serve a request if there are better ones."""
        self.is_in_outage = False
        for each in self._subscriptions:
            each._load_cache()
        self.resume()
        end = time.monotonic() + CACHE_AFTER_SECONDS
        while self._tasks and self._polled is None and not self.is_in_outage and time.monotonic() < end:
            time.sleep(RECHECK_SECONDS)
        for each in self._subscriptions:
            each._await_applied(_until(end))

    @contextmanager
    def polling(self) -> Iterator[None]:
        """Resumes a suspended process while the program waits for a first value."""
        if was_suspended := self.is_suspended:
            self.resume(FORK_SECONDS)
        try:
            yield
        finally:
            if was_suspended:
                self.suspend()
                _threads.join_all(LEAVE_SECONDS)

    def after_fork(self) -> None:
        """Makes the child a process of its own, with the parent's subscriptions."""
        for task in self._tasks:
            task.abandon()
        self._polls.abandon()
        self.control.abandon()
        # Members keep counts only with documents.
        self.counts.after_fork(bool(self._tasks) and any(each._kind == "documents" for each in self._subscriptions))
        if not self.is_suspended:
            self.resume(FORK_SECONDS)

    def _check_setup(self) -> None:
        """A process that cannot follow its documents rejects every version, so that no release relies on it."""
        if _uwsgi.lacks_threads():
            obstacle = "uWSGI runs without threads; start it with --enable-threads"
        elif self._is_green != _threads.is_green() or self.members.has_unpatched_tls:
            obstacle = "gevent patched this process too late; call monkey.patch_all() before all other imports"
        else:
            obstacle = ""
        if obstacle and obstacle != self._obstacle:
            log.error("this process cannot follow changes, and confirms no version: %s", obstacle)
        self._obstacle = obstacle

    def _must_report_exit(self) -> bool:
        return self._sent is not None or self._exit != ORDERLY

    def _start(self, delay: float) -> None:
        if self._subscriptions and not self._tasks and not self.is_suspended:
            is_stopped = self._is_stopped
            self._tasks = [
                Task("poll", lambda: self._run_polls(delay, is_stopped)),
                Task("wake", lambda: self._run_wakes(is_stopped)),
            ]

    def _stop(self, end: float) -> None:
        self.counts.collect()
        with self._lock:
            self._is_leaving = True
            # An outage must not delay the end of every job.
            if not self._must_report_exit() or (self.is_in_outage and self._polled is None):
                self._is_stopped.set()
        if self._tasks and not self._is_stopped.is_set():
            self.report_soon()
            self._tasks[0].join(_until(end))
        with self._lock:
            self._is_stopped.set()
        self._is_dirty.set()
        self._must_wake.set()
        self._polls.close()
        self.control.close()
        for task in self._tasks:
            task.join(0.5)
        applied_by = min(end, time.monotonic() + APPLY_SECONDS)
        for each in self._subscriptions:
            each._await_applied(_until(applied_by))
            each._await_saved(_until(end))

    def _run_polls(self, delay: float, is_stopped: threading.Event) -> None:
        pause: float | None = delay
        while pause is not None:
            self._is_dirty.wait(pause)
            if is_stopped.is_set():
                return
            try:
                pause = self._poll()
            except Interrupted:
                pause = 0
            except Exception as error:
                pause = self._end_round(error)

    def _poll(self) -> float | None:
        """Polls one member. Returns the pause before the next poll, or None after the last one."""
        self._check_setup()
        if self._sent is not self._subscriptions and self._round.lacks_quorum:
            # Any of the stale members may have the freshest list of a new service.
            self._round = Round(self.members)
        if not (target := self._round.next_target()):
            raise self._round.error
        with self._lock:
            if self._is_stopped.is_set():
                return None
            self._is_dirty.clear()
            self._must_wake.clear()
            self._polls.is_interrupted = False
            self._sent = subscriptions = self._subscriptions
            counts = self.counts.take()
            body = self._next_body() | report_of(counts)
            self._is_held = body["waitMs"] > 0
        try:
            stale, updates = self._send(target, body, subscriptions)
        except QuorateError:
            raise
        except Exception as error:
            self._round.fail(target, error, body["waitMs"] / 1000)
            self.counts.add_cells(counts)
            return 0
        finally:
            self._is_held = False
        if not stale:
            self._round = Round(self.members)
            self.is_in_outage = self.lacks_quorum = False
            self._retries.succeeded()
            self._deliver(subscriptions, updates, stale)
            if body["leaving"]:
                return None
            self._is_tidying = self.tidy(self._polls)
            return PAUSE_SECONDS
        # Another member may be fresher, and this one serves no documents.
        is_last, self.lacks_quorum = self._round.is_last(target), True
        self._round.fail(target, NoQuorum())
        self._round.stale.add(target.url)
        self._deliver(subscriptions, updates, stale)
        self.tidy(None)
        return 0 if is_last or self._is_awaited() else self._retries.failed(self._retries.error or self._round.error)

    def _next_body(self) -> dict[str, Any]:
        body: dict[str, Any] = {**self._identity, **_reports_of(self._subscriptions), "leaving": self._is_leaving}
        for each in body["documents"] if self._obstacle else ():
            each.update(rejected=self._obstacle, using=0, pending=False)
        has_tags = all(each["tag"] for kind in MAX_NAMES for each in body[kind])
        if self._exit:
            body["exit"] = self._exit._asdict()
        elif body["services"] or not has_tags:
            # A member without a quorum then responds at once. An exit must reach one that has a quorum.
            body["allowStale"] = True
        # A request that is not held finds a responsive member sooner.
        is_settled = has_tags and self._polled is self._subscriptions and not self._is_leaving
        is_failing = self._retries.error or self._round.failures
        can_wait = is_settled and not is_failing and not self._is_tidying and not self.members.has_unpatched_tls
        return body | {"waitMs": POLL_SECONDS * 1000 if can_wait else 0}

    def _send(self, target: Target, body: dict[str, Any], subscriptions: list[Subscription]) -> tuple[float, _Updates]:
        def read(response: Any) -> tuple[float, _Updates]:
            return _age_of(response), _read_updates(response, subscriptions)

        wait, limit = body["waitMs"] / 1000, math.inf
        if any(each._awaits_fresher for each in subscriptions):
            limit = FRESHER_ATTEMPT_SECONDS
        elif self._is_awaited() and not self._round.is_last(target):
            limit = STARTUP_ATTEMPT_SECONDS
        return self._polls.post_to(target, f"{self._path}/poll", body, read, wait, time.monotonic() + wait + limit)

    def _is_awaited(self) -> bool:
        """Returns True if the program may be waiting for the next response."""
        is_starting = self._polled is None or not all(each._is_settled.is_set() for each in self._subscriptions)
        return (is_starting and not self.is_in_outage) or any(each._awaits_fresher for each in self._subscriptions)

    def _deliver(self, subscriptions: list[Subscription], updates: _Updates, stale_seconds: float) -> None:
        for each in subscriptions:
            each._check_cache()
        for subscription, tag, content in updates:
            subscription._receive(tag, content)
        if not stale_seconds:
            self._polled = subscriptions
        for each in subscriptions:
            each._on_polled(stale_seconds)
        end = time.monotonic() + APPLY_SECONDS
        for subscription, _, _ in updates:
            subscription._await_applied(_until(end))

    def _end_round(self, error: Exception) -> float | None:
        """Handles a rejection, or the failure of all members. Returns the same as `_poll`."""
        pause = self._retries.failed(error)
        self.lacks_quorum, self._round = self._round.lacks_quorum, Round(self.members)
        is_rejected = isinstance(error, QuorateError) and error.status is not None
        self.is_in_outage |= not is_rejected
        if not self._is_leaving:
            # Members would take old counts for recent ones.
            self.counts.take()
        for each in self._subscriptions:
            if self.members.cluster:
                each._check_cache()
            each._on_polled(None)
            if is_rejected:
                each._give_up_waiting()
        self.tidy(None)
        return None if self._is_leaving and (is_rejected or self._polled is None) else pause

    def _run_wakes(self, is_stopped: threading.Event) -> None:
        """Asks the member to end a held poll. Closing the connection would do too, but costs a TLS handshake."""
        while not is_stopped.is_set() and self._must_wake.wait() and not is_stopped.is_set():
            self._must_wake.clear()
            is_woken = False
            with suppress(QuorateError):
                is_woken = self.control.request("POST", f"{self._path}/wake", {}, lambda body: body["known"] is True)
            with self._lock:
                if not is_woken and self._is_held and self._is_dirty.is_set():
                    self._polls.interrupt()

    def _on_failover(self, failed: Target) -> None:
        with self._lock:
            if self._is_held and self._polls.target == failed:
                self._polls.interrupt()


def _until(end: float) -> float:
    return max(0, end - time.monotonic())


def _reports_of(subscriptions: list[Subscription]) -> dict[str, Any]:
    """A document that is watched twice has one report: the least advanced."""
    reports: dict[str, dict[str, Any]] = {kind: {} for kind in MAX_NAMES}
    for each in subscriptions:
        report = {"name": each._name, **each._report()}
        other = reports[each._kind].get(each._name, report)
        reports[each._kind][each._name] = other | report if other["tag"] == report["tag"] else report | {"tag": ""}
    return {kind: list(by_name.values()) for kind, by_name in reports.items()}


def _age_of(response: Any) -> float:
    if not 0 <= (stale_ms := response.get("staleMs", 0)) < 1 << 53:
        raise ValueError("invalid staleMs")
    return float(stale_ms / 1000)


def _read_updates(response: Any, subscriptions: list[Subscription]) -> _Updates:
    by_name = {(kind, update["name"]): update for kind in MAX_NAMES for update in [*response[kind]]}
    updates = []
    for each in subscriptions:
        if update := by_name.get((each._kind, each._name)):
            tag, error = update["tag"], update.get("error")
            # Members would reject every later poll that carries any other tag.
            if not isinstance(tag, str) or not 0 < len(tag) <= 64:
                raise ValueError("invalid tag")
            content = rejection(error["status"], error) if error else each._read(update)
            if error and content.status != 404:
                log.warning("cannot follow %s: %s", each._name, content)
            updates.append((each, tag, content))
    return updates
