# SPDX-License-Identifier: Apache-2.0
"""Gives the network namespace of this process a distant address, without netem.

A connection to FAR reaches the server that listens on NEAR, and each packet is late by half of the round trip. Unlike a
proxy, this keeps the effect of TCP's windows. Use it only in a new namespace."""

import collections
import fcntl
import multiprocessing
import os
import select
import socket
import struct
import subprocess
import threading
import time
from pathlib import Path

NEAR, FAR = "192.0.2.1", "192.0.2.2"
TUNSETIFF, IFF_TUN_WITHOUT_HEADER = 0x400454CA, 0x1001


def reflect(device: int, delay: float) -> None:
    """Returns each IPv4 packet with its addresses exchanged, which leaves its checksums valid."""
    waiting: collections.deque[tuple[float, bytes]] = collections.deque()
    while True:
        timeout = max(0, waiting[0][0] - time.monotonic()) if waiting else None
        if select.select([device], [], [], timeout)[0]:
            packet = os.read(device, 1 << 16)
            if packet[0] >> 4 == 4:
                waiting.append((time.monotonic() + delay, packet[:12] + packet[16:20] + packet[12:16] + packet[20:]))
        while waiting and waiting[0][0] <= time.monotonic():
            os.write(device, waiting.popleft()[1])


def start_distance(round_trip_seconds: float) -> multiprocessing.Process:
    """Also brings up loopback, and lets TCP's buffers grow to 32 MiB, as an operator would for such a link."""
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", b"distance", IFF_TUN_WITHOUT_HEADER))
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
    process = multiprocessing.get_context("fork").Process(target=reflect, args=(device, round_trip_seconds / 2))
    process.start()
    return process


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
