import ipaddress
import os
import re
import socket
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace

from ._route import likely_address, route_address

# How long a start waits for DNS to find the route to the cluster.
LOOKUP_SECONDS = 2


class _DefaultAddress(str):
    """The default address until the endpoints are known. Unlike an explicit 127.0.0.1, the client replaces it."""


@dataclass(frozen=True)
class Instance:
    """An instance of the service "namespace/name". Its ID defaults to one made of the address and port."""

    service: str
    address: str
    port: int
    id: str = ""
    zone: str = ""
    version: str = ""
    weight: int = 100
    metadata: Mapping[str, str] = field(default_factory=dict, hash=False)

    def __post_init__(self) -> None:
        if not self.id:
            object.__setattr__(self, "id", _default_id(self.address, self.port))

    @classmethod
    def from_env(cls, service: str) -> "Instance":
        """Reads QUORATE_SERVICE (by default, `service`), QUORATE_ADDRESS, PORT, QUORATE_ZONE and QUORATE_VERSION.

        The default address is this host's on the route to QUORATE_ENDPOINTS, or a wildcard if that route is unknown.
        """
        env = os.environ.get
        address = env("QUORATE_ADDRESS") or _DefaultAddress("127.0.0.1")
        place = env("QUORATE_SERVICE") or service, address, int(env("PORT") or 8080)
        me = cls(*place, zone=env("QUORATE_ZONE", ""), version=env("QUORATE_VERSION", ""))
        endpoints = env("QUORATE_ENDPOINTS", "").replace(",", " ").split()
        return locate(me, endpoints) if endpoints else me

    @property
    def authority(self) -> str:
        """The host:port for a URL."""
        needs_brackets = ":" in self.address and not self.address.startswith("[")
        return f"[{self.address}]:{self.port}" if needs_brackets else f"{self.address}:{self.port}"


def locate(me: Instance, endpoints: Sequence[str]) -> Instance:
    """Fills in a default address, and makes the default ID of a wildcard unique.

    A wildcard stays, because servers listen on it. The registration replaces it.
    """
    has_default_id = me.id == _default_id(me.address, me.port)
    is_default = isinstance(me.address, _DefaultAddress)
    if not is_default and not (has_default_id and is_wildcard(me.address)):
        return me
    route = route_address(endpoints, LOOKUP_SECONDS)
    # The ID should not depend on whether DNS works, because programs name their cache files after it.
    host = route or likely_address() or socket.gethostname()
    address = (route or ("::" if ":" in host else "0.0.0.0")) if is_default else me.address
    return replace(me, address=address, id=_default_id(host, me.port) if has_default_id else me.id)


def _default_id(address: str, port: int) -> str:
    return re.sub(r"[^A-Za-z0-9.]+", "-", f"{address}-{port}").strip("-")


def is_valid_address(address: str) -> bool:
    """Returns True for a host name or an IP address, and False for a URL or a host with a port, for example."""
    host = re.sub(r"^\[(.*)\]$", r"\1", address) if ":" in address else address.removesuffix(".")
    if ":" not in host and not re.fullmatch(r"[0-9.]+", host):
        return all(re.fullmatch(r"(?!-)[\w\x80-\U0010ffff-]+(?<!-)", label) for label in host.split("."))
    try:
        ipaddress.ip_address(host)
    except ValueError:
        return False
    return True


def is_wildcard(address: str) -> bool:
    return bool((ip := _ip_of(address)) and ip.is_unspecified)


def is_loopback(address: str) -> bool:
    """Returns True for a loopback address, and for localhost and the names below it."""
    ip = _ip_of(address)
    return ip.is_loopback if ip else f".{address.lower().removesuffix('.')}".endswith(".localhost")


def _ip_of(address: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    try:
        ip = ipaddress.ip_address(address.strip("[]").removesuffix("."))
    except ValueError:
        return None
    return (ip.ipv4_mapped or ip) if isinstance(ip, ipaddress.IPv6Address) else ip


def check_name(name: str) -> str:
    if not re.fullmatch(r"[^/]+/.+", name) or len(name) > 1024:
        raise ValueError(f'{name!r:.100} must have the form "namespace/name"')
    return name
