# SPDX-License-Identifier: Apache-2.0
"""Nodes whose wall clocks can be set while they run. libfaketime acts on their processes alone."""

import json
import os
import re
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any, TypeVar

from cluster import VARVE, VarveCluster

MINUTE, HOUR, DAY = 60, 3600, 86_400
TIMEOUT_SECONDS = 5 * MINUTE
BEGAN = time.monotonic()
T = TypeVar("T")


def say(text: str) -> None:
    minutes, seconds = divmod(int(time.monotonic() - BEGAN), MINUTE)
    print(f"{minutes:3}:{seconds:02} {text}", flush=True)


def require(condition: object, problem: str) -> None:
    if not condition:
        sys.exit(f"FAILED: {problem}")


def listed(counts: dict[str, int]) -> str:
    return ", ".join(f"{count} {name}" for name, count in counts.items())


class ClockedNodes(VarveCluster):
    def __init__(self, directory: Path, first_port: int, size: int) -> None:
        super().__init__(directory, first_port, size)
        libraries = sorted(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))
        require(libraries, "libfaketime is not installed; install the Debian package libfaketime")
        self.library = libraries[0]
        self.ca: Path | None = None  # set if the gRPC and Kafka listeners use TLS
        self.latest_health: dict[str, Any] = {}
        directory.mkdir(parents=True, exist_ok=True)
        self.set_clock(0, *self.nodes)
        self.varve("version")
        os.environ["VARVE_BUILD"] = "never"  # An edit during the run must not start a build when a node restarts.

    def environment(self, node: int) -> dict[str, object]:
        return super().environment(node) | {
            "VARVE_JAVA_OPTS_NODE": os.environ.get("VARVE_JAVA_OPTS_NODE", "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"),
            "LD_PRELOAD": self.library,
            "FAKETIME_TIMESTAMP_FILE": self.directory / f"clock-{node}",
            "FAKETIME_CACHE_DURATION": 0,  # The file is read once a second. Without a cache, every reading opens it.
            "FAKETIME_DONT_FAKE_MONOTONIC": 1,
            "FAKETIME_FORCE_MONOTONIC_FIX": 0,
            "NO_FAKE_STAT": 1,  # A real jump does not change the times of existing files either.
        }

    def set_clock(self, offset_seconds: int, *nodes: int) -> None:
        for node in nodes:
            new = self.directory / "clock.new"
            new.write_text(f"{offset_seconds:+}\n")
            new.replace(self.directory / f"clock-{node}")

    def kill(self, *nodes: int) -> None:
        """Also deletes libfaketime's shared memory, which would stop a later process with the same id."""
        pids = [self.processes[node].pid for node in nodes or self.processes]
        super().kill(*nodes)
        for pid in pids:
            for name in (f"faketime_shm_{pid}", f"sem.faketime_sem_{pid}"):
                Path("/dev/shm", name).unlink(missing_ok=True)

    def command(self, *arguments: object) -> list[str]:
        trust = [f"VARVE_CA={self.ca}"] if self.ca else []
        return ["env", f"VARVE_BOOTSTRAP={self.servers('grpc')}", *trust, VARVE, *map(str, arguments)]

    def varve(self, *arguments: object) -> str:
        """Returns the output of a command, or raises OSError."""
        result = subprocess.run(self.command(*arguments), stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if result.returncode != 0:
            raise OSError(f"`varve {' '.join(map(str, arguments[:4]))}` failed: {result.stdout}{result.stderr}")
        return result.stdout

    def kafka(self, settings: dict[str, object]) -> dict[str, object]:
        """Adds the connection to the settings of a Kafka client, which logs nothing because restarts are expected."""
        trust = {"security.protocol": "ssl", "ssl.ca.location": str(self.ca)} if self.ca else {}
        retries = {"reconnect.backoff.max.ms": 1000, "topic.metadata.refresh.interval.ms": 10_000}
        return {"bootstrap.servers": self.servers("kafka"), "log_level": 0, **retries, **trust, **settings}

    def call(self, node: int, method: str, **request: object) -> dict[str, Any]:
        """Calls an RPC through the console, which saves the start of a JVM."""
        url = f"http://{self.address(node, 'http')}/console/api/{method}"
        post = urllib.request.Request(url, json.dumps(request).encode(), {"Content-Type": "application/json"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(post, timeout=60) as response:
            return json.load(response)

    def health(self, node: int) -> dict[str, Any]:
        self.latest_health = {"problems": [], "notices": []} | self.call(node, "DescribeCluster")
        return self.latest_health

    def metric(self, node: int, name: str) -> float:
        """Returns the sum over all labels."""
        return sum(map(float, re.findall(rf"(?m)^{name}(?:\{{.*\}})? (\S+)$", self.get(node, "/metrics"))))

    def until(self, what: str, condition: Callable[[], T], seconds: float = TIMEOUT_SECONDS) -> T:
        """Returns the first result that is true. Raises TimeoutError, with the latest problems of the cluster."""
        deadline, failure = time.monotonic() + seconds, ""
        while True:
            self.check()
            try:
                if result := condition():
                    return result
            except OSError as error:
                failure = f"\n  {error}"
            if time.monotonic() > deadline:
                found = self.latest_health.get("problems", []) + self.latest_health.get("notices", [])
                reasons = "".join(f"\n  {one['reason']}: {one['message']}" for one in found)
                raise TimeoutError(f"waited {seconds:.0f} s for {what}{failure}{reasons}")
            time.sleep(1)

    def await_healthy(self) -> None:
        self.until("a healthy cluster", lambda: all(self.health(node).get("healthy") for node in self.nodes))

    def skewed(self, asked: int) -> list[str]:
        """Returns the subjects of the notices CLOCK_SKEW."""
        return [one.get("subject", "") for one in self.health(asked)["notices"] if one["reason"] == "CLOCK_SKEW"]
