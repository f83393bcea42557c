"""Decides which services the poll carries."""

import os
import threading
import time
from contextlib import suppress
from pathlib import Path

from ._cache_directory import CacheDirectory
from ._channel import Channel
from ._errors import QuorateError
from ._instance import Instance, check_name
from ._instance_list import InstanceList
from ._process import MAX_NAMES, Process

# How long a service must be empty and unused before it is dropped.
IDLE_SECONDS = 600


class ServiceTable:
    def __init__(self, process: Process, cache_dir: Path | None) -> None:
        self._process = process
        self._idle_seconds = _idle_seconds()
        self._directory = CacheDirectory(cache_dir, process.members, self._idle_seconds) if cache_dir else None
        self._lists: dict[str, InstanceList] = {}
        # The lists for which the poll has no room yet, oldest first.
        self._waiting: list[InstanceList] = []
        self.reset()
        process.tidy = self._tidy

    def reset(self) -> None:
        """Replaces the lock, after a fork or monkey-patching."""
        self._lock = threading.Lock()

    def use(self, name: str) -> InstanceList:
        """Returns the state of a service, and starts to follow it if necessary."""
        self._process.before_use()
        with self._lock:
            if not (instances := self._lists.get(name)):
                check_name(name)
                self._process.check_open()
                cache_file = self._directory.file_of(name) if self._directory else None
                self._lists[name] = instances = InstanceList(self._process, name, cache_file)
                self._waiting.append(instances)
                self._admit()
            instances.used_at = time.monotonic()
            return instances

    def eject(self, name: str, instance: Instance) -> None:
        if instances := self._lists.get(name):
            instances.eject(instance)

    def _tidy(self, channel: Channel | None) -> bool:
        # The client may be closing.
        with self._lock, suppress(QuorateError):
            if channel:
                self._drop([each for each in self._lists.values() if each.idle_seconds >= self._idle_seconds])
            self._admit()
        return self._directory is not None and self._directory.sweep(channel, self._lists)

    def _admit(self) -> None:
        """Adds waiting lists to the poll. If it is full, they replace the empty ones that were used least recently."""
        room = MAX_NAMES["services"] - (len(self._lists) - len(self._waiting))
        if len(self._waiting) > room:
            expendable = [each for each in self._lists.values() if each.is_polled and each.is_expendable]
            expendable.sort(key=lambda each: (each.has_instances, each.used_at))
            evicted = expendable[: len(self._waiting) - room]
            self._drop(evicted)
            room += len(evicted)
        # A pick is most likely to be waiting for the newest.
        for _ in range(min(room, len(self._waiting))):
            self._process.add(self._waiting[-1])
            self._waiting.pop().is_polled = True

    def _drop(self, lists: list[InstanceList]) -> None:
        if lists:
            for each in lists:
                del self._lists[each._name]
            self._waiting = [each for each in self._waiting if each._name in self._lists]
            self._process.remove(*lists)


def _idle_seconds() -> float:
    """Tests shorten the time with a variable."""
    text = os.environ.get("QUORATE_TEST_IDLE_MS", "")
    return int(text) / 1000 if text.isdecimal() and int(text) > 0 else IDLE_SECONDS
