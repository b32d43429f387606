# SPDX-License-Identifier: Apache-2.0
"""Starts one Varve node or one Mosquitto on loopback, for dev/mqtt-suites and dev/mqtt-clients."""

import contextlib
import json
import os
import shutil
import socket
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

HOME = Path(__file__).resolve().parents[2]
os.environ.setdefault("VARVE_MEMORY", "768m")  # By default, each node would take a quarter of the machine.
HOST = "127.0.0.1"
# A server uses PORTS consecutive ports. These are their offsets from the first.
MQTT, WEBSOCKET, MQTT_TLS, WEBSOCKET_TLS, GRPC, PEER, RAFT, HTTP, PORTS = range(9)
START_TIMEOUT_SECONDS = 120


def is_free(port: int) -> bool:
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind((HOST, port))
        except OSError:
            return False
    return True


def free_ports(first: int) -> int:
    """Returns the first of PORTS free ports, so that no test reaches a server that it did not start."""
    while not all(is_free(first + offset) for offset in range(PORTS)):
        first += PORTS
    return first


def varve(work: Path, *arguments: str) -> None:
    """Runs the CLI without the user's profiles, and exits if it fails."""
    environment = {**os.environ, "XDG_CONFIG_HOME": str(work)}
    environment.pop("VARVE_PROFILE", None)
    result = subprocess.run([HOME / "varve", *arguments], cwd=work, env=environment, capture_output=True, text=True)
    if result.returncode != 0:
        sys.exit(f"varve {' '.join(arguments)} failed: {result.stderr.strip()}")


def listener(name: str, protocol: str, port: int, **options: str) -> dict[str, str]:
    return {"name": name, "protocol": protocol, "bind": f"{HOST}:{port}", "advertised": f"{HOST}:{port}", **options}


def accepts_a_client(port: int) -> bool:
    connect = b"\x10\x11\x00\x04MQTT\x04\x02\x00\x00\x00\x05ready"
    try:
        with socket.create_connection((HOST, port), timeout=30) as connection:
            connection.sendall(connect)
            return connection.recv(4) == b"\x20\x02\x00\x00"
    except OSError:
        return False


@contextlib.contextmanager
def running(command: list[str | Path], log: Path, port: int) -> Iterator[subprocess.Popen]:
    with log.open("w") as output, subprocess.Popen(command, stdout=output, stderr=output) as process:
        try:
            deadline = time.monotonic() + START_TIMEOUT_SECONDS
            while not accepts_a_client(port):
                if process.poll() is not None or time.monotonic() > deadline:
                    sys.exit(f"{command[0]} accepts no MQTT client at port {port}: see {log}")
                time.sleep(0.2)
            yield process
        finally:
            process.kill()


def varve_node(
    work: Path, port: int, settings: dict[str, object], *more_listeners: dict[str, str]
) -> contextlib.AbstractContextManager[subprocess.Popen]:
    settings = {
        "node.id": 1,
        "storage.directories": [str(work / "data")],
        "listeners": [listener("public", "grpc", port + GRPC), listener("mqtt", "mqtt", port + MQTT), *more_listeners],
        "peer.bind": f"{HOST}:{port + PEER}",
        "raft.bind": f"{HOST}:{port + RAFT}",
        "http.bind": f"{HOST}:{port + HTTP}",
        **settings,
    }
    config = work / "node.yaml"
    config.write_text("".join(f"{key}: {json.dumps(value)}\n" for key, value in settings.items()))
    varve(work, "node", "format", "--standalone", "--config", str(config))
    return running([HOME / "varve", "node", "run", "--config", config], work / "node.log", port + MQTT)


def mosquitto(work: Path, port: int, *settings: str) -> contextlib.AbstractContextManager[subprocess.Popen]:
    program = shutil.which("mosquitto", path=os.environ["PATH"] + ":/usr/sbin")
    if program is None:
        sys.exit("mosquitto is not on the PATH: install Debian's package mosquitto, or pass --only varve")
    config = work / "mosquitto.conf"
    config.write_text("\n".join([f"listener {port + MQTT} {HOST}", "allow_anonymous true", *settings, ""]))
    return running([program, "-c", config], work / "mosquitto.log", port + MQTT)
