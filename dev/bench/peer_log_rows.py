# SPDX-License-Identifier: Apache-2.0
"""The workloads of the log rows of dev/bench/peer. LogLoad.java explains their commands and options."""

from dataclasses import dataclass, field, replace


@dataclass(frozen=True)
class Row:
    title: str
    figures: list[str]
    workload: str
    options: dict[str, int | str] = field(default_factory=dict)
    partitions: int = 6
    durability: str = "flushed"
    # The client that drives Varve's nodes: "varve" is Varve's own, and "shared" is Kafka's.
    client: str = "varve"
    # The client library on both systems, if the row allows only one: "kafka" or "librdkafka".
    library: str | None = None
    # Further topic configs, as NAME=VALUE.
    configs: tuple[str, ...] = ()
    # Whether the runs take place while a node of each system is down.
    node_down: bool = False
    # How many times as long as the other rows' its counted runs are.
    stretch: int = 1
    # The mode of BareCluster.java that gives the machine's limit.
    bare: str | None = None
    # The seconds of the uncounted run on each system.
    warm_up: float = 2
    # An estimate of the seconds that the row needs besides its load, to divide --minutes among the rows.
    overhead: float = 20
    # Whether a run counts the nodes' work, for --counts.
    has_counts: bool = False

    def with_counts(self, rate: int | None) -> "Row":
        """Returns the row at this rate, or else at its own or its workload's. Some workloads ignore a rate."""
        rate = rate or self.options.get("rate") or COUNTS_RATES.get(self.workload, 0)
        return replace(self, has_counts=True, options=self.options | {"rate": rate})

    @property
    def writes(self) -> bool:
        return self.workload in ("produce", "paced", "end-to-end", "backlog", "fleet")

    @property
    def reads_backlog(self) -> bool:
        return self.workload in ("consume", "backlog")

    @property
    def sends_lines(self) -> bool:
        return "codec" in self.options

    @property
    def keeps_topic(self) -> bool:
        """Whether all runs share a topic, because creating hundreds of partitions takes longer than a run."""
        return self.partitions > 100


TUNED = {"batch": 256 << 10, "linger": 10, "buffer": 128 << 20}
PACED = {"rate": 2000, "linger": 0}
# The records per second that replace full speed with --counts. Both systems sustain them on two cores.
COUNTS_RATES = {"consume": 100_000, "fleet": 20_000}
KEYED = {"keys": 100_000}
CONDITIONS = "key.conditions=true"  # Kafka and earlier releases lack this config.
THROUGHPUT = ["MiB/s", "nodes", "client", "machine"]
LATENCY = ["p50", "p99", "per_record", "client_per_record", "machine_per_record"]

# The rows run in this order: the cold start before the warm-up, latencies before the rows that fill the page cache,
# and the least important rows last, because they are dropped if the time runs out. The row that kills a node is the
# very last, because it leaves that node cold.
ROWS = {
    "restart": Row(
        "Restart all three nodes", ["seconds", "serving", "cpu", "young", "young_nodes"], "restart", overhead=0
    ),
    "paced": Row("Produce 2,000 records/s of 1 KiB, linger 0", LATENCY, "paced", PACED, bare="paced", overhead=15),
    "end-to-end": Row(
        "From producer to consumer, one 1 KiB record at a time, Kafka's client on both",
        LATENCY,
        "end-to-end",
        {"linger": 0},
        partitions=1,
        client="shared",
        bare="single",
        overhead=15,
    ),
    "fleet-steady": Row(
        "From 30 producers to a group of 6, 2,000 keyed records/s of 1 KiB, 120 partitions, Kafka's client on both",
        LATENCY,
        "fleet",
        KEYED | {"producers": 30, "consumers": 6, "rate": 2000},
        partitions=120,
        client="shared",
        library="kafka",
        stretch=3,
        warm_up=20,
        overhead=150,
    ),
    "backlog": Row(
        "Read a backlog from the disk, and time 2,000 writes/s beside it",
        ["p50", "p99", *THROUGHPUT, "disk"],
        "backlog",
        PACED,
        overhead=10,
    ),
    "consume": Row(
        "Consume 1 KiB records from the page cache, one consumer", THROUGHPUT, "consume", bare="consume", overhead=12
    ),
    "consume-shared": Row(
        "Consume 1 KiB records from the page cache, one consumer, Kafka's client on both",
        THROUGHPUT,
        "consume",
        client="shared",
        bare="consume",
        overhead=12,
    ),
    "groups": Row(
        "Four consumer groups read one topic at once", THROUGHPUT, "consume", {"groups": 4}, bare="consume", overhead=12
    ),
    "tuned": Row(
        "Produce 1 KiB records, batches of 256 KiB, linger 10 ms", THROUGHPUT, "produce", TUNED, bare="flushed"
    ),
    "default": Row("Produce 1 KiB records, each client's defaults", THROUGHPUT, "produce", bare="flushed"),
    "lz4": Row(
        "Produce log lines with lz4, batches of 128 KiB, Kafka's client on both",
        THROUGHPUT,
        "produce",
        TUNED | {"codec": "lz4", "batch": 128 << 10},
        client="shared",
        bare="lz4",
        warm_up=12,  # The client compiles its compression code during the first system's turn.
    ),
    "keyed-600": Row(
        "Produce 1 KiB records with keys to 600 partitions, each client's defaults",
        THROUGHPUT,
        "produce",
        KEYED,
        partitions=600,
        bare="flushed",
        warm_up=6,
        overhead=50,
    ),
    "default-shared": Row(
        "Produce 1 KiB records, Kafka's client with its defaults on both",
        THROUGHPUT,
        "produce",
        client="shared",
        bare="flushed",
    ),
    "librdkafka": Row(
        "Produce 1 KiB records, librdkafka with its defaults on both",
        THROUGHPUT,
        "produce",
        client="shared",
        library="librdkafka",
        bare="flushed",
    ),
    "idle": Row("Idle, after load", ["percent", "memory"], "idle", overhead=0),
    "small": Row(
        "Produce 100 B records, batches of 256 KiB, linger 10 ms",
        THROUGHPUT,
        "produce",
        TUNED | {"size": 100},
        bare="flushed",
    ),
    "written": Row(
        "Produce 1 KiB records, batches of 256 KiB, `durability=written` on Varve",
        THROUGHPUT,
        "produce",
        TUNED,
        durability="written",
        bare="written",
    ),
    "keyed-6": Row(
        "Produce 1 KiB records with keys to 6 partitions, each client's defaults",
        THROUGHPUT,
        "produce",
        KEYED,
        bare="flushed",
    ),
    "conditions": Row("The same with `key.conditions`", THROUGHPUT, "produce", KEYED, configs=(CONDITIONS,)),
    "keyed-shared": Row(
        "Produce 1 KiB records with keys to 6 partitions, Kafka's client with its defaults on both",
        THROUGHPUT,
        "produce",
        KEYED,
        client="shared",
    ),
    "conditions-shared": Row(
        "The same with `key.conditions`", THROUGHPUT, "produce", KEYED, client="shared", configs=(CONDITIONS,)
    ),
    "compaction": Row(
        "Compact a log of 100 B records on every node, and time 2,000 writes/s beside it, Kafka's client on both",
        ["MiB/s", "p99", "p99_alone", "p99_factor"],
        "compaction",
        PACED,
        client="shared",
        library="kafka",
        stretch=2,
        overhead=400,
    ),
    "fleet-flood": Row(
        "From 4 producers to a group of 2 at full speed, one node down, 120 partitions, Kafka's client on both",
        THROUGHPUT,
        "fleet",
        KEYED | {"producers": 4, "consumers": 2},
        partitions=120,
        client="shared",
        library="kafka",
        node_down=True,
        stretch=3,
        warm_up=10,
        overhead=300,
    ),
}
ONLY_BY_NAME = ["fleet-steady", "consume-shared", "librdkafka", "keyed-6", "compaction", "fleet-flood"]
ONLY_BY_NAME += ["conditions", "keyed-shared", "conditions-shared"]
DEFAULT = [name for name in ROWS if name not in ONLY_BY_NAME]
QUICK = ["restart", "paced", "end-to-end", "consume", "tuned", "default", "lz4", "keyed-600"]

# Keys and a long linger give every partition of both systems the same records, in full batches.
BACKLOG = replace(ROWS["tuned"], options=TUNED | KEYED | {"linger": 5000})
# The writes of the row `compaction`, without the compaction.
WITHOUT_COMPACTION = replace(ROWS["compaction"], workload="paced", figures=LATENCY)

# The mixed load before the steady rows, in seconds. Each client that a row will use runs every step, so that each of
# Varve's listeners gets the same warm-up as Kafka. The last three steps write little, so latency rows can follow.
WARM_UP = [
    (ROWS["tuned"], 3),
    (ROWS["keyed-6"], 6),
    (ROWS["default-shared"], 4),
    (ROWS["consume"], 4),
    # The JVM compiles what is called often, and small batches make the most calls for each byte.
    (replace(ROWS["default"], options={"size": 100, "batch": 2048, "buffer": 1 << 20}), 18),
    (replace(ROWS["paced"], options=PACED | KEYED | {"size": 100}), 17),
    (ROWS["end-to-end"], 7),
    (ROWS["paced"], 12),
]
