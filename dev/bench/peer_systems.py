# SPDX-License-Identifier: Apache-2.0
"""The clusters and clients that dev/bench/peer compares."""
import functools
import json
import os
import subprocess

from cluster import HOME, Cluster

KAFKA = "4.4.0"
KAFKA_PORT = 9092 - 7171  # from a local node's first port to its listener for Kafka's protocol
LIB = f"{HOME}/integration-tests/target/peer/{KAFKA}"
JAVA_QUIET = "-Dorg.slf4j.simpleLogger.defaultLogLevel=off"  # Logging must not take time from a load generator.
KAFKA_JAVA = ["java", "-server", "-Xms1g", "-Xmx1g", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20", "-XX:InitiatingHeapOccupancyPercent=35",
              "-XX:+ExplicitGCInvokesConcurrent", f"-Dlog4j2.configurationFile={LIB}/log4j2.properties", "-cp", f"{LIB}/*"]  # fmt: skip
TICK = os.sysconf("SC_CLK_TCK")


def run(command, **more):
    """What it prints, and the processor time that it took."""
    process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True, **more)
    out = process.stdout.read()
    _, status, used = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode != 0:
        raise SystemExit(f"{' '.join(map(str, command))} ended with {process.returncode}\n{out}")
    return out, used.ru_utime + used.ru_stime


def machine_seconds():
    with open("/proc/stat", encoding="ascii") as stat:
        ticks = list(map(int, stat.readline().split()[1:9]))
    return (sum(ticks) - ticks[3] - ticks[4] - ticks[7]) / TICK  # not idle, waiting or stolen


@functools.cache
def tool(*words: str) -> list[str]:
    """Returns the command for these arguments of dev/tools/run. Any build happens now, outside the measurement."""
    return run([f"{HOME}/dev/tools/run", "--print-command", *words])[0].splitlines()


def kafka_load(*options):
    return tool("--class-path", f"{LIB}/*", "-Xmx512m", *options, f"-Dlog4j2.configurationFile={LIB}/log4j2.properties", "KafkaCommands")


def kafka_client(*arguments):
    return run([*kafka_load("-XX:+UseG1GC", "-Dlog4j2.level=error"), *map(str, arguments)])


@functools.cache
def _attendant():
    command = kafka_load("-Dlog4j2.level=off", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xms32m")
    return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


def reset_attendant() -> None:
    """Ends the JVM behind `ask`, which a failure may have left inside a command. The next call starts another."""
    if _attendant.cache_info().currsize:
        _attendant().kill()
        _attendant().wait()
        _attendant.cache_clear()


def ask(*arguments):
    """What is not measured is done by one Java that stays: starting one each time would take longer than the runs."""
    print(*arguments, file=_attendant().stdin, flush=True)
    said = ""
    for line in _attendant().stdout:
        if line == "done\n":
            return said
        said += line
    raise SystemExit(f"{' '.join(map(str, arguments))} failed: {said}")


class KafkaClient:
    """Kafka's own, for either cluster."""

    def __init__(self, name, cluster, servers, is_before=False):
        self.name, self.cluster, self.servers, self.is_before = name, cluster, servers, is_before
        self.label = f"{name}-before" if is_before else name

    def create(self, topic, row):
        of_varve = ["durability=" + row.get("durability", "flushed")] if self.name == "shared" else []
        ask("create", self.servers, topic, row.get("partitions", 6), 3, *of_varve, *row.get("configs", ()))

    def produce(self, topic, row):
        configs = ["acks=all"]
        if "batch" in row:
            configs += [f"batch.size={row['batch']}", f"buffer.memory={row['buffer']}"]
        if "linger" in row:
            configs += [f"linger.ms={row['linger']}"]
        return kafka_client("produce", self.servers, topic, row["records"], row["warmup"], row.get("size", 1024),
                            row.get("rate", 0), row.get("keys", 0), *configs)  # fmt: skip

    def check_end(self, topic, records):
        stored = int(ask("end", self.servers, topic))
        if stored != records:
            raise SystemExit(f"{self.name}: {records} records were acknowledged, but {topic} has {stored}")

    def read_back(self, topic, records):
        """Fails unless the topic has this many records, and a consumer can read them all with valid checksums."""
        self.check_end(topic, records)
        ask("consume", self.servers, topic, records, 0)

    def delete(self, topic):
        ask("delete", self.servers, topic)


class VarveClient(KafkaClient):
    """Varve's own for records; topics are made and looked at as everybody's are."""

    def __init__(self, cluster, servers, bootstrap, directory, is_before):
        super().__init__("varve", cluster, servers, is_before)
        self.bootstrap = bootstrap
        self.own = ["--bootstrap", bootstrap, "--dir", directory, "-o", "json"]

    def create(self, topic, row):
        ask("create", self.servers, topic, row.get("partitions", 6), 3, "durability=" + row.get("durability", "flushed"),
            *row.get("configs", ()))  # fmt: skip

    def produce(self, topic, row):
        more = []
        if "batch" in row:
            more += ["--batch-size", str(row["batch"]), "--buffer", str(row["buffer"])]
        if "linger" in row:
            more += ["--linger", f"{row['linger']}ms"]
        return run([f"{HOME}/varve", "bench", "produce", *self.own, "--topic", topic, "--records", str(row["records"]),
                    "--warmup", str(row["warmup"]), "--size", str(row.get("size", 1024)),
                    "--rate", str(row.get("rate", 0)), "--keys", str(row.get("keys", 0)),
                    "--producers", str(row.get("producers", 1)), *more])  # fmt: skip


def fetch_kafka():
    coordinates = [f"org.apache.kafka:kafka_2.13:{KAFKA}", "org.apache.logging.log4j:log4j-core:2.24.3",
                   "org.apache.logging.log4j:log4j-1.2-api:2.24.3", "org.apache.logging.log4j:log4j-slf4j-impl:2.24.3",
                   "org.slf4j:slf4j-api:1.7.36"]  # fmt: skip
    run(["bash", "-c", '. "$1/dev/kafka/common.sh"; jars "${@:2}"', "jars", HOME, f"peer/{KAFKA}", *coordinates])
    with open(f"{LIB}/log4j2.properties", "w", encoding="utf-8") as logs:
        logs.write("appender.out.type = Console\nappender.out.name = out\nappender.out.layout.type = PatternLayout\n"
                   "rootLogger.level = ${sys:log4j2.level:-info}\nrootLogger.appenderRef.out.ref = out\n")  # fmt: skip
    tool("KafkaCommands")  # builds the load generators before any node runs


def kafka_cluster(directory, port, compaction_check_millis, overrides=lambda node: {}):
    voters = ",".join(f"{i}@127.0.0.1:{port + 10 + i}" for i in (1, 2, 3))
    commands = []
    for i in (1, 2, 3):
        home = f"{directory}/kafka-{i}"
        os.makedirs(home)
        with open(f"{home}/server.properties", "w", encoding="utf-8") as settings:
            settings.write(f"""process.roles=broker,controller
node.id={i}
controller.quorum.voters={voters}
listeners=PLAINTEXT://127.0.0.1:{port + i},CONTROLLER://127.0.0.1:{port + 10 + i}
controller.listener.names=CONTROLLER
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
log.dirs={home}/data
default.replication.factor=3
min.insync.replicas=2
offsets.topic.replication.factor=3
group.initial.rebalance.delay.ms=0
log.segment.delete.delay.ms=100
log.initial.task.delay.ms=1000
log.cleaner.backoff.ms={compaction_check_millis}
""")
            settings.writelines(f"{name}={value}\n" for name, value in overrides(i).items())
        run([*KAFKA_JAVA, "-XX:TieredStopAtLevel=1", "kafka.tools.StorageTool", "format", "-t", "AAAAAAAAAAAAAAAAAAAAAQ", "-c", f"{home}/server.properties"])
        commands.append(([*KAFKA_JAVA, "kafka.Kafka", f"{home}/server.properties"], home, f"{home}/log"))
    return Cluster(commands), ",".join(f"127.0.0.1:{port + i}" for i in (1, 2, 3))


def varve_cluster(directory, port, compaction_check_millis, checkout=HOME):
    """As `varve local` makes it; then the same processes by the same commands, but our own."""
    home = f"{directory}/varve"
    local = [f"{checkout}/varve", "local"]
    run([*local, "up", "--dir", home, "--port-base", str(port)])
    commands = []
    for node in json.loads(run([*local, "status", "--dir", home, "-o", "json"])[0])["nodes"]:
        with open(f"/proc/{node['pid']}/cmdline", encoding="utf-8") as line:
            arguments = line.read().split("\0")[:-1]
        arguments = ["env", f"VARVE_NODE_COMPACTION_CHECK_INTERVAL_MS={compaction_check_millis}", *arguments]
        commands.append((arguments, os.path.realpath(f"/proc/{node['pid']}/cwd"), f"{home}/node-{node['id']}/node.log"))
    run([*local, "down", "--dir", home])
    ports = [port + 100 * i for i in range(3)]
    return Cluster(commands), ports
