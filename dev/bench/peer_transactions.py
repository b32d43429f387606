# SPDX-License-Identifier: Apache-2.0
"""The rows of dev/bench/peer that use transactions. TransactionLoad.java generates their load."""

import functools
import json
import math
from collections.abc import Callable, Iterable
from typing import Protocol

from peer_systems import JAVA_QUIET, KafkaClient, VarveClient, ask, run, tool

PRODUCERS = {"transactions-50": 50, "transactions-1": 1}
ROWS = [*PRODUCERS, "streams"]
WARM_UP_SECONDS, SECONDS = 8, 8
# The nodes need this long under 50 producers to compile their code.
NODE_WARM_UP_SECONDS = 45
WARM_UP_RECORDS, RECORDS = 1_000_000, 2_000_000
# The input of the row `streams`: large batches, so that writing it takes little time.
INPUT = {
    "warmup": 0,
    "size": 100,
    "keys": 100_000,
    "batch": 65536,
    "linger": 10,
    "buffer": 32 << 20,
}


class Bench(Protocol):
    clients: list[KafkaClient]
    directory: str
    scale: float

    def topic(self, client: KafkaClient, row: dict[str, int]) -> str: ...
    def put(self, row: str, client: str, number: int, figures: dict[str, float]) -> None: ...
    def load(self, client: KafkaClient, work: Callable[[], tuple[str, float]]) -> tuple[str, float]: ...


def generate(bench: Bench, client: KafkaClient, workload: str, arguments: list[object]) -> dict[str, float]:
    """Runs a workload. The result includes the nodes' CPU time in seconds."""
    target = ["varve", client.bootstrap] if isinstance(client, VarveClient) else ["kafka", client.servers]
    # Netty's options are those of `varve bench`, and do not affect Kafka's client.
    options = ["-Xmx1g", "-XX:+UseParallelGC", "-Dio.netty.leakDetection.level=disabled", JAVA_QUIET]
    command = [*tool(*options, "TransactionLoad"), workload, *target, *map(str, arguments)]
    text, node_seconds = bench.load(client, functools.partial(run, command))
    return json.loads(text) | {"node_seconds": node_seconds}


def check_and_delete(client: KafkaClient, topic: str, records: float) -> None:
    committed = int(ask("committed", client.servers, topic))
    if committed != records:
        raise SystemExit(f"{client.name}: {records} records were committed, but {topic} has {committed}")
    client.delete(topic)


def commit(bench: Bench, name: str, numbers: Iterable[int], seconds: int) -> None:
    times = [math.ceil(each * bench.scale) for each in (WARM_UP_SECONDS, seconds)]
    for number in numbers:
        for client in bench.clients:
            topic = bench.topic(client, {})
            result = generate(bench, client, "commit", [topic, PRODUCERS[name], *times])
            check_and_delete(client, topic, result["records"])
            figures = {figure: result[figure] for figure in ("per_second", "p50", "p99") if figure in result}
            figures["per_transaction"] = 1000 * result["node_seconds"] / result["transactions"]
            bench.put(name, client.label, number, figures)


def copy(bench: Bench, numbers: Iterable[int]) -> None:
    counts = [math.ceil(each * bench.scale) for each in (WARM_UP_RECORDS, RECORDS)]
    inputs = {}
    for client in bench.clients:
        inputs[client] = bench.topic(client, {})
        # Kafka's client writes every input, so that all copies read batches of the same size.
        KafkaClient.produce(client, inputs[client], INPUT | {"records": sum(counts)})
    for number in numbers:
        for client in bench.clients:
            output = bench.topic(client, {})
            arguments = [inputs[client], output, *counts, f"{bench.directory}/streams"]
            result = generate(bench, client, "copy", arguments)
            check_and_delete(client, output, result["records"])
            nodes = result["node_seconds"] / (result["records"] * INPUT["size"] / 1e9)
            bench.put("streams", client.label, number, {"records/s": result["records/s"], "nodes": nodes})
    for client, topic in inputs.items():
        client.delete(topic)


@functools.cache
def warm_up_nodes(bench: Bench) -> None:
    commit(bench, "transactions-50", [0], NODE_WARM_UP_SECONDS)


def row(bench: Bench, name: str, runs: int, warm_ups: int) -> None:
    """Runs with a number below 1 warm up the nodes, and are not counted."""
    if name in PRODUCERS:
        if warm_ups > 0:
            warm_up_nodes(bench)
        commit(bench, name, range(1, runs + 1), SECONDS)
    else:
        copy(bench, range(1 - warm_ups, runs + 1))
