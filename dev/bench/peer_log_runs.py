# SPDX-License-Identifier: Apache-2.0
"""One run of a log row of dev/bench/peer: its topic, its preparation, its measurement and its check."""

import argparse
import contextlib
import itertools
import json
import os
import shlex
import time
from collections.abc import Collection, Iterator
from dataclasses import dataclass, replace
from pathlib import Path

import peer_machine as machine
from cluster import Cluster
from counts import Counter, Counts
from peer_generator import Generator
from peer_log_rows import BACKLOG, ROWS, TUNED, Row
from peer_systems import LIB, KafkaClient, VarveClient, ask, run, tool

REPLICAS = 3
# A run writes at most this much, so that its replicas fit into the warm memory. It is also the size of the backlog.
MAX_BYTES = 1_500_000_000
COLD_BYTES = 200_000_000
# The values in a log that is to be compacted. Below the minimum, its segments would be smaller than Kafka allows.
DIRTY_BYTES, MIN_DIRTY_BYTES = 200_000_000, 100_000_000
COMPACTION_TIMEOUT_SECONDS = 240
# The time limit of a run that is meant to end at its byte limit.
UNHURRIED_SECONDS = 90
# CPU time is counted for this long after the last acknowledgement, to include writes that a node has deferred.
TAIL_SECONDS = 0.25
# The arguments of each mode of BareCluster.java: KiB, and a rate. Each run takes one or two seconds.
BARE = {
    "flushed": [614_400],
    "written": [614_400],
    "lz4": [1_228_800],
    "consume": [2_048_000],
    "paced": [4000, 2000],
    "single": [2000],
}


@dataclass
class Topic:
    client: KafkaClient
    name: str
    row: Row
    acknowledged: int = 0

    def read_back(self) -> None:
        self.client.read_back(self.name, self.acknowledged)


@dataclass
class Measurement:
    figures: dict[str, float]
    # The thread groups of "nodes" and of "client".
    profile: dict[str, dict[str, list[float]]]
    counts: Counts | None = None


def library(client: KafkaClient, row: Row) -> str:
    return row.library or ("varve" if isinstance(client, VarveClient) else "kafka")


def read_lines(path: str) -> bytes:
    """Returns the lines of a file, or of the *.log files in a directory."""
    files = sorted(Path(path).glob("*.log")) if os.path.isdir(path) else [Path(path)]
    try:
        lines = [line for file in files for line in file.read_bytes().splitlines() if line]
    except OSError as error:
        raise argparse.ArgumentTypeError(f"cannot read {error.filename}: {error.strerror}") from error
    if not lines:
        raise argparse.ArgumentTypeError(f"{path} has no lines; name a text file or a directory with *.log files")
    return b"\n".join(lines)


class Runner:
    def __init__(self, clients: list[KafkaClient], directory: str, asked: argparse.Namespace) -> None:
        self.directory, self.scale = directory, asked.scale
        self.clusters = {client.cluster for client in clients}
        java_options = shlex.split(asked.client_java_options)
        rows = [BACKLOG, *(ROWS[name] for name in asked.rows if name in ROWS)]
        libraries = {library(client, row) for client in clients for row in rows}
        self.generators = {name: Generator(name, java_options) for name in libraries}
        self.max_bytes = self.scaled(MAX_BYTES // 4 if asked.quick else MAX_BYTES)
        self.numbers = itertools.count(1)
        self.topics: list[Topic] = []
        self.backlogs: dict[Cluster, Topic] = {}
        self.lines = Path(directory, "lines")
        self.lines.write_bytes(asked.lines or b"")

    def scaled(self, size: int) -> int:
        return max(20_000_000, round(size * min(self.scale, 1)))

    def create(self, client: KafkaClient, row: Row) -> Topic:
        topic = Topic(client, f"log-{next(self.numbers)}", row)
        client.create(topic.name, {"partitions": row.partitions, "durability": row.durability, "configs": row.configs})
        self.topics.append(topic)
        if row.keeps_topic and client.name == "kafka":
            ask("made", client.servers, topic.name, REPLICAS * row.partitions)
        return topic

    def delete(self, topic: Topic) -> None:
        self.topics.remove(topic)
        topic.client.delete(topic.name)

    def delete_unused(self) -> None:
        for topic in [topic for topic in self.topics if topic not in self.backlogs.values()]:
            self.delete(topic)

    def write_backlog(self, client: KafkaClient) -> None:
        if client.cluster not in self.backlogs:
            topic = self.create(client, BACKLOG)
            self.run(client, BACKLOG, topic, UNHURRIED_SECONDS)
            self.backlogs[client.cluster] = topic
            machine.evict_segments(self.directory)

    def preload_backlog(self, client: KafkaClient) -> None:
        self.open(client, ROWS["consume"], None)
        self.generators[library(client, ROWS["consume"])].ask("preload")
        self.close_and_check(client, ROWS["consume"], None)

    def write_dirty_log(self, client: KafkaClient) -> Topic:
        """Writes each key 40 times. The latest records and the active segments are under a tenth of the log."""
        size = max(MIN_DIRTY_BYTES, self.scaled(DIRTY_BYTES))
        options = TUNED | {"size": 100, "keys": size // (100 * 40)}
        row = replace(ROWS["small"], options=options, library="kafka", configs=(f"segment.bytes={size // 95}",))
        log = self.create(client, row)
        self.run(client, row, log, UNHURRIED_SECONDS, max_bytes=size)
        machine.evict_segments(self.directory)
        return log

    def compact(self, log: Topic, beside: Topic, profile: bool) -> Measurement:
        """Compacts a log while a producer writes to another topic. It then checks the log, and deletes it."""
        client = log.client
        row = replace(beside.row, options=beside.row.options | {"servers": client.servers, "log": log.name})
        measurement = self.run(client, row, beside, COMPACTION_TIMEOUT_SECONDS, profile)
        keys, end = map(int, ask("latest", client.servers, log.name).split())
        if (keys, end) != (log.row.options["keys"], log.acknowledged):
            raise RuntimeError(
                f"{client.name} acknowledged {log.acknowledged} records with {log.row.options['keys']} keys, "
                f"but after compaction the records end at {end}, and {keys} keys have their latest one"
            )
        self.delete(log)
        return measurement

    @contextlib.contextmanager
    def node_down(self, topics: Collection[Topic]) -> Iterator[None]:
        """Kills the last node of each topic's cluster. Afterwards it deletes the topics, and lets the nodes rejoin."""
        witnesses = [self.create(topic.client, BACKLOG) for topic in topics]
        for topic in topics:
            # The first consumer group makes a system create its offsets topic, which needs all nodes.
            self.open(topic.client, topic.row, topic)
            self.close_and_check(topic.client, topic.row, topic)
            topic.client.cluster.kill(REPLICAS)
        yield
        for topic, witness in zip(topics, witnesses, strict=True):
            self.delete(topic)
            topic.client.cluster.start(REPLICAS)
            ask("whole", topic.client.servers, witness.name)

    def prepare(self) -> None:
        """Lets the nodes delete the previous run's files, and writes back the page cache."""
        machine.await_quiet(1.5 * min(self.scale, 1))
        os.sync()

    def open(self, client: KafkaClient, row: Row, topic: Topic | None) -> None:
        generator = self.generators[library(client, row)]
        servers = client.bootstrap if generator.library == "varve" else client.servers
        options = {"servers": servers, "partitions": row.partitions, **row.options}
        if row.sends_lines:
            options["lines"] = self.lines
        if topic:
            generator.ask("services" if row.workload == "fleet" else "writer", topic=topic.name, **options)
        if row.reads_backlog:
            generator.ask("readers", topic=self.backlogs[client.cluster].name, **options)
        elif row.workload == "end-to-end":
            generator.ask("readers", topic=topic.name, **options)

    def close_and_check(self, client: KafkaClient, row: Row, topic: Topic | None) -> None:
        generator = self.generators[library(client, row)]
        if row.workload == "fleet":
            generator.ask("drain")
        sent = generator.ask("close")["sent"]
        if topic:
            topic.acknowledged += sent
            client.check_end(topic.name, topic.acknowledged)

    def run(
        self,
        client: KafkaClient,
        row: Row,
        topic: Topic | None,
        seconds: float,
        profile: bool = False,
        max_bytes: int | None = None,
    ) -> Measurement:
        """Runs a workload once. The topic is the one that it writes to."""
        self.open(client, row, topic)
        if row.workload in ("backlog", "compaction") or row.keeps_topic:
            machine.evict_segments(self.directory)
        with Counter(client.cluster.pids()) if row.has_counts else contextlib.nullcontext() as counter:
            self.prepare()
            measurement = self.measure(client, row, seconds, max_bytes or self.max_bytes, profile, counter)
        self.close_and_check(client, row, topic)
        return measurement

    def measure(
        self,
        client: KafkaClient,
        row: Row,
        seconds: float,
        max_bytes: int,
        profile: bool,
        counter: Counter | None = None,
    ) -> Measurement:
        generator = self.generators[library(client, row)]
        parts = {"nodes": client.cluster.pids(), "client": [generator.process.pid]}
        bystanders = [pid for cluster in self.clusters - {client.cluster} for pid in cluster.pids()]

        def counters() -> dict[str, float]:
            used = {part: machine.process_seconds(ids) for part, ids in parts.items()}
            other = machine.process_seconds(bystanders)
            used["stolen"] = machine.stolen_seconds()
            return used | {"other": other, "machine": machine.busy_seconds() - other, "disk": machine.bytes_from_disk()}

        threads_before = {part: machine.threads(ids) for part, ids in parts.items()}
        if counter:
            counter.start()
        before = counters()
        figures = generator.ask(row.workload, millis=round(1000 * seconds), bytes=max_bytes, **row.options)
        if row.workload == "produce":
            time.sleep(TAIL_SECONDS)
        used = {name: value - before[name] for name, value in counters().items()}
        if counter:
            counter.stop()
        threads = {part: machine.threads(ids) for part, ids in parts.items()}
        names = {thread: name for name, thread in generator.ask("threads").items()} if profile else {}
        shares = {part: machine.thread_shares(threads_before[part], threads[part], names) for part in parts}
        if not figures["records"]:
            raise RuntimeError(f"{client.name} delivered no record in {seconds:g} s")
        if "MiB/s" in row.figures:
            figures["MiB/s"] = figures["bytes"] / figures["duration"] / (1 << 20)
            figures |= {part: 1e9 * used[part] / figures["bytes"] for part in ("nodes", "client", "machine")}
            figures["disk"] = round(100 * used["disk"] / figures["bytes"])
        else:
            figures["per_record"] = 1000 * used["nodes"] / figures["records"]
            figures |= {f"{part}_per_record": 1000 * used[part] / figures["records"] for part in ("client", "machine")}
        figures |= {f"{part}_jit": shares[part].get("JIT", [0])[0] for part in parts}
        figures["other_system_cores"] = used["other"] / figures["duration"]
        figures["stolen_cores"] = used["stolen"] / figures["duration"]
        size = figures["bytes"] if "MiB/s" in row.figures else 0
        return Measurement(figures, shares, counter.result(figures["records"], size) if counter else None)

    def restart(self, client: KafkaClient) -> Measurement:
        """Measures the start of all nodes, and their first records. The profile covers the start."""
        row, size = ROWS["tuned"], self.scaled(COLD_BYTES)
        topic = self.create(client, row)
        client.cluster.stop()
        self.prepare()
        began = time.monotonic()
        client.cluster.start()
        ask("whole", client.servers, topic.name)
        figures = {"seconds": time.monotonic() - began, "cpu": client.cluster.cpu_seconds()}
        shares = machine.thread_shares({}, machine.threads(client.cluster.pids()), {})
        self.open(client, row, topic)
        figures["serving"] = time.monotonic() - began
        first = self.measure(client, row, UNHURRIED_SECONDS, size, profile=False).figures
        self.close_and_check(client, row, topic)
        topic.read_back()
        self.delete(topic)
        return Measurement(figures | {"young": first["MiB/s"], "young_nodes": first["nodes"]}, {"nodes": shares})

    def bare(self, mode: str) -> dict[str, float]:
        kib, *more = BARE[mode]
        bulk = mode not in ("paced", "single")
        kib = max(6144 if bulk else 100, round(kib * min(self.scale, 1)))
        more += [self.lines] if mode == "lz4" else []
        options = ["--enable-native-access=ALL-UNNAMED", "-Dsun.misc.unsafe.memory.access=allow"]
        command = tool("--class-path", ":".join(map(str, Path(LIB).glob("lz4-java-*.jar"))), *options, "BareCluster")
        bystanders = [pid for cluster in self.clusters for pid in cluster.pids()]
        self.prepare()
        before = machine.busy_seconds() - machine.process_seconds(bystanders)
        text, _ = run([*command, mode, self.directory, *map(str, [kib, *more])])
        used = machine.busy_seconds() - machine.process_seconds(bystanders) - before
        cost = {"machine": 1e9 * used / (kib * 1024)} if bulk else {"machine_per_record": 1000 * used / kib}
        return json.loads(text) | cost
