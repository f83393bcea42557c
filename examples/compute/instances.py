"""Caches the healthy instances of a service, using Consul blocking queries."""

import itertools
import threading
import time
from typing import Any, TypedDict

import consul
import requests


class Instance(TypedDict):
    id: str
    address: str
    port: int


class Instances:
    def __init__(self, service: str) -> None:
        self.service = service
        self.known: list[Instance] = []
        self._turns = itertools.count()

    def in_turn(self) -> list[Instance]:
        """Returns all instances, rotated by one on each call."""
        known = self.known
        first = next(self._turns) % len(known) if known else 0
        return known[first:] + known[:first]

    def follow(self) -> None:
        """Starts keeping the list up to date."""
        threading.Thread(target=self._follow, daemon=True).start()

    def _follow(self) -> None:
        client = consul.Consul()
        index: str | None = None
        while True:
            try:
                # A blocking query returns after a change beyond the index, or after `wait`.
                index, entries = client.health.service(self.service, index=index, wait="30s", passing=True)
                self.known = [instance(entry) for entry in entries]
            except (requests.RequestException, consul.ConsulException):
                # A failover may be in progress. Keep using the cached instances meanwhile.
                index = None
                time.sleep(0.1)


def instance(entry: dict[str, Any]) -> Instance:
    service = entry["Service"]
    # A service without an address uses its node's address.
    address = service["Address"] or entry["Node"]["Address"]
    return {"id": service["ID"], "address": address, "port": service["Port"]}
