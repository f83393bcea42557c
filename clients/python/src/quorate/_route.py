"""Finds this host's address on the route to the cluster. Connecting a UDP socket sends no packet."""

import ipaddress
import math
import socket
import struct
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from urllib.parse import urlsplit

from ._threads import Task

# Reserved for documentation, so only a default route leads to them.
_ELSEWHERE = ("192.0.2.1", "2001:db8::1")
_SIOCGIFADDR = 0x8915


def route_address(endpoints: Sequence[str], seconds: float = math.inf) -> str:
    """Returns the local address for the first endpoint with a route, or "" if DNS or the routes do not tell in time.

    Loopback comes last, because a member's own name often leads there on its host.
    """
    end = time.monotonic() + seconds
    found = [""] * len(endpoints)

    def look_up(at: int, flags: int = 0) -> None:
        with suppress(OSError, ValueError):
            host = urlsplit("//" + endpoints[at].split("://")[-1]).hostname
            found[at] = next(filter(None, map(source_for, addresses_of(host or "", flags))), "")

    # IP addresses need no thread. Names are looked up at once, so that a slow one does not use up the others' time.
    for at in range(len(endpoints)):
        look_up(at, socket.AI_NUMERICHOST)
    tasks = {at: Task("lookup", partial(look_up, at)) for at, each in enumerate(found) if not each}
    for at in range(len(endpoints)):
        while at in tasks and not tasks[at].join(min(1, end - time.monotonic())) and time.monotonic() < end:
            pass
        if found[at] and not ipaddress.ip_address(found[at]).is_loopback:
            return found[at]
    return next(filter(None, found), "")


def likely_address() -> str:
    """Returns the address of the default route, or else of the first interface, or "" if there is none."""
    return next(filter(None, map(source_for, _ELSEWHERE)), "") or next(_interface_addresses(), "")


def is_own(host: str) -> bool:
    """Returns True if the name or address leads to this host itself, without NAT."""
    with suppress(OSError, ValueError):
        return any(ipaddress.ip_address(each).is_loopback or source_for(each) == each for each in addresses_of(host))
    return False


def addresses_of(host: str, flags: int = 0) -> list[str]:
    """IPv4 comes first."""
    found = socket.getaddrinfo(host, None, type=socket.SOCK_DGRAM, flags=flags)
    return [str(each[4][0]) for each in sorted(found, key=lambda each: each[0] != socket.AF_INET)]


def source_for(ip: str) -> str:
    """Returns "" if there is no route."""
    family = socket.AF_INET6 if ":" in ip else socket.AF_INET
    with suppress(OSError), socket.socket(family, socket.SOCK_DGRAM) as probe:
        probe.connect((ip, 9))
        return str(probe.getsockname()[0])
    return ""


def _interface_addresses() -> Iterator[str]:
    """The standard library has no portable way to list them."""
    if sys.platform != "linux":
        return
    from fcntl import ioctl

    found: list[ipaddress.IPv4Address | ipaddress.IPv6Address] = []
    with suppress(OSError), socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as probe:
        for _, name in socket.if_nameindex():
            with suppress(OSError):
                request = ioctl(probe, _SIOCGIFADDR, struct.pack("40s", name.encode()))
                found.append(ipaddress.IPv4Address(request[20:24]))
    with suppress(OSError):
        lines = Path("/proc/net/if_inet6").read_text().splitlines()
        found += [ipaddress.IPv6Address(bytes.fromhex(line[:32])) for line in lines]
    yield from (str(each) for each in found if not each.is_loopback and not each.is_link_local)
