import json
import math
import random
import threading
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ._cache import Cache, label_of, replace_file
from ._errors import QuorateError, failure_of, log
from ._instance import Instance
from ._process import CACHE_AFTER_SECONDS, MAX_NAMES, RECHECK_SECONDS, Process

FIRST_LIST_SECONDS = 10
# How long the other members get to improve on a first list that is stale.
FRESHER_SECONDS = 1
# How long a pick waits for room in a full poll. The members report a removed service sooner.
ROOM_SECONDS = 3
EJECTION_SECONDS = 10
# A longer time without a response than any poll takes.
OUTAGE_SECONDS = 12
# Leases that have expired in a partition return within this time after it.
HEALING_SECONDS = 15
_FIELDS = ("address", "port", "id", "zone", "version", "weight", "metadata")


@dataclass
class _Target:
    instance: Instance
    share: float
    is_standby: bool
    credit: float


class InstanceList:
    """The state of a service while the client follows it."""

    _kind = "services"

    def __init__(self, process: Process, name: str, cache_file: Path | None) -> None:
        self._process = process
        self._name = name
        self._tag = ""
        self._error: QuorateError | None = None
        self._targets: list[_Target] | None = None
        self._ejected_until: dict[str, float] = {}
        self._lock = threading.Lock()
        self._is_settled = threading.Event()
        # When the list was last known to be current, in Unix time.
        self._as_of = 0.0
        # The last list that had instances. It replaces an empty one that arrives just after an outage.
        self._vanished: list[_Target] = []
        self._vanished_until = self._healing_until = 0.0
        self._is_cut_off = self._is_unsaved = False
        self._cache_file = cache_file
        # Set until a member has replaced or confirmed the list from the cache file.
        self._cache: Cache | None = None
        self._fresher_until = 0.0
        self._was_current = False
        self._saving = threading.Lock()
        # False until there is room in the poll.
        self.is_polled = False
        self.used_at = self._created_at = time.monotonic()
        # The last time at which the service had instances, or no member could tell.
        self._needed_at = self.used_at
        self._load_cache()

    @property
    def has_instances(self) -> bool:
        return bool(self._targets) or time.monotonic() < self._vanished_until

    @property
    def idle_seconds(self) -> float:
        """How long the service has been both empty and unused. An outage restarts the count."""
        if self.is_polled and (self.has_instances or not self._is_settled.is_set()):
            return 0
        return time.monotonic() - max(self.used_at, self._needed_at)

    @property
    def is_expendable(self) -> bool:
        """True if the service may give its place in the poll to another."""
        is_unused = time.monotonic() - self.used_at > FIRST_LIST_SECONDS
        if self.has_instances:
            # The permission for a service may have been removed before its instances.
            return is_unused and self._error is not None
        return is_unused or self._is_settled.is_set()

    def eject(self, instance: Instance) -> None:
        with self._lock:
            now = time.monotonic()
            self._ejected_until = {name: until for name, until in self._ejected_until.items() if until > now}
            self._ejected_until[instance.id] = now + EJECTION_SECONDS

    @property
    def _awaits_fresher(self) -> bool:
        return not self._is_settled.is_set() and time.monotonic() < self._fresher_until

    def pauses(self) -> Iterator[float]:
        """Yields times to wait, until a pick may go ahead."""
        if not self._is_settled.is_set():
            end = time.monotonic() + FIRST_LIST_SECONDS
            with self._process.polling():
                while not self.is_polled and time.monotonic() < self._created_at + ROOM_SECONDS:
                    yield RECHECK_SECONDS
                while self.is_polled and not self._is_ready() and time.monotonic() < end:
                    yield RECHECK_SECONDS

    def _is_ready(self) -> bool:
        if self._is_settled.is_set() or self._fresher_until:
            return not self._awaits_fresher
        if not (cache := self._cache) or not self._process.is_time_for(cache):
            return False
        # A member without a quorum may still have a fresher list.
        if self._process.lacks_quorum and time.monotonic() - cache.loaded_at < CACHE_AFTER_SECONDS:
            return False
        self._check_cache()
        return self._targets is not None

    def _check_cache(self) -> None:
        if (cache := self._cache) and not cache.is_usable():
            with self._lock:
                if self._cache:
                    self._cache, self._targets, self._tag, self._as_of, self._fresher_until = None, None, "", 0, 0
                    self._is_settled.clear()
            self._process.report_soon()

    def pick(self) -> Instance:
        if not self.is_polled:
            limit = f"a client follows at most {MAX_NAMES[self._kind]} services that have instances"
            raise QuorateError(f"cannot follow {self._name}: {limit}", reason="INVALID_FIELD")
        self._check_cache()
        if cache := self._cache:
            cache.log_use("discovery", self._error or self._process.error)
        with self._lock:
            if self._targets is None:
                raise failure_of(f"discovery of {self._name}", self._error or self._process.error)
            if not self._is_settled.is_set():
                self._is_settled.set()
            now = time.monotonic()
            targets = self._targets or (self._vanished if now < self._vanished_until else [])
            live = [each for each in targets if self._ejected_until.get(each.instance.id, 0) <= now] or targets
            candidates = [each for each in live if not each.is_standby] or live
            if not candidates:
                raise QuorateError(f"no usable instance of {self._name}", reason="NO_INSTANCE")
            # Smooth weighted round robin, as in nginx.
            for each in candidates:
                each.credit += each.share
            chosen = max(candidates, key=lambda each: each.credit)
            chosen.credit -= sum(each.share for each in candidates)
            return chosen.instance

    def _report(self) -> dict[str, Any]:
        if self._targets is None:
            return {"tag": self._tag}
        return {"tag": self._tag, "ageMs": max(0, int((time.time() - self._as_of) * 1000))}

    def _read(self, update: Any) -> list[_Target]:
        targets = []
        for each in [*update["instances"]]:
            instance = Instance(self._name, **{name: each[name] for name in _FIELDS})
            if not instance.address or instance.port <= 0 or not 0 <= each["share"] < math.inf:
                raise ValueError("invalid instance")
            # A random credit keeps consumers from all starting with the same instance.
            targets.append(_Target(instance, each["share"], each["standby"], random.random() * each["share"]))
        return targets

    def _receive(self, tag: str, content: list[_Target] | QuorateError) -> None:
        with self._lock:
            self._tag = tag
            if isinstance(content, QuorateError):
                self._error = content
                # The cache does not stand in for a service that the cluster withholds.
                if not self._is_settled.is_set():
                    self._targets = self._cache = None
                return
            self._note_recovery()
            if self._targets:
                self._vanished, self._vanished_until = self._targets, self._healing_until
                self._needed_at = time.monotonic()
            self._targets, self._cache, self._error, self._is_unsaved = content, None, None, True

    def _on_polled(self, stale_seconds: float | None) -> None:
        with self._lock:
            if stale_seconds is not None and self._tag:
                self._note_recovery()
                self._as_of = max(self._as_of, time.time() - stale_seconds)
            if self._is_cut_off or stale_seconds != 0:
                self._needed_at = time.monotonic()
            self._is_cut_off = stale_seconds != 0
            if stale_seconds == 0 and self._tag and not self._error and not self._was_current:
                # Saving an unchanged list renews its label.
                self._cache, self._was_current, self._is_unsaved = None, True, True
            if stale_seconds and self._tag:
                self._fresher_until = self._fresher_until or time.monotonic() + FRESHER_SECONDS
            elif self._tag and (stale_seconds == 0 or self._fresher_until):
                self._is_settled.set()
        if self._is_unsaved:
            self._is_unsaved = False
            with self._saving:
                self._save_cache()

    def _note_recovery(self) -> None:
        if self._is_cut_off or (self._is_settled.is_set() and time.time() - self._as_of > OUTAGE_SECONDS):
            self._healing_until = time.monotonic() + HEALING_SECONDS

    def _load_cache(self) -> None:
        try:
            if self._cache_file and self._cache_file.exists():
                cached = json.loads(self._cache_file.read_bytes())
                cache = Cache(self._process.members, self._name, self._cache_file, cached)
                targets, tag = self._read(cached), cached["tag"]
                is_misplaced = cached["name"] != self._name and "endpoints" not in cached
                if is_misplaced or not isinstance(tag, str) or not 0 < len(tag) <= 64:
                    raise ValueError("it is not a cache of this service")
                if cache.as_of > self._as_of:
                    self._targets, self._tag, self._as_of = targets, tag, cache.as_of
                    self._cache, self._was_current = cache, False
        except Exception as error:
            log.warning("discovery of %s cannot use the cache file %s: %r", self._name, self._cache_file, error)

    def _save_cache(self) -> None:
        if not self._cache_file:
            return
        instances = [
            {name: getattr(each.instance, name) for name in _FIELDS} | {"share": each.share, "standby": each.is_standby}
            for each in self._targets or []
        ]
        cached = label_of(self._process.members, self._name, self._as_of) | {"tag": self._tag, "instances": instances}
        try:
            self._cache_file.parent.mkdir(0o700, parents=True, exist_ok=True)
            replace_file(self._cache_file, json.dumps(cached, default=dict).encode())
        except OSError as error:
            log.warning("discovery of %s cannot write the cache file: %s", self._name, error)

    def _await_applied(self, seconds: float) -> None:
        pass

    def _await_saved(self, seconds: float) -> None:
        if self._saving.acquire(timeout=seconds):
            self._saving.release()

    def _give_up_waiting(self) -> None:
        self._is_settled.set()

    def _reset(self) -> None:
        was_settled = self._is_settled.is_set()
        self._lock, self._saving, self._is_settled = threading.Lock(), threading.Lock(), threading.Event()
        if was_settled and self._tag:
            self._is_settled.set()
        elif self._cache:
            self._cache.loaded_at = time.monotonic()
