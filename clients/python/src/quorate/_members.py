"""The members of the cluster, the one in use, and the credentials for them."""

import os
import random
import re
import socket
import ssl
import threading
import time
from collections import Counter
from collections.abc import Sequence
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import SplitResult, urlsplit

from ._errors import NoQuorum, QuorateError
from ._instance import is_loopback, is_wildcard
from ._tls import TlsFiles

# The retries of an endpoint before each one that has never responded, and the time in which they must start.
MAX_RETRIES = 3
RETRY_SECONDS = 1


class Target(NamedTuple):
    """One address of an endpoint. If its name does not resolve, `address` is the error message."""

    url: SplitResult
    family: int
    address: Any

    @property
    def is_exposed(self) -> bool:
        """True if requests may cross a network in plain text."""
        return self.url.scheme != "https" and not _is_local(self.url.hostname or "")


class Members:
    def __init__(self, endpoints: Sequence[str], token: str, token_file: str, tls: ssl.SSLContext | None) -> None:
        has_https = any(_parse_endpoint(each, "http").scheme == "https" for each in endpoints)
        is_secure = bool(tls or os.environ.get("QUORATE_CACERT")) or has_https
        self._urls = [_parse_endpoint(each, "https" if is_secure else "http") for each in endpoints]
        if not self._urls:
            raise ValueError("at least one endpoint is required")
        self.endpoints = sorted({_authority_of(each) for each in self._urls})
        # True once an endpoint is known to lead to this host's loopback interface.
        self.is_local = any(_is_local(each.hostname or "") for each in self._urls)
        self.has_checked_loopback = False
        # The identity that a member has last sent, or "".
        self.cluster = ""
        self._tls = tls
        self._tls_files = TlsFiles() if is_secure and not tls else None
        self._token_file = Path(token_file).absolute() if token_file else None
        self.token = _check_token(self._token_file.read_text() if self._token_file else token, bool(token_file))
        self._lock = threading.Lock()
        # A random first member spreads clients over the cluster.
        self._salt = random.random()
        self._index = random.randrange(len(self._urls))
        # The addresses of the current endpoint that have not failed yet.
        self._targets: list[Target] = []
        # The endpoint that `move_to` has left, or None after a later failover.
        self._bypassed: SplitResult | None = None
        # The endpoints that have responded, and have not timed out since.
        self.responsive: frozenset[SplitResult] = frozenset()

    def reset(self) -> None:
        """Replaces what a fork or monkey-patching has made unusable. The current member stays, since it works."""
        self._lock = threading.Lock()
        if self._tls_files and self.has_unpatched_tls:
            self._tls_files.recreate()

    @property
    def has_unpatched_tls(self) -> bool:
        """The sockets of a context from before gevent's patch would block all greenlets."""
        is_patched = ssl.SSLContext.__module__.startswith("gevent")
        context = self._tls_files.context if self._tls_files else self._tls
        return is_patched and context is not None and not isinstance(context, ssl.SSLContext)

    def note_cluster(self, identity: str) -> None:
        if re.fullmatch(r"[0-9a-z-]{1,64}", identity):
            self.cluster = identity

    def current(self) -> Target:
        with self._lock:
            self._targets = self._targets or self._resolve(self._urls[self._index])
            return self._targets[0]

    def skip(self, failed: Target) -> None:
        """Moves on to the next address or endpoint, unless another thread already has."""
        with self._lock:
            if self._targets[:1] == [failed]:
                del self._targets[0]
                if not self._targets:
                    self._index, self._bypassed = (self._index + 1) % len(self._urls), None

    def move_to(self, url: SplitResult) -> None:
        with self._lock:
            self._bypassed = self._urls[self._index]
            self._index, self._targets = self._urls.index(url), []

    def note_response(self, url: SplitResult) -> None:
        """Returns to an endpoint that another request has bypassed only because it had not responded yet."""
        if url not in self.responsive:
            self.responsive |= {url}
            if url == self._bypassed:
                with self._lock:
                    self._index, self._targets = self._urls.index(url), []

    def reread_token(self) -> str:
        """Keeps the current token if the file is unusable, as it may be during a rotation. Returns the problem."""
        try:
            if self._token_file:
                self.token = _check_token(self._token_file.read_text(), True)
        except (OSError, ValueError) as error:
            return f" (cannot reread the token file: {error})"
        return ""

    def tls(self) -> ssl.SSLContext:
        """Returns the context for a new connection to an https endpoint."""
        return self._tls_files.reread() if self._tls_files else self._tls or ssl.create_default_context()

    @property
    def size(self) -> int:
        return len(self._urls)

    @property
    def has_next_address(self) -> bool:
        return len(self._targets) > 1

    def _resolve(self, url: SplitResult) -> list[Target]:
        try:
            found = socket.getaddrinfo(url.hostname, _port_of(url), type=socket.SOCK_STREAM)
        except (OSError, UnicodeError) as error:
            return [Target(url, socket.AF_UNSPEC, str(error))]
        self.is_local |= any(_is_local(str(each[4][0])) for each in found)
        # The order is random, but the same every time, so that a request tries all addresses before it repeats one.
        return sorted({Target(url, each[0], each[4]) for each in found}, key=lambda each: hash((self._salt, each)))


class Round:
    """Tries each member, and before one that has never responded, those that have.

    A firewall may drop all packets to the former, and a load balancer that has just failed may work the next time.
    """

    def __init__(self, members: Members) -> None:
        self._members = members
        self.failures: dict[Target, str] = {}
        self.lacks_quorum = False
        # The endpoints that a retry would not help.
        self.stale: set[SplitResult] = set()
        self._retries: Counter[SplitResult] = Counter()
        self._retry_until = self._started_at = 0.0

    def next_target(self) -> Target | None:
        target, responsive = self._next_untried(), self._members.responsive
        self._started_at = time.monotonic()
        if not target or target.url in responsive:
            return target
        if untried := responsive - {each.url for each in self.failures}:
            url = min(untried)
        elif self._started_at < self._retry_until and (due := responsive - self.stale):
            url = min(due, key=self._retries.__getitem__)
            if self._retries[url] == MAX_RETRIES:
                return target
            self._retries[url] += 1
            self.failures = {each: cause for each, cause in self.failures.items() if each.url != url}
        else:
            return target
        self._members.move_to(url)
        return self._members.current()

    def _next_untried(self) -> Target | None:
        # An endpoint may be listed more than once.
        for _ in range(self._members.size + len(self.failures)):
            if (target := self._members.current()) not in self.failures:
                return target
            self._members.skip(target)
        return None

    def is_last(self, target: Target) -> bool:
        tried = {_authority_of(each.url) for each in (*self.failures, target)}
        return len(tried) == len(self._members.endpoints) and not self._members.has_next_address

    def fail(self, target: Target, error: Exception, wait: float = 0) -> None:
        """`wait` is how long the member was allowed to hold the request."""
        self.lacks_quorum |= isinstance(error, NoQuorum)
        cause = "no quorum" if isinstance(error, NoQuorum) else f"{type(error).__name__}: {error!s:.300}"
        self.failures[target] = f"{target.url.netloc}: {cause}"
        self._members.skip(target)
        if target.url not in self._members.responsive:
            self._retries, self._retry_until = Counter(), time.monotonic() + RETRY_SECONDS
        elif not self._retry_until:
            self._retry_until = min(self._started_at + wait, time.monotonic()) + RETRY_SECONDS

    @property
    def error(self) -> QuorateError:
        message = "; ".join(sorted(self.failures.values())) or "timed out: no member has responded"
        return QuorateError(message, reason="UNREACHABLE")


def _is_local(host: str) -> bool:
    return is_loopback(host) or is_wildcard(host)


def _port_of(url: SplitResult) -> int:
    return url.port or (443 if url.scheme == "https" else 80)


def _authority_of(url: SplitResult) -> str:
    host = url.hostname or ""
    return f"[{host}]:{_port_of(url)}" if ":" in host else f"{host}:{_port_of(url)}"


def _parse_endpoint(endpoint: str, scheme: str) -> SplitResult:
    endpoint = endpoint.strip()
    url = urlsplit(endpoint if "://" in endpoint else f"{scheme}://{endpoint}")
    if url.scheme not in ("http", "https") or not url.hostname or url.username or url.path.strip("/") or url.port == 0:
        raise ValueError("an endpoint must be host:port, http://host:port or https://host:port")
    return url


def _check_token(text: str, is_required: bool) -> str:
    """Validates the token here, because http.client would quote an invalid header value in its error."""
    token = text.strip()
    if (token or is_required) and not re.fullmatch(r"[!-~]+", token):
        raise ValueError("a token must be one word of printable ASCII")
    return token
