# SPDX-License-Identifier: GPL-3.0-or-later
"""Delays the packets from the controller to the machines of a box. Unlike netem, it needs no module of the kernel."""

from __future__ import annotations

import contextlib
import fcntl
import os
import queue
import socket
import struct
import threading
import time
import typing as t
from pathlib import Path

from tests.doubles.hosts.company import run

_DEVICE = "delay"
_TUNSETIFF, _PLAIN_TUN = 0x400454CA, 0x1001  # from linux/if_tun.h: IP packets without a prefix


class DelayLine:
    """A tunnel whose packets go on to the bridge of a network such as 192.168.1, after a delay."""

    def __init__(self, network: str) -> None:
        self._network, self._delay_s = network, 0.0
        self._held: queue.SimpleQueue[tuple[float, bytes]] = queue.SimpleQueue()
        self._tunnel = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(self._tunnel, _TUNSETIFF, struct.pack("16sH22x", _DEVICE.encode(), _PLAIN_TUN))
        run("ip", "link", "set", _DEVICE, "up", "txqueuelen", 30_000)
        for device in ("all", f"br-{network}"):  # the answers come another way
            Path(f"/proc/sys/net/ipv4/conf/{device}/rp_filter").write_text("0")
        for work in (self._receive, self._send):
            threading.Thread(target=work, daemon=True).start()

    @contextlib.contextmanager
    def delay(self, milliseconds: int) -> t.Iterator[None]:
        """Add this time to each round trip meanwhile."""
        self._delay_s = milliseconds / 1000
        route = (f"{self._network}.0/25", "dev", _DEVICE, "src", f"{self._network}.1")
        run("ip", "route", "add", *route)
        try:
            yield
        finally:
            run("ip", "route", "delete", *route)

    def _receive(self) -> None:
        while packet := os.read(self._tunnel, 65536):
            if packet[0] >> 4 == 4:  # the kernel also announces the device with IPv6
                self._held.put((time.monotonic() + self._delay_s, packet))

    def _send(self) -> None:
        with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_RAW) as raw:
            raw.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, f"br-{self._network}".encode())
            while True:
                due, packet = self._held.get()
                if (early := due - time.monotonic()) > 0:
                    time.sleep(early)
                with contextlib.suppress(OSError):  # a lost packet is sent again
                    raw.sendto(packet, (socket.inet_ntoa(packet[16:20]), 0))
