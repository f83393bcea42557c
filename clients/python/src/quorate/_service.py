import asyncio
import math
import random
import threading
import time
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, contextmanager
from dataclasses import dataclass
from typing import Any

from ._errors import QuorateError, failure_of
from ._instance import Instance, check_name
from ._process import Process

FIRST_LIST_SECONDS = 10
EJECTION_SECONDS = 10
_FIELDS = ("address", "port", "id", "zone", "version", "weight", "metadata")


@dataclass
class _Target:
    instance: Instance
    share: float
    is_standby: bool
    credit: float


class Service:
    """The instances of a service that get traffic. The last list survives an outage of the cluster."""

    _kind = "services"

    def __init__(self, process: Process, name: str) -> None:
        self._process = process
        self._name = check_name(name)
        self._tag = ""
        self._error: QuorateError | None = None
        self._targets: list[_Target] | None = None
        self._ejected_until: dict[str, float] = {}
        self._lock = threading.Lock()
        self._is_settled = threading.Event()

    def pick(self) -> Instance:
        """Returns the instance for one request, or raises QuorateError. Waits up to 10 s for the first list."""
        self._is_settled.wait(FIRST_LIST_SECONDS)
        return self._pick_now()

    async def apick(self) -> Instance:
        """Like `pick`, but does not block the event loop."""
        end = time.monotonic() + FIRST_LIST_SECONDS
        # Waiting in threads would exhaust the loop's executor if many requests arrive during an outage.
        while not self._is_settled.is_set() and time.monotonic() < end:
            await asyncio.sleep(0.01)
        return self._pick_now()

    @contextmanager
    def call(self) -> Iterator[Instance]:
        """Picks the instance for the request in a `with` block, and counts that request for canary analysis.

        An exception counts as an error. If it was caused by a connection error, the instance is ejected.
        """
        instance = self.pick()
        with self._counting(instance):
            yield instance

    @asynccontextmanager
    async def acall(self) -> AsyncIterator[Instance]:
        """Like `call`, for `async with`."""
        instance = await self.apick()
        with self._counting(instance):
            yield instance

    def eject(self, instance: Instance) -> None:
        """Reports that an instance did not respond. It is not picked for 10 s, unless all others are ejected too."""
        with self._lock:
            now = time.monotonic()
            self._ejected_until = {name: until for name, until in self._ejected_until.items() if until > now}
            self._ejected_until[instance.id] = now + EJECTION_SECONDS

    def _pick_now(self) -> Instance:
        with self._lock:
            if self._targets is None:
                raise failure_of(f"discovery of {self._name}", self._error or self._process.error)
            now = time.monotonic()
            live = [each for each in self._targets if self._ejected_until.get(each.instance.id, 0) <= now]
            live = live or self._targets
            candidates = [each for each in live if not each.is_standby] or live
            if not candidates:
                raise QuorateError(f"no usable instance of {self._name}", reason="NO_INSTANCE")
            # Smooth weighted round robin, as in nginx.
            for each in candidates:
                each.credit += each.share
            chosen = max(candidates, key=lambda each: each.credit)
            chosen.credit -= sum(each.share for each in candidates)
            return chosen.instance

    @contextmanager
    def _counting(self, instance: Instance) -> Iterator[None]:
        try:
            yield
        except Exception as error:
            self._process.count(1, 1)
            if _is_connection_error(error):
                self.eject(instance)
            raise
        self._process.count(1, 0)

    def _report(self) -> dict[str, Any]:
        return {"tag": self._tag}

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
            else:
                self._targets = content
        self._is_settled.set()

    def _await_applied(self, seconds: float) -> None:
        pass

    def _give_up_waiting(self) -> None:
        self._is_settled.set()

    def _after_fork(self) -> None:
        self._lock = threading.Lock()
        self._is_settled = threading.Event()
        if self._tag:
            self._is_settled.set()


def _is_connection_error(error: BaseException | None) -> bool:
    """HTTP libraries wrap the socket's error in their own."""
    for _ in range(10):
        if error is None or isinstance(error, ConnectionError):
            break
        error = error.__cause__ or error.__context__
    return isinstance(error, ConnectionError)
