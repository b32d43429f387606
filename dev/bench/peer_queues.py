# SPDX-License-Identifier: Apache-2.0
"""The rows of dev/bench/peer that use queues. QueueLoad.java generates their load and explains the options."""

import argparse
import functools
import json
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Protocol

import peer_rabbit
from counts import RUN, Counter
from peer_rabbit import Rabbit
from peer_systems import JAVA_QUIET, KafkaClient, VarveClient, ask, run, tool

RABBIT_PORT = 700  # above the first port of Varve's nodes
MIN_RECORDS = 60


@dataclass(frozen=True)
class Row:
    title: str
    figures: list[str]
    workload: str
    warmup: int
    records: int
    workers: int = 8
    max_records: int = 500
    options: dict[str, int] = field(default_factory=dict)
    varve_only: bool = False
    kills: bool = False
    # Whether Kafka's client also runs on Varve.
    shared: bool = False
    # RabbitMQ would need minutes for a backlog that the others drain in seconds.
    rabbit_scale: float = 1
    # The records per second to which --counts limits the workers of a backlog.
    counts_rate: int = 10_000


DRAIN = ["records/s", "per_1000"]
ROWS = {
    "queue-drain": Row(
        "queue: a backlog of 1 KiB, 8 workers, 500 at a time",
        DRAIN,
        "drain",
        warmup=250_000,
        records=500_000,
        shared=True,
        rabbit_scale=0.2,
    ),
    "queue-single": Row(
        "queue: 64 workers, one record and one confirmed ack at a time",
        DRAIN,
        "drain",
        warmup=40_000,
        records=50_000,
        workers=64,
        max_records=1,
        options={"confirm": 1, "warmup_s": 12, "records_s": 10},
        counts_rate=500,
    ),
    "queue-paced": Row(
        "queue: 2,000 records/s, from send to handler",
        ["p50", "p99", "per_1000"],
        "paced",
        warmup=16_000,
        records=20_000,
        options={"rate": 2000},
    ),
    "queue-slow": Row(
        "queue: 100 workers, one record in 1,000 takes 10 s",
        DRAIN,
        "drain",
        warmup=40_000,
        records=80_000,
        workers=100,
        max_records=1,
        # The warm-up lasts until the first slow records have ended, and the measurement for two of their periods.
        options={"slow_ms": 10_000, "warmup_s": 11, "records_s": 20},
        counts_rate=500,
    ),
    "queue-ordered": Row(
        "queue: the backlog with 10,000 ordered keys",
        DRAIN,
        "drain",
        warmup=250_000,
        records=500_000,
        options={"keys": 10_000},
        varve_only=True,
    ),
    "queue-delayed": Row(
        "queue: 500,000 delayed records, from due time to handler",
        ["p50", "p99", "per_1000"],
        "delayed",
        warmup=0,
        records=500_000,
        options={"rate": 10_000, "delay_ms": 130_000},
        varve_only=True,
    ),
    # This row is the last, because it leaves nodes that have not compiled their code.
    "queue-kill": Row(
        "queue: 2,000 records/s, kill -9 of a node",
        ["longest", "repeats", "lost_acks"],
        "paced",
        warmup=8_000,
        records=32_000,
        options={"rate": 2000, "confirm": 1},
        kills=True,
    ),
}
FIGURES = {
    "per_1000": "nodes, CPU ms per 1,000 records",
    "longest": "longest time from send to handler, ms",
    "repeats": "repeated deliveries",
    "lost_acks": "confirmed acks lost",
}
# These run once after the start, for the JIT compilers: the first has large requests, and the second has many.
WARM_UP_ROWS = ["queue-drain", "queue-single"]
# The options that --scale reduces, with the least value of each.
SCALED = {"slow_ms": 100, "keys": 12, "delay_ms": 10_000}

System = KafkaClient | Rabbit


class Bench(Protocol):
    clients: list[KafkaClient]
    directory: str
    topics: int
    warm: bool

    def put(self, row: str, client: str, number: int, figures: dict[str, float]) -> None: ...
    def write(self, **entry: object) -> None: ...
    def load(self, client: System, work: Callable[[], tuple[str, float]]) -> tuple[str, float]: ...


def load_options(row: Row, scale: float) -> dict[str, int]:
    options = {"workers": row.workers, "max": row.max_records, **row.options}
    options["records"] = max(MIN_RECORDS, round(row.records * scale))
    options["warmup"] = max(MIN_RECORDS, round(row.warmup * scale)) if row.warmup else 0
    if scale < 1:
        options |= {name: max(least, round(options[name] * scale)) for name, least in SCALED.items() if name in options}
    return options


def target(system: System) -> list[str]:
    if isinstance(system, VarveClient):
        return ["varve", system.bootstrap]
    return ["rabbit" if isinstance(system, Rabbit) else "kafka", system.servers]


def run_with_counts(bench: Bench, system: System, name: str, command: list[str]) -> str:
    """Counts between the generator's two marks, which excludes the writing of the backlog and the warm-up."""
    with (
        Counter(system.cluster.pids()) as counter,
        subprocess.Popen([*command, "marks=1"], stdout=subprocess.PIPE, text=True) as load,
    ):
        try:
            first = load.stdout.readline()
            counter.start()
            last = load.stdout.readline()
            counter.stop()
            text = load.communicate()[0]
        finally:
            load.kill()
        if load.returncode != 0:
            raise SystemExit(f"QueueLoad ended with {load.returncode}\n{first}{last}{text}")
        bench.write(row=name, system=system.label, counts=counter.result(int(last) - int(first)))
        return text


def measure(bench: Bench, system: System, name: str, number: int, asked: argparse.Namespace) -> None:
    """Runs a row once, on a new topic or on new quorum queues."""
    row = ROWS[name]
    options = load_options(row, asked.scale * (row.rabbit_scale if isinstance(system, Rabbit) else 1))
    bench.topics += 1
    topic = f"bench-{bench.topics}"
    if row.workload == "delayed":
        ask("create", system.servers, topic, 6, 3, "durability=flushed", "delayed.delivery=true")
    elif isinstance(system, KafkaClient):
        system.create(topic, {})
    pids = system.cluster.pids()
    # The nodes take turns, so that three runs include the loss of the controller.
    victim = number % len(pids)
    if row.kills:
        options["kill"] = pids[victim]
    java = ["-Xmx2g", "-XX:+UseParallelGC", "-Dio.netty.leakDetection.level=disabled", JAVA_QUIET]
    if row.workload != "drain" or row.max_records == 1:
        # With so few records the C2 compiler does not finish within a run, and only takes the cores from the nodes.
        java += ["-XX:TieredStopAtLevel=1"]
    command = [*tool(*java, "QueueLoad"), row.workload, *target(system), topic, ",".join(map(str, pids))]
    command += [f"{option}={value}" for option, value in options.items()]
    if number == RUN:
        if row.workload == "drain":
            command.append(f"limit={asked.rate or row.counts_rate}")
        elif asked.rate:
            command.append(f"rate={asked.rate}")
        result = json.loads(run_with_counts(bench, system, name, command))
    else:
        result = json.loads(bench.load(system, functools.partial(run, command))[0])
    if row.kills:
        bench.warm = False
        system.cluster.start(victim + 1)
        if isinstance(system, Rabbit):
            system.await_nodes()
        else:
            ask("whole", system.servers, topic)
    if result["lost_acks"] and system.name in ("varve", "shared"):  # Q5
        raise SystemExit(f"{system.name}: {result['lost_acks']:.0f} records were delivered after a confirmed ack")
    if isinstance(system, Rabbit):
        del result["lost_acks"]  # RabbitMQ confirms no acknowledgement.
    else:
        if "records_s" in options:  # The workers have left the rest of the backlog.
            system.read_back(topic, result["sent"])
        system.delete(topic)
    shown = [figure for figure in dict.fromkeys([*row.figures, "repeats"]) if figure in result]
    if number != RUN:
        bench.put(name, system.label, number, {figure: result[figure] for figure in shown})


def find_rabbit(bench: Bench, names: list[str], asked: argparse.Namespace) -> Rabbit | None:
    if "rabbit" not in asked.clients.split(",") or all(ROWS[name].varve_only for name in names):
        return None
    if missing := peer_rabbit.missing_programs(asked.rabbit):
        place = f"in {asked.rabbit} or on the PATH" if asked.rabbit else "on the PATH"
        print(
            f"RabbitMQ is left out, because there is no {', '.join(missing)} {place}; "
            "name its installation with --rabbit DIRECTORY",
            file=sys.stderr,
        )
        return None
    return Rabbit(asked.rabbit, bench.directory, asked.port + RABBIT_PORT)


def takes_part(system: System, row: Row, number: int) -> bool:
    if system.name == "shared":
        return row.shared and number > 0  # Varve's nodes must not get twice the warm-up of Kafka's.
    return system.name == "varve" or not row.varve_only


def rows(bench: Bench, names: list[str], asked: argparse.Namespace) -> None:
    """Runs the rows, with RabbitMQ's nodes up for just that long. Runs with a number below 1 are not counted."""
    rabbit = find_rabbit(bench, names, asked)
    systems: list[System] = [*bench.clients]
    try:
        if rabbit:
            rabbit.start()
            systems.append(rabbit)
        turns = [(name, 0) for name in WARM_UP_ROWS] * asked.warmups
        for name in names:
            turns += [(name, number) for number in range(1, asked.runs + 1)]
            turns += [(name, RUN)] if asked.counts and not ROWS[name].kills else []
        for name, number in turns:
            for system in systems:
                if takes_part(system, ROWS[name], number):
                    measure(bench, system, name, number, asked)
    finally:
        if rabbit:
            rabbit.stop()
