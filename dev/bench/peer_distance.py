# SPDX-License-Identifier: Apache-2.0
"""The rows of dev/bench/peer in which replicas, or a client and its nodes, are a round trip apart."""

import argparse
import contextlib
import math
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "campaigns/mirror"))

import latency
import peer_transactions
from cluster import HOME, HOST, VarveCluster
from peer_log_rows import TUNED, WARM_UP, Row
from peer_log_runs import Runner
from peer_logs import UNLIMITED_BYTES
from peer_results import Results, say
from peer_systems import KafkaClient, VarveClient, kafka_cluster, tool

SECONDS = 8
# What an operator would set for distant brokers. With -1, Linux sizes the socket buffers from the round trip.
TUNED_KAFKA = {
    "num.replica.fetchers": 4,
    "replica.fetch.max.bytes": 8 << 20,
    "replica.fetch.response.max.bytes": 32 << 20,
    "replica.socket.receive.buffer.bytes": -1,
    "socket.send.buffer.bytes": -1,
    "socket.receive.buffer.bytes": -1,
}
# From a listener's port to that of its proxy, and to the port of the listener for distant clients.
PROXY_PORT, FAR_CLIENT_PORT = 200, 6


@dataclass(frozen=True)
class DistantRow:
    round_trip_ms: int
    row: Row
    # Whether it runs on Varve alone, and compares each run with one through the same proxy without a delay.
    is_relative: bool = False
    # Whether the client is distant instead of the replicas.
    has_far_client: bool = False
    # A run ends after this many bytes. Kafka's default producer needs 15 s at 30 ms just to empty its buffer.
    max_bytes: int = UNLIMITED_BYTES


def shared(title: str, figures: list[str], workload: str = "produce", **options: int) -> Row:
    return Row(f"{title}, Kafka's client on both", figures, workload, dict(options), client="shared")


def relative(title: str, workload: str = "produce", **more: object) -> Row:
    return Row(title, ["MiB/s", "undelayed", "share"], workload, **more)


BULK, LARGE_BATCHES = ["MiB/s", "nodes"], ("max.message.bytes=4194304",)
ROWS = {
    "far-2-default": DistantRow(2, shared("2 ms, default producer", BULK)),
    "far-2-tuned": DistantRow(2, shared("2 ms, batches of 256 KiB", BULK, **TUNED)),
    "far-30-default": DistantRow(30, shared("30 ms, default producer", BULK), max_bytes=24_000_000),
    "far-30-tuned": DistantRow(30, shared("30 ms, batches of 256 KiB", BULK, **TUNED)),
    "far-30-paced": DistantRow(30, shared("30 ms, 400 records/s", ["p50", "p99"], "paced", rate=400)),
    "far-30-paced-own": DistantRow(30, Row("The same with Varve's client", ["p50", "p99"], "paced", {"rate": 400})),
    "far-30-transactions": DistantRow(30, shared("30 ms, small transactions, 1 producer", ["p50", "p99"], "commit")),
    "far-60-one": DistantRow(60, relative("60 ms, one partition, Varve's client", partitions=1), True),
    "far-60-one-large": DistantRow(
        60, relative("The same with `max.message.bytes` of 4 MiB", partitions=1, configs=LARGE_BATCHES), True
    ),
    "far-60-producer": DistantRow(60, relative("Varve's producer 60 ms from its nodes"), True, True),
    "far-60-consumer": DistantRow(60, relative("Varve's consumer 60 ms from its nodes", "consume"), True, True),
}
# The steps of the usual warm-up that write, at half of their length.
WRITES = [(row, seconds / 2) for row, seconds in WARM_UP if row.workload in ("produce", "paced")]


class Proxy:
    def __init__(self, cleanup: contextlib.ExitStack, ports: list[int]) -> None:
        command = tool("-XX:+UseSerialGC", "-Xmx64m", "-XX:MaxDirectMemorySize=2g", "DelayProxy")
        pairs = [f"{port + PROXY_PORT}:{port}" for port in ports]
        self.process = subprocess.Popen([*command, *pairs], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        cleanup.callback(self.process.communicate)

    def delay(self, round_trip_ms: int) -> None:
        print(round_trip_ms, file=self.process.stdin, flush=True)
        if not self.process.stdout.readline().strip().isdigit():
            raise RuntimeError("the proxy has ended; another program may be using one of its ports")


class Nodes(VarveCluster):
    """Nodes of 2 GiB in three racks. `route` gives the address at which the others reach a peer port."""

    def __init__(self, directory: Path, first_port: int, route: Callable[[int], tuple[str, int]], host: str) -> None:
        super().__init__(directory, first_port, own_sessions=True)
        self.route, self.host = route, host

    def address(self, node: int, name: str) -> str:
        return f"{self.host if name in ('peer', 'raft') else HOST}:{self.port(node, name)}"

    def far_client_port(self, node: int) -> int:
        return self.port(node, "grpc") + FAR_CLIENT_PORT

    def listener(self, node: int, protocol: str) -> dict[str, str]:
        if protocol != "far":
            return super().listener(node, protocol)
        port = self.far_client_port(node)
        return {"name": "far", "bind": f"{HOST}:{port}", "advertised": f"{HOST}:{port + PROXY_PORT}"}

    def settings(self, node: int) -> dict[str, object]:
        routes = {one: self.route(self.port(one, "peer")) for one in self.nodes}
        return super().settings(node) | {
            "node.rack": f"zone-{node}",
            "security": "open",
            "peer.advertised": "{}:{}".format(*routes[node]),
            "quorum.voters": [f"{one}@{host}:{self.port(one, 'raft')}:{port}" for one, (host, port) in routes.items()],
        }

    def environment(self, node: int) -> dict[str, object]:
        return {"VARVE_MEMORY": "2g"}


class Distance:
    """Has its own clusters, because their peers' addresses lead through the delay."""

    def __init__(self, cleanup: contextlib.ExitStack, results: Results, asked: argparse.Namespace, home: str) -> None:
        self.cleanup, self.results, self.asked, self.directory = cleanup, results, asked, home
        self.host = latency.NEAR if asked.packets else HOST
        self.peer_ports: list[int] = []
        self.far_ports: list[int] = []
        self.clients: list[KafkaClient] = []
        self.far_clients: list[KafkaClient] = []
        wanted = asked.clients.split(",")
        for is_before, checkout in enumerate([HOME, asked.before] if asked.before else [HOME]):
            self.add_varve(checkout, bool(is_before))
        if "kafka" in wanted:
            self.add_kafka("kafka", asked.port + 500, {})
            self.add_kafka("kafka-tuned", asked.port + 550, TUNED_KAFKA)
        self.clients = [client for client in self.clients if client.name in wanted]
        self.far_proxy = Proxy(cleanup, self.far_ports)
        self.delay = latency.start_variable(cleanup) if asked.packets else Proxy(cleanup, self.peer_ports).delay
        self.delay(0)
        for cluster in {client.cluster for client in self.clients}:
            cleanup.callback(cluster.kill)
            cluster.start()
        self.runner = Runner(self.clients, home, asked)
        for generator in self.runner.generators.values():
            cleanup.callback(generator.stop)

    def route(self, port: int) -> tuple[str, int]:
        self.peer_ports += {port} - set(self.peer_ports)
        return (latency.FAR, port) if self.asked.packets else (HOST, port + PROXY_PORT)

    def add_varve(self, checkout: Path | str, is_before: bool) -> None:
        home = Path(self.directory, "before" if is_before else "varve")
        nodes = Nodes(home, self.asked.port + 50 * is_before, self.route, self.host)
        nodes.format("kafka", "far", launcher=f"{checkout}/varve")
        servers, far = nodes.servers("kafka"), [nodes.far_client_port(node) for node in nodes.nodes]
        self.far_ports += far
        self.clients += [KafkaClient("shared", nodes, servers, is_before)]
        self.clients += [VarveClient(nodes, servers, nodes.servers("grpc"), home, is_before)]
        self.far_clients += [VarveClient(nodes, servers, f"{HOST}:{far[0] + PROXY_PORT}", home, is_before)]

    def add_kafka(self, label: str, port: int, settings: dict[str, int]) -> None:
        def overrides(node: int) -> dict[str, object]:
            own, peer = f"PLAINTEXT://{HOST}:{port + node}", port + 20 + node
            return settings | {
                "listeners": f"{own},CONTROLLER://{HOST}:{port + 10 + node},PEER://{self.host}:{peer}",
                "advertised.listeners": "{},PEER://{}:{}".format(own, *self.route(peer)),
                "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PEER:PLAINTEXT",
                "inter.broker.listener.name": "PEER",
            }

        client = KafkaClient("kafka", *kafka_cluster(f"{self.directory}/{label}", port, 15_000, overrides))
        client.label = label
        self.clients.append(client)

    def participants(self, distant: DistantRow) -> list[KafkaClient]:
        if distant.has_far_client:
            return self.far_clients
        names = [distant.row.client, *(["kafka"] if distant.row.client == "shared" else [])]
        names += ["varve"] if distant.row.workload == "commit" else []
        return [client for client in self.clients if client.name in names]

    def load(self, client: KafkaClient, work: Callable[[], tuple[str, float]]) -> tuple[str, float]:
        """For peer_transactions.generate."""
        self.runner.prepare()
        return work()[0], 0

    def run(self, client: KafkaClient, distant: DistantRow, seconds: float, producers: int = 1) -> dict[str, float]:
        row, seconds = distant.row, max(0.3, seconds * self.asked.scale)
        topic = None if row.reads_backlog else self.runner.create(client, row)
        (self.far_proxy.delay if distant.has_far_client else self.delay)(distant.round_trip_ms)
        try:
            if row.workload == "commit":
                arguments = [topic.name, producers, math.ceil(seconds / 3), math.ceil(seconds)]
                figures = peer_transactions.generate(self, client, "commit", arguments)
            else:
                # A link's estimate of its round trip rises by 50 ms per second.
                time.sleep(distant.round_trip_ms / 40 * distant.is_relative * min(self.asked.scale, 1))
                max_bytes = round(distant.max_bytes * seconds / SECONDS)
                figures = self.runner.run(client, row, topic, seconds, max_bytes=max_bytes).figures
        finally:
            self.far_proxy.delay(0)
            self.delay(0)
        if row.workload == "commit":
            self.runner.topics.remove(topic)
            peer_transactions.check_and_delete(client, topic.name, figures["records"])
        elif topic:
            self.runner.delete(topic)
        return figures

    def warm_up(self, rows: list[DistantRow]) -> None:
        for client in self.clients:
            if any(client.cluster is one.cluster for row in rows for one in self.participants(row)):
                say(f"warming up {client.label}")
                # The two listeners of Varve's nodes share the time that one of Kafka's gets.
                share = 1 / sum(other.cluster is client.cluster for other in self.clients)
                for row, seconds in WRITES:
                    self.run(client, DistantRow(0, row), seconds * share)

    def row(self, name: str) -> None:
        distant, seconds = ROWS[name], self.asked.seconds or SECONDS
        for client in self.participants(distant):
            if distant.row.reads_backlog:
                self.runner.write_backlog(client)
                self.runner.preload_backlog(client)
            if self.asked.warmups and distant.row.workload == "commit" and client.name != "varve":
                self.run(client, replace(distant, round_trip_ms=0), SECONDS, producers=50)
            elif self.asked.warmups:
                self.run(client, distant, 1.5)
        for number in range(1, self.asked.runs + 1):
            for client in self.participants(distant):
                figures = self.run(client, distant, seconds)
                if distant.is_relative:
                    undelayed = self.run(client, replace(distant, round_trip_ms=0), seconds)["MiB/s"]
                    figures |= {"undelayed": undelayed, "share": 100 * figures["MiB/s"] / undelayed}
                self.results.put(name, client.label, number, figures)


def rows(results: Results, asked: argparse.Namespace, directory: str) -> None:
    with contextlib.ExitStack() as cleanup:
        if asked.packets:
            latency.enter_namespace()
        distance = Distance(cleanup, results, asked, directory)
        with results.guarded("warm-up"):
            distance.warm_up([ROWS[name] for name in asked.rows] * asked.warmups)
        for name in asked.rows:
            with results.guarded(name):
                distance.row(name)
