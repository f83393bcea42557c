"""Cache files, and the labels that keep a program from starting with another cluster's."""

import hashlib
import json
import math
import os
import tempfile
import time
from pathlib import Path
from typing import Any

from ._errors import log
from ._members import Members

TEMPORARY_PREFIX = ".quorate-"


class Cache:
    """The origin of content that was read from a file. Raises an exception if the label is malformed."""

    def __init__(self, members: Members, name: str, path: Path, label: dict[str, Any]) -> None:
        self._members, self._name, self._path, self._label = members, name, path, label
        endpoints = label.get("endpoints", [])
        texts = [label["name"], label.get("cluster", ""), *endpoints]
        is_valid = isinstance(endpoints, list) and all(isinstance(each, str) for each in texts)
        if not is_valid or not 0 <= label["asOfMs"] < math.inf:
            raise ValueError("invalid label")
        self.as_of: float = min(label["asOfMs"] / 1000, time.time())
        self.version, self.revision = int(label.get("version", 0)), int(label.get("revision", 0))
        self.loaded_at = time.monotonic()
        self._is_ignored = self._is_used = False

    def is_usable(self) -> bool:
        """The result can change once a member has responded, so ask when the content is needed."""
        if not self._is_ignored and (mismatch := self.mismatch()):
            self._is_ignored = True
            log.warning("%s: ignoring the cache file %s: %s", self._name, self._path, mismatch)
        return not self._is_ignored

    def log_use(self, what: str, cause: object) -> None:
        if not self._is_used:
            self._is_used = True
            age = time.time() - self.as_of
            log.warning("%s of %s starts from the cache file %s, age %ds: %s", what, self._name, self._path, age, cause)

    def mismatch(self) -> str:
        label, members = self._label, self._members
        if "endpoints" not in label:
            return ""
        if label["name"] != self._name:
            return f"it holds another document, {label['name']!r:.100}"
        if label.get("cluster") and members.cluster:
            return "" if label["cluster"] == members.cluster else "it is from another cluster"
        if set(label["endpoints"]).isdisjoint(members.endpoints):
            return f"it shares no endpoint with this client, and is from {label['endpoints']!r:.200}"
        return ""


def label_of(members: Members, name: str, as_of: float) -> dict[str, Any]:
    cluster = {"cluster": members.cluster} if members.cluster else {}
    return {"name": name, **cluster, "endpoints": members.endpoints, "asOfMs": int(as_of * 1000)}


def read_document(members: Members, name: str, path: Path) -> tuple[bytes, Cache]:
    body = path.read_bytes()
    if _origin_of(path).exists():
        label = json.loads(_origin_of(path).read_bytes())
        cache = Cache(members, name, path, label)
        # Otherwise an older library or a person has replaced the file.
        if label["sha256"] == hashlib.sha256(body).hexdigest():
            return body, cache
    return body, Cache(members, name, path, {"name": name, "asOfMs": path.stat().st_mtime * 1000})


def write_document(members: Members, name: str, path: Path, body: bytes, version: int, revision: int) -> None:
    """The label has a file of its own, so that the cache file holds the bare value."""
    label = label_of(members, name, time.time()) | {"sha256": hashlib.sha256(body).hexdigest()}
    label |= {"version": version, "revision": revision}
    replace_file(path, body)
    replace_file(_origin_of(path), json.dumps(label).encode())


def replace_file(path: Path, content: bytes) -> None:
    """Replaces a file atomically. Only the owner can read it, which matters because documents may hold secrets."""
    descriptor, temporary = tempfile.mkstemp(prefix=TEMPORARY_PREFIX, dir=path.parent)
    try:
        with open(descriptor, "wb") as file:
            file.write(content)
            file.flush()
            os.fsync(descriptor)
        os.replace(temporary, path)
    finally:
        Path(temporary).unlink(missing_ok=True)


def _origin_of(path: Path) -> Path:
    return path.with_name(f"{path.name}.origin")
