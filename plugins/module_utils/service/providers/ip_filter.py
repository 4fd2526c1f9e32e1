# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests whether systemd's IPAddressDeny has an effect on a service.

systemd ignores it without cgroup v2 or bpf(), and IPAddressAllow outranks it, also that of a slice. So a process sends
a datagram under the rules of the service, which the kernel refuses with EPERM if they deny its address.
"""

from __future__ import annotations

import sys
import typing as t
from pathlib import Path

from ...host import programs
from . import systemd

CGROUPS = (Path("/sys/fs/cgroup/unified"), Path("/sys/fs/cgroup"))
# It prints the addresses that are refused. For IPv4, the datagram stays on the loopback device. IPv6 has no route
# there, so an empty one goes to the port "discard" with a hop limit of 0.
_PROBE = """
import socket, sys
for address in sys.argv[1:]:
    try:
        with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_DGRAM) as probe:
            if ":" in address:
                probe.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_UNICAST_HOPS, 0)
            else:
                probe.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b"lo")
            try:
                probe.sendto(b"", (address, 9))
            except PermissionError:
                print(address)
    except OSError:
        pass
print("done")
"""
_JOIN = 'echo $$ >"$0" && exec "$@"'


def list_passing(service: str, addresses: t.Sequence[str], *, coming: t.Sequence[str] = ()) -> list[str]:
    """List the addresses that are not shown to be denied. ``coming``: those that the unit is about to get."""
    state = systemd.show(f"{service}.service", "LoadState", "ControlGroup", "Slice", "IPAddressAllow", "IPAddressDeny")
    if state["LoadState"] != "loaded":
        coming = addresses
    refused = None if coming else _probe_inside(state["ControlGroup"], addresses)
    if refused is None:
        refused = _probe_beside(state, addresses, coming)
    # A firewall that drops the datagram gives the same error, and may still let the nodes talk.
    refused_anyway = _probe([], addresses)
    if refused is None or refused_anyway is None:
        return list(addresses)
    return [address for address in addresses if address not in refused or address in refused_anyway]


def _probe_inside(cgroup: str, addresses: t.Sequence[str]) -> list[str] | None:
    """Probe from the control group of the running service."""
    for root in CGROUPS if cgroup else ():
        if (root / "cgroup.controllers").exists():
            return _probe(["sh", "-c", _JOIN, f"{root}{cgroup}/cgroup.procs"], addresses)
    return None


def _probe_beside(state: t.Mapping[str, str], addresses: t.Sequence[str], coming: t.Sequence[str]) -> list[str] | None:
    """Probe from a transient unit with the slice and the lists of the service."""
    lists = {"IPAddressAllow": state["IPAddressAllow"].split(), "IPAddressDeny": state["IPAddressDeny"].split()}
    lists["IPAddressDeny"] += coming
    command = ["systemd-run", "--quiet", "--pipe", "--collect", f"--slice={state['Slice'] or 'system.slice'}"]
    for name, networks in lists.items():
        command += (f"--property={name}={network}" for network in networks)
    return _probe(command, addresses)


def _probe(prefix: t.Sequence[str], addresses: t.Sequence[str]) -> list[str] | None:
    """Return the addresses that are refused; None if the probe has not run."""
    words = programs.said(*prefix, sys.executable, "-ISc", _PROBE, *addresses).split()
    return words[:-1] if words[-1:] == ["done"] else None
