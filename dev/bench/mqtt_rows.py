# SPDX-License-Identifier: Apache-2.0
"""The rows of dev/bench/mqtt, and how one server is measured in each."""

import json
import select
import subprocess
import time
from dataclasses import dataclass

from cluster import HOME, Cluster
from counts import Counter, Counts
from mqtt_systems import SYSTEMS, Server, Varve

ANSWER_SECONDS = 60
Figures = dict[str, float]


@dataclass(frozen=True)
class Row:
    title: str
    nodes: int
    workload: str  # of dev/bench/mqtt-load
    clients: int
    share: int  # of the time limit
    warmup: int = 0  # of a JVM, in lengths of a run
    systems: tuple[str, ...] = ("varve", "mosquitto", "nats", "rabbit")
    reads_log: bool = False  # whether Varve's receiver is a consumer of the log instead of a subscriber

    def includes(self, system: str) -> bool:
        return ("varve" if system == "before" else system) in self.systems


CLUSTERS = ("varve", "nats", "rabbit")
ROWS = {
    "ingest-3": Row("QoS 1 ingest, {:,} clients, three nodes", 3, "ingest", 1000, 190, 27, CLUSTERS, True),
    "funnel-3": Row("Ingest to an MQTT subscriber, three nodes", 3, "ingest", 1000, 40, 6, ("varve",)),
    "latency": Row("{:,} clients at 10 messages/s, three nodes", 3, "latency", 100, 110, 14),
    "reconnect": Row("{:,} sessions reconnect after `kill -9`", 3, "reconnect", 15_000, 100, 0, ("varve",)),
    "ingest-1": Row("QoS 1 ingest, {:,} clients, one node", 1, "ingest", 1000, 150, 8, tuple(SYSTEMS), True),
    "funnel-1": Row("Ingest to an MQTT subscriber, one node", 1, "ingest", 1000, 20, 2, ("varve",)),
    "fanout-0": Row("QoS 0 fan-out, 1 to {:,}", 1, "fanout-0", 1000, 90, 3),
    "fanout-1": Row("QoS 1 fan-out, 1 to {:,}", 1, "fanout-1", 1000, 120, 3),
    "idle": Row("Memory per idle connection", 1, "idle", 15_000, 100),
}


class Trial:
    """One server in one row. The load generator keeps its connections from one run to the next."""

    def __init__(self, row: Row, server: Server, clients: int) -> None:
        self.row, self.server, self.clients = row, server, clients
        self.title = server.title
        self.generator = Cluster([])
        self.runs: list[Figures] = []
        self.counts: list[Counts] = []
        self.failure = ""

    def connect(self, clients: int) -> None:
        self.server.start()
        ports = ",".join(map(str, self.server.ports))
        command = [f"{HOME}/dev/bench/mqtt-load", self.row.workload, ports, str(clients)]
        command += [self.server.bootstrap()] if self.row.reads_log and isinstance(self.server, Varve) else []
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        self.generator.processes[1] = subprocess.Popen(command, bufsize=0, start_new_session=True, **pipes)

    def ask(self, command: object, seconds: float = 0) -> Figures:
        process = self.generator.processes[1]
        if process.poll() is None:
            process.stdin.write(f"{command}\n".encode())
        if not select.select([process.stdout], [], [], seconds + ANSWER_SECONDS)[0]:
            raise RuntimeError(f"there was no result within {seconds + ANSWER_SECONDS:.0f} s")
        answer = process.stdout.readline().decode().strip()
        if not answer.startswith("{"):
            raise RuntimeError(answer.removeprefix("error: ") or "the load generator exited")
        figures = json.loads(answer)
        missing, absent = figures.get("missing", 0), figures.get("absent", 0)
        if isinstance(self.server, Varve) and (missing or absent):
            raise RuntimeError(f"{missing} deliveries are missing, and {absent} sessions were lost")
        return figures

    def prepare(self, warmup_seconds: float) -> None:
        self.connect(self.clients)
        self.ask(warmup_seconds, warmup_seconds + 30)  # RabbitMQ creates a queue for each subscriber.

    def measure(self, seconds: float) -> Figures:
        processes = {"server": self.server.cluster, "generator": self.generator}
        before = {name: one.cpu_seconds() for name, one in processes.items()}
        figures = self.ask(seconds, seconds)
        for name, one in processes.items():
            figures[name] = (one.cpu_seconds() - before[name]) * 1e6 / figures["delivered"]
        return figures

    def count(self, seconds: float) -> None:
        with Counter(self.server.cluster.pids()) as counter:
            counter.start()
            figures = self.measure(seconds)
            counter.stop()
            self.counts.append(counter.result(figures["delivered"]))

    def close(self) -> None:
        self.generator.kill()


class IdleTrial(Trial):
    """Each run needs a new process, because a server reuses the memory that it has once taken."""

    def prepare(self, warmup_seconds: float) -> None:
        self.server.stop()

    def measure(self, seconds: float) -> Figures:
        # The first connections are not counted: they create topics and streams, and load code.
        first = connected = min(100, self.clients // 20)
        self.connect(first)
        self.ask(0)
        time.sleep(1)
        before, figures = self.server.memory_kib(), {}
        for total in (self.clients // 10, self.clients):
            self.ask(total - connected)
            connected = total
            time.sleep(2)  # RabbitMQ compacts a connection after an idle second.
            for name, kib in self.server.memory_kib().items():
                figures[f"{name} at {total:,}"] = (kib - before[name]) / (total - first)
        self.ask(0)  # Fails if a connection was closed.
        self.server.stop()
        self.close()
        return figures


class ReconnectTrial(Trial):
    """Kills the nodes in turn."""

    def prepare(self, warmup_seconds: float) -> None:
        self.connect(self.clients)

    def measure(self, seconds: float) -> Figures:
        cluster, victim = self.server.cluster, len(self.runs) % self.row.nodes
        if self.runs:
            cluster.start(self.server.nodes[victim - 1])
            self.server.await_ready()
            self.server.balance_leaders()
        self.ask(f"gather {victim}", ANSWER_SECONDS)
        cluster.kill(self.server.nodes[victim])
        return self.ask(f"resume {victim}")


def trial_of(row: Row, server: Server, clients: int) -> Trial:
    return {"idle": IdleTrial, "reconnect": ReconnectTrial}.get(row.workload, Trial)(row, server, clients)
