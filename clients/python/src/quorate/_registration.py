import math
import os
import socket
import threading
import time
import uuid
from collections.abc import Callable, Sequence
from contextlib import suppress
from typing import Any, NamedTuple
from urllib.parse import quote, urlsplit

from ._channel import TIMEOUT_SECONDS, Channel
from ._errors import QuorateError, Retries, failure_of, log
from ._instance import Instance, check_name, is_loopback, is_valid_address, is_wildcard
from ._process import RECHECK_SECONDS
from ._route import is_own, route_address
from ._threads import Task

HEARTBEAT_SECONDS = 3  # The cluster's default TTL is 10 s.
# With the same request ID, a retry gets the same lease, but also the same error, such as that of a full quota. After
# one TTL, that lease would have expired anyway.
REQUEST_ID_SECONDS = 10
# How long an instance stays STARTING while its port does not accept connections, unless this host refuses them.
LISTEN_SECONDS = 5
# How long a drain waits for consumers to confirm it, in total and in one request.
DRAIN_SECONDS = 20
DRAIN_REQUEST_SECONDS = 2
MAX_DRAIN_SECONDS = 600
# How long a shutdown retries while no member serves it. This covers an election, or two unresponsive members.
FAILOVER_SECONDS = 7


class _Drain(NamedTuple):
    is_done: bool
    missing: list[str]
    remaining_seconds: float


class Registration:
    """Keeps an instance registered, and registers it again if it is lost."""

    def __init__(
        self, channel: Channel, instance: Instance, endpoints: Sequence[str], is_listening: bool, lease: str = ""
    ) -> None:
        self._name = f"registration of {instance.service}/{instance.id}"
        if instance.weight == 0:
            problem = "the weight must be 1 to 10000; to stop an instance's traffic, drain it"
            raise failure_of(self._name, QuorateError(problem, reason="INVALID_FIELD"))
        self._endpoints = endpoints
        self._channel = channel
        self._instance = instance
        self._is_listening = is_listening
        self._listen_by = math.inf
        self._has_warned_of_port = False
        self._path = f"services/{quote(check_name(instance.service))}/instances/{quote(instance.id, safe='')}"
        self._fields = {name: value for name, value in vars(instance).items() if name not in ("service", "id")}
        self._fields["metadata"] = dict(instance.metadata)
        self._request_id, self._request_id_until = "", -math.inf
        self._lease = lease
        self._retries = Retries(self._name)
        self._is_settled = threading.Event()
        if lease:
            self._is_settled.set()
        self._is_stopped = threading.Event()
        if not is_valid_address(instance.address):
            log.warning(
                '%s: the address "%s" is not a host name or an IP address, so consumers may fail to connect; '
                "register only the host, without a scheme, port or path",
                self._name,
                instance.address,
            )
        self._task = Task("registration", self._run)

    def abandon(self) -> None:
        """Leaves the registration to the parent of a forked child."""
        self._task.abandon()

    def suspend(self) -> None:
        """Stops the heartbeats for a moment. The instance stays registered."""
        self._is_stopped.set()
        self._task.join(TIMEOUT_SECONDS)

    def resume(self, channel: Channel) -> "Registration":
        """Returns a registration with a new task, which continues with the same lease."""
        return Registration(channel, self._instance, self._endpoints, self._is_listening, self._lease)

    def await_result(self, is_in_outage: Callable[[], bool]) -> None:
        """Raises QuorateError if the cluster rejects the instance."""
        end = time.monotonic() + TIMEOUT_SECONDS
        while not self._is_settled.is_set() and not is_in_outage() and time.monotonic() < end:
            self._is_settled.wait(RECHECK_SECONDS)
        if not self._lease and (error := self._retries.error) and (error.status or error.reason == "INVALID_FIELD"):
            self._is_stopped.set()
            raise failure_of(self._name, error)

    def end(self, end: float, has_crashed: bool) -> bool:
        """Drains and deregisters the instance by the deadline. Returns False if the cluster did not respond."""
        self._is_stopped.set()
        started = time.monotonic()
        self._give_up_at = min(end, started + FAILOVER_SECONDS)
        # A registration in flight must not succeed after the deregistration.
        self._task.join(self._give_up_at - started)
        try:
            if self._lease:
                self._drain(started, end)
                if has_crashed:
                    # To canary analysis, the end of a drained instance is planned.
                    self._persist("PUT", "/status", {"status": "DOWN"}, end)
                self._persist("DELETE", "", {}, end)
        except QuorateError as error:
            # These statuses mean that the registration has ended already.
            if error.status not in (404, 412):
                log.warning("%s will expire: %s", self._name, error)
            return error.status is not None
        return self._task.join(0)

    def _run(self) -> None:
        pause = 0.0
        while not self._is_stopped.wait(pause):
            try:
                self._step()
                self._retries.succeeded()
                pause = HEARTBEAT_SECONDS if self._is_listening else 0
            except Exception as error:
                if not self._is_stopped.is_set():
                    pause = self._retries.failed(error)
                self._is_settled.set()
            self._check_loopback()

    def _check_loopback(self) -> None:
        """Runs after a request, which has resolved the name of an endpoint."""
        members = self._channel.members
        if not members.has_checked_loopback and not members.is_local and is_loopback(self._instance.address):
            log.warning(
                '%s: the address "%s" is on loopback but the cluster is not, so consumers on other hosts would connect '
                "to themselves; register an address that they can reach, for example with QUORATE_ADDRESS",
                self._name,
                self._instance.address,
            )
        members.has_checked_loopback = True

    def _own_address(self) -> str:
        address = route_address(self._endpoints)
        if ":" in address and ":" not in self._instance.address:
            return self._ipv4_address(address)
        if address:
            return address
        raise QuorateError(
            f"this host has no route to {', '.join(self._endpoints)}, so its address is unknown; "
            "fix DNS or the network, or set QUORATE_ADDRESS",
            reason="UNREACHABLE",
        )

    def _ipv4_address(self, ipv6: str) -> str:
        """A server on 0.0.0.0 refuses connections to this host's IPv6 address."""
        if is_loopback(ipv6):
            return "127.0.0.1"
        for endpoint in self._endpoints:
            if (address := route_address([endpoint])) and ":" not in address and not is_loopback(address):
                return address
        raise QuorateError(
            f"0.0.0.0 accepts only IPv4, but this host reaches the cluster only from {ipv6}; listen on :: and set "
            "QUORATE_ADDRESS to that, or set it to this host's IPv4 address",
            reason="INVALID_FIELD",
        )

    def _step(self) -> None:
        if self._lease:
            try:
                self._send("POST", "/renew", {})
            except QuorateError as error:
                # After 412, another process has the ID. Registering again would make the two replace each other.
                if error.status != 404 or self._is_stopped.is_set():
                    raise
                log.warning("%s was lost; registering again", self._name)
                self._lease = ""
        if not self._lease:
            if is_wildcard(self._fields["address"]):
                self._fields["address"] = self._own_address()
            if (now := time.monotonic()) >= self._request_id_until:
                self._request_id, self._request_id_until = str(uuid.uuid4()), now + REQUEST_ID_SECONDS
            body = {**self._fields, "status": "UP" if self._is_listening else "STARTING", "requestId": self._request_id}
            self._lease = self._channel.request("PUT", self._path, body, _read_lease)
            self._request_id_until = -math.inf
            self._is_settled.set()
        if not self._is_listening and self._await_listener():
            self._send("PUT", "/status", {"status": "UP"})
            self._is_listening = True

    def _await_listener(self) -> bool:
        """Waits until the next heartbeat at most. Behind NAT, the address may be unreachable from here."""
        host, port = self._listen_address()
        self._listen_by = min(self._listen_by, time.monotonic() + LISTEN_SECONDS)
        end = time.monotonic() + HEARTBEAT_SECONDS
        while time.monotonic() < end and not self._is_stopped.wait(0.25 if self._has_warned_of_port else 0.02):
            try:
                with socket.create_connection((host, port), 0.5):
                    return True
            except OSError as error:
                if time.monotonic() < self._listen_by:
                    continue
                if not isinstance(error, ConnectionRefusedError) or not is_own(host):
                    return True
            if not self._has_warned_of_port:
                self._has_warned_of_port = True
                log.warning(
                    "%s stays STARTING, because port %d of %s refuses connections; make the server listen there, or "
                    "set QUORATE_ADDRESS and PORT to where it does. If that port is forwarded, "
                    "set QUORATE_LISTEN to HOST:PORT",
                    self._name,
                    port,
                    host,
                )
        return False

    def _listen_address(self) -> tuple[str, int]:
        host, port = self._fields["address"].strip("[]"), self._instance.port
        with suppress(ValueError):
            listen = urlsplit(f"//{os.environ.get('QUORATE_LISTEN', '')}")
            if listen.port:
                host, port = listen.hostname or "0.0.0.0", listen.port
        return ("::1" if ":" in host else "127.0.0.1") if is_wildcard(host) else host, port

    def _drain(self, started: float, end: float) -> None:
        # Leave time to deregister.
        end = min(end - 1, started + DRAIN_SECONDS + MAX_DRAIN_SECONDS)
        while True:
            wait = max(0.001, min(DRAIN_REQUEST_SECONDS, end - time.monotonic()))
            # This short request also finds a responsive member for the long one.
            self._persist("POST", "/renew", {}, end + 1)
            drain = self._persist("POST", "/drain", {"waitMs": math.ceil(wait * 1000)}, end + 1, wait, _read_drain)
            if drain.is_done:
                return
            self._outwait_caches(min(end, time.monotonic() + max(drain.remaining_seconds, 0.1)))
            if time.monotonic() >= (end if drain.remaining_seconds else min(end, started + DRAIN_SECONDS)):
                log.warning("%s: not every consumer has confirmed the drain: %s", self._name, drain.missing)
                return

    def _outwait_caches(self, end: float) -> None:
        """Consumers keep calling until their caches expire, even if the cluster fails meanwhile."""
        while (seconds := end - time.monotonic()) > 0:
            time.sleep(min(seconds, HEARTBEAT_SECONDS))
            with suppress(QuorateError):
                self._send("POST", "/renew", {}, end)
        self._give_up_at = time.monotonic() + FAILOVER_SECONDS

    def _persist(self, method: str, action: str, body: Any, end: float, wait: float = 0, read: Any = dict) -> Any:
        """Retries until no member has responded for FAILOVER_SECONDS."""
        end = min(end, self._give_up_at + wait)
        while True:
            try:
                result = self._send(method, action, body, end, wait, read)
            except QuorateError as error:
                if error.status or time.monotonic() + 0.25 >= end:
                    raise
                time.sleep(0.25)
            else:
                self._give_up_at = time.monotonic() + FAILOVER_SECONDS
                return result

    def _send(
        self, method: str, action: str, body: Any, end: float = math.inf, wait: float = 0, read: Any = dict
    ) -> Any:
        return self._channel.request(method, self._path + action, {**body, "lease": self._lease}, read, wait, end)


def _read_lease(response: Any) -> str:
    lease = response["lease"]
    if not lease or not isinstance(lease, str):
        raise ValueError("invalid lease")
    return lease


def _read_drain(response: Any) -> _Drain:
    if not 0 <= response["remainingMs"] <= MAX_DRAIN_SECONDS * 1000:
        raise ValueError("invalid drain time")
    return _Drain(response["done"] is True, list(response["missing"]), response["remainingMs"] / 1000)
