# SPDX-License-Identifier: Apache-2.0
"""The servers and clients of dev/campaigns/mirror-run and dev/bench/mirror."""

import contextlib
import functools
import json
import os
import re
import shlex
import subprocess
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from cluster import HOME, HOST, NODE_PORTS, VARVE, Cluster, VarveCluster, free_ports

RELEASES = ("4.3.1", "3.9.1", "2.8.2")
LOCAL_TIERED_STORAGE = "org.apache.kafka.server.log.remote.storage.LocalTieredStorage"
C1_ONLY = "-XX:TieredStopAtLevel=1"
# For a campaign, in which JVMs start often and no time is measured.
THRIFTY = ("-Xmx320m", "-XX:+UseSerialGC", C1_ONLY, "-XX:-UsePerfData", "-XX:+UnlockDiagnosticVMOptions")
THRIFTY += ("-XX:-BytecodeVerificationRemote",)
TIMEOUT_SECONDS = 600
T = TypeVar("T")


class Refused(Exception):
    """A request of the clients has failed."""


def require(condition: object, problem: str) -> None:
    if not condition:
        sys.exit(f"FAILED: {problem}")


def write_properties(path: Path, settings: dict[str, object]) -> str:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
    return str(path)


@functools.cache
def kafka_class_path(release: str) -> str:
    """Downloads a release once. The newest one includes MirrorMaker 2."""
    artifacts = ["kafka_2.13", *(["connect-runtime", "connect-mirror"] if release == RELEASES[0] else [])]
    coordinates = [f"org.apache.kafka:{name}:{release}" for name in artifacts] + ["org.slf4j:slf4j-simple:1.7.36"]
    fetch = ["bash", "-c", '. "$0" && jars "$@"', HOME / "dev/kafka/common.sh", f"mirror/{release}", *coordinates]
    directory = subprocess.check_output(fetch, text=True).strip()
    return f"{directory}/slf4j-simple-1.7.36.jar:{directory}/*"


def download_local_tiered_storage() -> None:
    """Adds the test jar of kafka-storage to Kafka's class path."""
    directory = Path(kafka_class_path(RELEASES[0]).rsplit(":", 1)[1]).parent
    if not (directory / f"kafka-storage-{RELEASES[0]}-test.jar").exists():
        artifact = f"-Dartifact=org.apache.kafka:kafka-storage:{RELEASES[0]}:jar:test"
        maven = [HOME / "mvnw", "-q", "-B", "-f", directory / "pom.xml", "dependency:copy"]
        subprocess.run([*maven, artifact, f"-DoutputDirectory={directory}"], check=True)


@functools.cache
def clients_command(*java_options: str, program: str = "MirrorClients") -> list[str]:
    command = [HOME / "dev/tools/run", "--print-command", *java_options, program]
    return subprocess.check_output(command, text=True).splitlines()


class Run(contextlib.ExitStack):
    """Owns the ports and processes of one run, and the JVM with its Kafka clients."""

    program = "MirrorClients"

    def __init__(self, directory: Path, first_port: int, java_options: tuple[str, ...] = THRIFTY) -> None:
        super().__init__()
        self.directory, self.next_port, self.java_options = directory, first_port, java_options
        self.clusters: list[Cluster] = []
        self.began = time.monotonic()
        self.start_clients()

    def start_clients(self) -> None:
        log = self.enter_context((self.directory / "clients.log").open("a"))
        streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": log}
        command = clients_command(*self.java_options, program=self.program)
        self.clients = self.enter_context(subprocess.Popen(command, text=True, **streams))
        self.callback(self.clients.kill)

    def ports(self, nodes: int) -> int:
        """Returns the first port of a free range for this many nodes."""
        first = free_ports(self.next_port)
        while any(free_ports(port) != port for port in range(first, first + nodes * NODE_PORTS, NODE_PORTS)):
            first += NODE_PORTS
        self.next_port = first + nodes * NODE_PORTS
        return first

    def own(self, cluster: Cluster) -> None:
        self.clusters.append(cluster)
        self.callback(cluster.kill)

    def java(self, release: str, *arguments: str) -> list[str]:
        logging = ["-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", "-Dorg.slf4j.simpleLogger.showDateTime=true"]
        return ["java", *self.java_options, *logging, "-cp", kafka_class_path(release), *arguments]

    def say(self, text: str) -> None:
        seconds = int(time.monotonic() - self.began)
        print(f"{seconds // 60:3}:{seconds % 60:02} {text}", flush=True)

    def ask(self, *words: object) -> object:
        """Runs a command of MirrorClients.java, and returns its answer."""
        print(*words, file=self.clients.stdin, flush=True)
        answer = self.clients.stdout.readline()
        require(answer, f"the clients exited: see {self.directory}/clients.log")
        if answer.startswith("error:"):
            raise Refused(answer.removeprefix("error:").strip())
        return json.loads(answer)

    def wait(self, what: str, condition: Callable[[], T], interval: float = 1) -> T:
        """Returns the first true result of a condition. A refusal counts as false."""
        deadline, refusal = time.monotonic() + TIMEOUT_SECONDS, ""
        while time.monotonic() < deadline:
            for cluster in self.clusters:
                cluster.check()
            try:
                if result := condition():
                    return result
            except (Refused, OSError) as failure:
                refusal = f"; the last failure was: {failure}"
            time.sleep(interval)
        sys.exit(f"FAILED: waited {TIMEOUT_SECONDS} s for {what}{refusal}")


class Kafka(Cluster):
    """Brokers that are also controllers, or that have one ZooKeeper before release 3."""

    def __init__(self, run: Run, release: str, size: int) -> None:
        super().__init__([], own_sessions=False)
        self.run, self.release, self.nodes = run, release, range(1, size + 1)
        self.directory, self.first_port = run.directory / "kafka", run.ports(size)
        self.name, self.bootstrap = f"Kafka {release}", ",".join(self.address(node) for node in self.nodes)
        self.listeners: dict[
            str, tuple[str, str, str]
        ] = {}  # by name: the protocol, the address, and the advertised one
        run.own(self)

    def address(self, node: int, offset: int = 0) -> str:
        return f"{HOST}:{self.first_port + NODE_PORTS * (node - 1) + offset}"

    def settings(self, node: int) -> dict[str, object]:
        size = len(self.nodes)
        listeners = {"PLAINTEXT": ("PLAINTEXT", self.address(node), self.address(node)), **self.listeners}
        binds = [f"{name}://{address}" for name, (_, address, _) in listeners.items()]
        if self.release < "3":
            quorum = {"broker.id": node, "zookeeper.connect": self.address(1, 1), "zookeeper.session.timeout.ms": 9000}
            quorum["zookeeper.connection.timeout.ms"] = 120_000
        else:
            binds.append(f"CONTROLLER://{self.address(node, 1)}")
            quorum = {"node.id": node, "process.roles": "broker,controller", "controller.listener.names": "CONTROLLER"}
            quorum["controller.quorum.voters"] = ",".join(f"{one}@{self.address(one, 1)}" for one in self.nodes)
            quorum |= {"initial.broker.registration.timeout.ms": 600_000, "controller.quorum.fetch.timeout.ms": 6000}
            quorum["controller.quorum.election.timeout.ms"] = 3000
        protocols = [f"{name}:{protocol}" for name, (protocol, _, _) in listeners.items()]
        return {
            **quorum,
            "listeners": ",".join(binds),
            "advertised.listeners": ",".join(f"{name}://{address}" for name, (_, _, address) in listeners.items()),
            "listener.security.protocol.map": ",".join([*protocols, "CONTROLLER:PLAINTEXT"]),
            "log.dirs": self.directory / f"{node}/data",
            "auto.create.topics.enable": "false",
            "default.replication.factor": size,
            "min.insync.replicas": min(2, size),
            "offsets.topic.replication.factor": size,
            "offsets.topic.num.partitions": 2,
            "transaction.state.log.replication.factor": size,
            "transaction.state.log.min.isr": min(2, size),
            "transaction.state.log.num.partitions": 2,
            "group.initial.rebalance.delay.ms": 0,
            "log.cleaner.backoff.ms": 5000,
            "log.cleaner.dedupe.buffer.size": 4 << 20,
        }

    def launch(self, settings: dict[str, object] | None = None) -> None:
        """Formats and starts the brokers, without waiting for them."""
        formatting = Cluster([], own_sessions=False)
        for node in self.nodes:
            home = self.directory / str(node)
            config = write_properties(home / "server.properties", self.settings(node) | (settings or {}))
            storage = ["kafka.tools.StorageTool", "format", "-t", "S2Fma2FDbHVzdGVyMDAwMQ", "-c", config]
            formatting.commands.append((self.run.java(self.release, *storage), home, home / "format.log"))
            self.commands.append((self.run.java(self.release, "kafka.Kafka", config), home, home / "server.log"))
        if self.release < "3":
            self.start_zookeeper()
        else:
            formatting.start()
            if failed := [node for node, process in formatting.processes.items() if process.wait() != 0]:
                formatting.fail(failed[0], "could not be formatted")
        self.start()

    def start_zookeeper(self) -> None:
        home, port = self.directory / "zookeeper", self.first_port + 1
        settings = {"dataDir": home, "clientPortAddress": HOST, "clientPort": port, "admin.enableServer": "false"}
        main = ["org.apache.zookeeper.server.ZooKeeperServerMain", write_properties(home / "zoo.cfg", settings)]
        zookeeper = Cluster([(self.run.java(self.release, *main), home, home / "server.log")], own_sessions=False)
        self.run.own(zookeeper)
        zookeeper.start()
        zookeeper.await_port(1, port)

    def await_ready(self) -> None:
        for node in self.nodes:
            self.await_port(node, int(self.address(node).split(":")[1]), TIMEOUT_SECONDS)
        self.run.wait("Kafka's brokers", lambda: self.run.ask("brokers", self.bootstrap) == len(self.nodes))

    def tiered_storage(self) -> dict[str, object]:
        """Returns the settings for a remote store in a directory."""
        download_local_tiered_storage()
        return {
            "remote.log.storage.system.enable": "true",
            "remote.log.storage.manager.class.name": LOCAL_TIERED_STORAGE,
            "rsm.config.dir": self.run.directory / "kafka-store",
            "remote.log.metadata.manager.listener.name": "PLAINTEXT",
            "rlmm.config.remote.log.metadata.topic.replication.factor": 1,
            "rlmm.config.remote.log.metadata.topic.min.isr": 1,
            "rlmm.config.remote.log.metadata.topic.num.partitions": 2,
            "remote.log.manager.task.interval.ms": 1000,
            "log.retention.check.interval.ms": 1000,
            "log.initial.task.delay.ms": 1000,
            "min.insync.replicas": 1,
        }

    def secure_listener(self) -> dict[str, object]:
        """Gives a single broker a listener with TLS and SCRAM at `address(1, 2)`, and ACLs; returns their settings."""
        self.listeners["SECURE"] = ("SASL_SSL", self.address(1, 2), self.address(1, 2))
        key, certificate, both = (self.run.directory / name for name in ("kafka.key", "kafka.crt", "kafka.pem"))
        request = f"openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=kafka -addext subjectAltName=IP:{HOST}"
        subprocess.run([*request.split(), "-keyout", key, "-out", certificate], check=True, capture_output=True)
        both.write_text(key.read_text() + certificate.read_text())
        module = "org.apache.kafka.common.security.scram.ScramLoginModule required;"
        return {
            "ssl.keystore.type": "PEM",
            "ssl.keystore.location": both,
            "sasl.enabled.mechanisms": "SCRAM-SHA-512",
            "listener.name.secure.scram-sha-512.sasl.jaas.config": module,
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users": "User:ANONYMOUS",
        }


class Varve(VarveCluster):
    """Nodes that share one directory of source files."""

    def __init__(self, run: Run, name: str, size: int) -> None:
        super().__init__(run.directory / name, run.ports(size), size)
        self.run, self.name, self.bootstrap = run, name, self.servers("kafka")
        self.sources = self.directory / "sources"
        run.own(self)

    def launch(self, settings: dict[str, object] | None = None) -> None:
        self.sources.mkdir(parents=True)
        self.format("kafka", settings={"mirror.sources.dir": str(self.sources), **(settings or {})})
        self.start()

    def await_ready(self, query: str = "") -> None:
        for node in self.processes:
            self.wait(node, lambda node=node: self.get(node, f"/health/ready{query}"), TIMEOUT_SECONDS)
        self.run.wait(f"the nodes of {self.name}", lambda: self.run.ask("brokers", self.bootstrap) == len(self.nodes))

    def add_source(self, link: str, settings: dict[str, object]) -> None:
        write_properties(self.sources / f"{link}.properties", settings)

    def shell(self, line: str, *, succeeds: bool | None = True, shown: bool = True) -> str:
        """Runs a command line in which `varve` reaches this cluster by default, and returns all that it printed."""
        variables = {"VARVE_BOOTSTRAP": self.servers("grpc"), "XDG_CONFIG_HOME": str(self.run.directory / "config")}
        variables |= {"PATH": f"{Path(VARVE).parent}:{os.environ['PATH']}", "VARVE_TIMEOUT": "3m"}
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        command = ["bash", "-o", "pipefail", "-c", line]
        ended = subprocess.run(command, cwd=self.run.directory, env=os.environ | variables, text=True, **streams)
        output = re.sub(r"(?m)^waiting for .*\n", "", ended.stdout)
        is_expected = succeeds is None or succeeds == (ended.returncode == 0)
        if shown or not is_expected:
            self.run.say(f"$ {line}" + "".join(f"\n         {printed}" for printed in output.splitlines()))
        require(is_expected, f"`{line}` exited with {ended.returncode}")
        return output

    def mirror(self, *words: str, succeeds: bool | None = True, shown: bool = True) -> str:
        return self.shell(shlex.join(["varve", "mirror", *words]), succeeds=succeeds, shown=shown)


class MirrorMaker(Cluster):
    """MirrorMaker 2's connectors in a standalone Connect worker, whose JVM stays warm between copies."""

    def __init__(self, run: Run, target: Varve) -> None:
        home, self.target, self.url = run.directory / "mirror-maker", target, f"http://{HOST}:{run.ports(1)}"
        converter = "org.apache.kafka.connect.converters.ByteArrayConverter"
        settings = {"bootstrap.servers": target.bootstrap, "listeners": self.url, "plugin.discovery": "service_load"}
        settings |= {"key.converter": converter, "value.converter": converter}
        settings["offset.storage.file.filename"] = home / "offsets"
        config = write_properties(home / "worker.properties", settings)
        main = run.java(RELEASES[0], "org.apache.kafka.connect.cli.ConnectStandalone", config)
        super().__init__([(main, home, home / "worker.log")], own_sessions=False)
        run.own(self)
        self.start()
        run.wait("MirrorMaker 2", lambda: self.call("GET", "/health"))

    def call(self, method: str, path: str, body: object = None) -> int:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, {"Content-Type": "application/json"}, method=method)
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=120) as response:
                return response.status
        except urllib.error.HTTPError as error:
            raise Refused(f"MirrorMaker 2 answered {method} {path} with {error.read().decode()}") from error

    def add(self, name: str, connector: str, source: str, settings: dict[str, object]) -> None:
        """Starts a connector that keeps the topics' names, and writes nothing to the source."""
        config = {
            "connector.class": f"org.apache.kafka.connect.mirror.{connector}",
            "source.cluster.alias": "kafka",
            "target.cluster.alias": "varve",
            "source.cluster.bootstrap.servers": source,
            "target.cluster.bootstrap.servers": self.target.bootstrap,
            "replication.policy.class": "org.apache.kafka.connect.mirror.IdentityReplicationPolicy",
            "offset-syncs.topic.location": "target",
            "sync.topic.acls.enabled": "false",
        }
        for prefix in ("", "offset-syncs.topic.", "checkpoints.topic."):
            config[f"{prefix}replication.factor"] = len(self.target.nodes)
        self.call("PUT", f"/connectors/{name}/config", {key: str(value) for key, value in (config | settings).items()})

    def remove(self, name: str) -> None:
        self.call("DELETE", f"/connectors/{name}")


def start(run: Run, *systems: Kafka | Varve) -> None:
    """Waits for systems that were launched."""
    for system in systems:
        system.await_ready()
    run.say("started " + " and ".join(f"{system.name} ({len(system.nodes)} nodes)" for system in systems))


def compare(run: Run, source: Kafka | Varve, mirror: Varve, *topics: str) -> None:
    """Waits until the mirror has the source's end offsets, and compares the records with Kafka's consumer."""
    for topic in topics:

        def counts(topic: str = topic) -> object:
            try:
                return run.ask("compare", source.bootstrap, mirror.bootstrap, topic)
            except Refused as refusal:
                require(not re.search("the records at|last values|did not reach", str(refusal)), str(refusal))
                raise

        equal = run.wait(f"the copy of {topic}", counts)
        figures = f"{equal['read_committed']} committed and {equal['read_uncommitted']} in all"
        run.say(f"{topic}: equal records at equal offsets, {figures}, in {equal['offsets']} offsets")
