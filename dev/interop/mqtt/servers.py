# SPDX-License-Identifier: Apache-2.0
"""Starts one Varve node or one Mosquitto on loopback, for mqtt-suites, mqtt-packets and mqtt-clients."""

import contextlib
import os
import shutil
import socket
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from cluster import HOST, OFFSETS, VARVE, Cluster, VarveCluster

# A server uses the ports of one node. These are their offsets from the first.
GRPC, MQTT = OFFSETS["grpc"], OFFSETS["mqtt"]
WEBSOCKET, MQTT_TLS, WEBSOCKET_TLS = 6, 7, 8


def varve(work: Path, *arguments: str) -> None:
    """Runs the CLI without the user's profiles, and exits if it fails."""
    environment = {**os.environ, "XDG_CONFIG_HOME": str(work)}
    environment.pop("VARVE_PROFILE", None)
    result = subprocess.run([VARVE, *arguments], cwd=work, env=environment, capture_output=True, text=True)
    if result.returncode != 0:
        sys.exit(f"varve {' '.join(arguments)} failed: {result.stderr.strip()}")


def listener(name: str, protocol: str, port: int, **options: str) -> dict[str, str]:
    return {"name": name, "protocol": protocol, "bind": f"{HOST}:{port}", **options}


def accepts_a_client(port: int) -> bool:
    connect = b"\x10\x11\x00\x04MQTT\x04\x02\x00\x00\x00\x05ready"
    try:
        with socket.create_connection((HOST, port), timeout=30) as connection:
            connection.sendall(connect)
            return connection.recv(4) == b"\x20\x02\x00\x00"
    except OSError:
        return False


@contextlib.contextmanager
def running(server: Cluster, port: int) -> Iterator[subprocess.Popen]:
    try:
        server.start()
        server.wait(1, lambda: accepts_a_client(port + MQTT))
        yield server.processes[1]
    finally:
        server.kill()


def varve_node(
    work: Path, port: int, settings: dict[str, object], *more_listeners: dict[str, str]
) -> contextlib.AbstractContextManager[subprocess.Popen]:
    cluster = VarveCluster(work, port, 1)
    listeners = [cluster.listener(1, "grpc"), cluster.listener(1, "mqtt"), *more_listeners]
    cluster.format(settings={"listeners": listeners, **settings})
    return running(cluster, port)


def mosquitto(work: Path, port: int, *settings: str) -> contextlib.AbstractContextManager[subprocess.Popen]:
    program = shutil.which("mosquitto", path=os.environ["PATH"] + ":/usr/sbin")
    if program is None:
        sys.exit("mosquitto is not on the PATH: install Debian's package mosquitto, or pass --only varve")
    config = work / "mosquitto.conf"
    config.write_text("\n".join([f"listener {port + MQTT} {HOST}", "allow_anonymous true", *settings, ""]))
    return running(Cluster([([program, "-c", str(config)], work, work / "mosquitto.log")], own_sessions=False), port)
