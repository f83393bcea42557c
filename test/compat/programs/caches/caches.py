"""Reads a document and a service through cache files. See groups/data/caches.ts."""

import time
from pathlib import Path

from quorate import Client

with Client(cache_dir="services") as client:
    web = client.service("cached/web")
    assert client.watch("cached/limit", int, cache_file="limit").value == 42
    with web.call() as instance:
        assert (instance.id, instance.authority, instance.zone) == ("w1", "127.0.0.8:80", "eu-2"), instance
    deadline = time.monotonic() + 60
    while not (Path("limit").exists() and any(Path("services").rglob("*.json"))):
        assert time.monotonic() < deadline, "no cache files"
        time.sleep(0.02)
