"""Registration, discovery and live configuration with Quorate, using only the standard library."""

import json
import logging
import threading
import time
import uuid
from http.client import HTTPException
from typing import NamedTuple, Optional
from urllib.error import HTTPError
from urllib.parse import quote, urlencode
from urllib.request import Request, urlopen

log = logging.getLogger(__name__)

TTL_SECONDS = 10
HEARTBEAT_SECONDS = 3
DRAIN_SECONDS = 20
TIMEOUT_SECONDS = 2
# Short enough to leave an unresponsive member before canary analysis counts the consumer as gone.
WAIT_SECONDS = 10
RETRY_SECONDS = 1


class QuorateError(Exception):
    """A request failed. The status is None if no member could serve it."""

    def __init__(self, message, status=None):
        super().__init__(message)
        self.status = status


class Response(NamedTuple):
    status: int
    etag: Optional[str]
    body: bytes


class Client:
    """Sends requests to one member, and fails over to the next. Safe to share between threads."""

    def __init__(self, endpoints, token=""):
        """Takes comma-separated endpoints, each as host:port or as a URL."""
        addresses = [each.strip().rstrip("/") for each in endpoints.split(",") if each.strip()]
        if not addresses:
            raise ValueError("at least one endpoint is required")
        self._urls = [each if "://" in each else f"http://{each}" for each in addresses]
        self._headers = {"Authorization": f"Bearer {token.strip()}"} if token.strip() else {}
        self._current = 0

    def request(self, method, path, params, *, body=None, etag=None, timeout=TIMEOUT_SECONDS):
        """Tries each member once, so the request must be idempotent."""
        target = f"{quote(path)}?{urlencode(params)}"
        headers = {**self._headers, "If-None-Match": etag} if etag else self._headers
        data = None if body is None else json.dumps(body).encode()
        first, failures = self._current, []
        for attempt in range(len(self._urls)):
            index = (first + attempt) % len(self._urls)
            url = self._urls[index]
            try:
                response = _send(Request(url + target, data, headers, method=method), timeout)
            except (OSError, HTTPException) as error:
                failures.append(f"{url}: {error}")
                continue
            # The 404 for a missing document has an ETag, and is a result like any other.
            if response.status == 200 or response.etag:
                self._current = index
                return response
            message = f"{url}: HTTP {response.status}: {response.body.decode(errors='replace').strip()}"
            if response.status < 500 and response.status != 429:
                raise QuorateError(message, response.status)
            failures.append(message)
        raise QuorateError("; ".join(failures))

    def poll(self, path, params, etag):
        """Waits until the resource no longer matches the ETag. Returns None if it has not changed."""
        wait = WAIT_SECONDS if etag else 0
        response = self.request("GET", path, {**params, "wait": f"{wait}s"}, etag=etag, timeout=wait + TIMEOUT_SECONDS)
        return None if response.status == 304 else response


def _send(request, timeout):
    try:
        response = urlopen(request, timeout=timeout)
    except HTTPError as error:
        response = error
    with response:
        return Response(response.status, response.headers["ETag"], response.read())


class _Worker:
    """Repeats _step() in a background thread for the duration of a with block."""

    def __init__(self, name):
        self._stopped = threading.Event()
        self._thread = threading.Thread(target=self._run, name=name, daemon=True)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *exc_info):
        self._stopped.set()
        try:
            self._close()
        except QuorateError as error:
            log.warning("cannot close the %s: %s", self._thread.name, error)

    def _run(self):
        while not self._stopped.is_set():
            try:
                self._step()
            except QuorateError as error:
                log.warning("%s failed, retrying: %s", self._thread.name, error)
                self._stopped.wait(RETRY_SECONDS)

    def _step(self):
        raise NotImplementedError

    def _close(self):
        pass


class Registration(_Worker):
    """Keeps an instance registered. At the end of the with block, drains and deregisters it."""

    def __init__(self, client, namespace, service, instance_id, address, port):
        super().__init__("registration")
        self._client = client
        self._path = f"/api/v1/services/{namespace}/{service}/instances/{instance_id}"
        self._definition = {"address": address, "port": port, "ttlMs": TTL_SECONDS * 1000}
        self._lease = None

    def _step(self):
        if self._lease:
            self._as_owner("POST", "/renew")
        if not self._lease:
            # With a request ID, a retry on another member returns the same lease.
            body = {**self._definition, "requestId": str(uuid.uuid4())}
            self._lease = json.loads(self._client.request("PUT", self._path, {}, body=body).body)["lease"]
        self._stopped.wait(HEARTBEAT_SECONDS)

    def _close(self):
        self._thread.join()  # A request in flight could register the instance again.
        try:
            if self._lease:
                drain = self._as_owner("POST", "/drain", DRAIN_SECONDS)
                if drain and not drain["done"]:
                    log.warning("some consumers may still send requests: %s", drain)
                    time.sleep(drain["remainingMs"] / 1000)
        finally:
            if self._lease:
                self._as_owner("DELETE", "")

    def _as_owner(self, method, action, wait=0):
        """Sends a request with the lease. If the instance expired or was removed, forgets the lease and returns None."""
        body = {"lease": self._lease, "waitMs": wait * 1000} if wait else {"lease": self._lease}
        try:
            response = self._client.request(method, self._path + action, {}, body=body, timeout=wait + TIMEOUT_SECONDS)
        except QuorateError as error:
            if error.status != 404:
                raise
            self._lease = None
            return None
        return json.loads(response.body)


class ServiceWatch(_Worker):
    """Keeps `instances` set to a service's usable instances. The last list survives an outage."""

    def __init__(self, client, namespace, service):
        super().__init__("service watch")
        self.instances = []
        self._client = client
        self._path = f"/api/v1/services/{namespace}/{service}"
        self._etag = None

    def _step(self):
        if response := self._client.poll(self._path, {"usable": "true"}, self._etag):
            self.instances = json.loads(response.body)["instances"]
            self._etag = response.etag


class DocumentWatch(_Worker):
    """Follows a document as a named consumer, which takes part in canary releases.

    `parse` receives the bytes of each version, or None if the document does not exist. Its result becomes `value`,
    and `ready` is set. If it raises an exception, the version is reported as rejected and `value` does not change.
    """

    def __init__(self, client, namespace, key, consumer, parse):
        super().__init__("document watch")
        self.value = None
        self.ready = threading.Event()
        self._client = client
        self._path = f"/api/v1/config/{namespace}/{key}"
        self._identity = {"consumer": json.dumps(consumer)}
        self._parse = parse
        self._applied = "0"
        # The last ETag, and the parameters that report on that version. One tuple, because _close() reads both.
        self._report = (None, self._identity)

    def _step(self):
        etag, params = self._report
        response = self._client.poll(self._path, params, etag)
        if response is None:
            return
        try:
            self.value = self._parse(response.body if response.status == 200 else None)
        except Exception as error:
            log.warning("rejected version %s: %s", response.etag, error)
            self._report = (response.etag, {**self._identity, "rejected": str(error)[:256], "using": self._applied})
        else:
            log.info("applied version %s", response.etag)
            self._report = (response.etag, self._identity)
            self._applied = response.etag
            self.ready.set()

    def _close(self):
        # urllib cannot cancel the open poll, but only a consumer's latest request counts.
        etag, params = self._report
        self._client.request("GET", self._path, {**params, "leaving": "true"}, etag=etag)
