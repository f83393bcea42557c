"""Deletes the cache files of services that this client does not follow and that have no instances."""

import json
import os
import time
from collections.abc import Container
from contextlib import suppress
from pathlib import Path
from urllib.parse import quote, unquote

from ._cache import TEMPORARY_PREFIX, Cache
from ._channel import Channel
from ._errors import QuorateError
from ._members import Members

# Leases that have expired in an outage return well within this time after it.
SETTLE_SECONDS = 60
# How long a sweep may delay the next poll.
STEP_SECONDS = 0.2


class CacheDirectory:
    def __init__(self, path: Path, members: Members, idle_seconds: float) -> None:
        self._path, self._members, self._idle_seconds = path, members, idle_seconds
        self._unchecked: list[Path] = []
        # Asking about these again would only fill the audit log.
        self._rejected: set[str] = set()
        # 0 until a member has sent a current response.
        self._sweep_at = 0.0

    def file_of(self, name: str) -> Path:
        return self._path / f"{quote(name, safe='')}.json"

    def sweep(self, channel: Channel | None, followed: Container[str]) -> bool:
        """Checks some files, if a sweep is due. `channel` is None in an outage. Returns True if files remain."""
        if not channel:
            self._postpone()
            return False
        now = time.monotonic()
        self._sweep_at = self._sweep_at or now + min(SETTLE_SECONDS, self._idle_seconds)
        if not self._unchecked and now >= self._sweep_at:
            self._sweep_at = now + self._idle_seconds
            with suppress(OSError):
                self._unchecked = list(self._path.iterdir())
        try:
            while self._unchecked and time.monotonic() < now + STEP_SECONDS:
                # The directory may hold anything, and another process may delete a file first.
                with suppress(OSError, ValueError, LookupError, TypeError, AttributeError, RecursionError):
                    self._check(self._unchecked.pop(), channel, followed)
        except QuorateError:
            self._postpone()
        return bool(self._unchecked)

    def _postpone(self) -> None:
        self._unchecked, self._sweep_at = [], 0.0

    def _check(self, file: Path, channel: Channel, followed: Container[str]) -> None:
        name = unquote(file.stem)
        if name in followed or name in self._rejected or not file.is_file() or not self._is_old(file):
            return
        if file.name.startswith(TEMPORARY_PREFIX):
            # A process was killed during a write.
            file.unlink()
        elif file == self.file_of(name) and self._is_own(file, name):
            path = f"services/{quote(name)}/instances"
            try:
                is_empty = channel.request("GET", path, None, lambda body: body["instances"] == [])
            except QuorateError as error:
                if error.status is None:
                    raise
                self._rejected.add(name)
                return
            if not is_empty:
                # Other processes that share the directory need not ask too.
                os.utime(file)
            elif name not in followed and self._is_old(file):
                file.unlink()

    def _is_old(self, file: Path) -> bool:
        return time.time() - file.stat().st_mtime >= self._idle_seconds

    def _is_own(self, file: Path, name: str) -> bool:
        """A file without a label may belong to any cluster."""
        cached = json.loads(file.read_bytes())
        is_labeled = "instances" in cached and "endpoints" in cached
        return is_labeled and not Cache(self._members, name, file, cached).mismatch()
