# SPDX-License-Identifier: Apache-2.0
"""Gives the network namespace of this process a distant address, without netem.

A connection to FAR reaches the server that listens on NEAR, and each packet is late by half of the round trip. Unlike a
proxy, this keeps the effect of TCP's windows. Use it only in a new namespace."""

import collections
import contextlib
import ctypes
import fcntl
import functools
import heapq
import itertools
import multiprocessing
import os
import select
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path

NEAR, FAR = "192.0.2.1", "192.0.2.2"
TUNSETIFF, IFF_TUN_WITHOUT_HEADER = 0x400454CA, 0x1001
CLONE_NEWNET, PR_SET_PDEATHSIG = 0x40000000, 1
# For a packet that was read from a device: the device to which it goes, its bytes, and its delay in seconds.
Route = Callable[[int, bytes], tuple[int, bytes, float]]


def enter_namespace() -> None:
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET) != 0:
        sys.exit(f"could not create a network namespace ({os.strerror(ctypes.get_errno())}); run this as root")


def open_device(name: str) -> int:
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", name.encode(), IFF_TUN_WITHOUT_HEADER))
    return device


def carry(devices: list[int], route: Route) -> None:
    """Delays each IPv4 packet. The packets between two devices keep their order."""
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)  # It has a copy of each of its parent's pipes.
    waiting: list[tuple[float, int, int, bytes]] = []
    latest: dict[tuple[int, int], float] = collections.defaultdict(float)
    numbers = itertools.count()
    while True:
        timeout = max(0, waiting[0][0] - time.monotonic()) if waiting else None
        for device in select.select(devices, [], [], timeout)[0]:
            packet = os.read(device, 1 << 16)
            if packet[0] >> 4 == 4:
                target, packet, delay = route(device, packet)
                due = latest[device, target] = max(latest[device, target], time.monotonic() + delay)
                heapq.heappush(waiting, (due, next(numbers), target, packet))
        while waiting and waiting[0][0] <= time.monotonic():
            os.write(*heapq.heappop(waiting)[2:])


def start_carrier(devices: list[int], route: Route) -> multiprocessing.Process:
    process = multiprocessing.get_context("fork").Process(target=carry, args=(devices, route), daemon=True)
    process.start()
    return process


def start_reflector(round_trip_seconds: Callable[[], float]) -> multiprocessing.Process:
    """Also brings up loopback, and lets TCP's buffers grow to 32 MiB, as an operator would for such a link."""
    device = open_device("distance")
    for command in (
        "link set lo up",
        f"address add {NEAR}/24 dev distance",
        "link set distance mtu 65000 qlen 5000 up",
    ):
        subprocess.run(["ip", *command.split()], check=True)
    for name in ("tcp_rmem", "tcp_wmem"):
        Path(f"/proc/sys/net/ipv4/{name}").write_text(f"4096 131072 {32 << 20}")
    # Machines differ in their default. BBR paces a response over a second round trip; Reno, like CUBIC, does not.
    Path("/proc/sys/net/ipv4/tcp_congestion_control").write_text("reno")

    def reflect(_: int, packet: bytes) -> tuple[int, bytes, float]:
        """Exchanges the addresses, which leaves the checksums valid."""
        return device, packet[:12] + packet[16:20] + packet[12:16] + packet[20:], round_trip_seconds() / 2

    return start_carrier([device], reflect)


def start_distance(round_trip_seconds: float) -> multiprocessing.Process:
    return start_reflector(lambda: round_trip_seconds)


def start_variable(cleanup: contextlib.ExitStack) -> Callable[[int], None]:
    """Returns a function that sets the round trip, in milliseconds."""
    millis = multiprocessing.RawValue("i")
    cleanup.callback(start_reflector(lambda: millis.value / 1000).kill)
    return functools.partial(setattr, millis, "value")


def plain_rate(mebibytes: int) -> float:
    """Returns the MiB/s of one bare TCP connection to FAR, which no tool can exceed on this machine."""
    with socket.create_server((NEAR, 0)) as server, socket.create_connection((FAR, server.getsockname()[1])) as client:
        with server.accept()[0] as accepted:
            threading.Thread(target=accepted.sendall, args=(bytes(2 * mebibytes << 20),)).start()
            for _ in ("slow start", "measured"):
                began = time.monotonic()
                for _ in range(mebibytes):
                    client.recv(1 << 20, socket.MSG_WAITALL)
    return mebibytes / (time.monotonic() - began)
