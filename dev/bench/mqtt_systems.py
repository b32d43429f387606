# SPDX-License-Identifier: Apache-2.0
"""The servers that dev/bench/mqtt compares. Each has 50 ports, listens on loopback only, and starts without data."""

import functools
import os
import re
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path

from cluster import HOST, VARVE, Cluster, Command, VarveCluster, http_get, require_free
from peer_rabbit import Rabbit, missing_programs

PORTS = 50
IN_FLIGHT = 1000  # unacknowledged deliveries per subscriber, on every server
COMMAND_SECONDS = 60


def output(*command: object) -> str:
    words = [str(word) for word in command]
    result = subprocess.run(words, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=COMMAND_SECONDS)
    if result.returncode != 0:
        raise RuntimeError(f"{' '.join(words)} exited with {result.returncode}\n{result.stdout}{result.stderr}")
    return result.stdout


class Server:
    """Node N, counted from 1, serves MQTT at `ports`[N - 1]."""

    title: str
    program: str
    is_java = False
    configure: Callable[[int, Path], list[str]]  # writes a node's settings into a directory, and returns its command

    def __init__(self, installation: str | None, work: Path, port: int, nodes: int) -> None:
        self.installation, self.work, self.port = installation, work, port
        self.nodes = range(1, nodes + 1)
        self.ports = [port + node for node in self.nodes]
        self.cluster = Cluster([])

    def executable(self) -> str | None:
        path = os.path.abspath(f"{self.installation}/bin") if self.installation else f"{os.environ['PATH']}:/usr/sbin"
        return shutil.which(self.program, path=path)

    def is_installed(self) -> bool:
        return self.executable() is not None

    def start(self) -> None:
        """Does nothing if the server is running."""
        if self.cluster.processes:
            return
        require_free(range(self.port, self.port + PORTS))
        self.launch(Path(tempfile.mkdtemp(prefix=f"{self.program}-", dir=self.work)))

    def launch(self, directory: Path) -> None:
        self.cluster = Cluster([self.command(node, directory / f"node-{node}") for node in self.nodes])
        self.cluster.start()
        self.await_ready()

    def command(self, node: int, home: Path) -> Command:
        home.mkdir()
        return self.configure(node, home), home, home / "output.log"

    def await_ready(self) -> None:
        for node, port in enumerate(self.ports, 1):
            self.cluster.await_port(node, port)

    def stop(self) -> None:
        self.cluster.kill()

    def memory_kib(self) -> dict[str, float]:
        """Measures a server that has one node."""
        return {"rss": self.cluster.memory_mib() * 1024}


class Varve(Server):
    title, program, is_java = "Varve", "varve", True
    cluster: VarveCluster

    def executable(self) -> str:
        return VARVE

    def jcmd(self, node: int, *command: str) -> str:
        return output("jcmd", self.cluster.processes[node].pid, *command)

    def balance_leaders(self) -> None:
        """The controller would wait a minute before it returns partitions to a restarted node."""
        for attempts_left in reversed(range(5)):
            try:
                output(self.executable(), "partition", "elect-preferred", "--all", "--bootstrap", self.bootstrap())
                return
            except RuntimeError:
                if not attempts_left:
                    raise

    def bootstrap(self) -> str:
        return self.cluster.servers("grpc")

    def launch(self, directory: Path) -> None:
        self.cluster = VarveCluster(directory, self.port, len(self.nodes), own_sessions=True)
        self.ports = [self.cluster.port(node, "mqtt") for node in self.nodes]
        self.cluster.format("mqtt", settings={"mqtt.max.in.flight": IN_FLIGHT}, launcher=self.executable())
        self.cluster.start()
        self.await_ready()

    def await_ready(self) -> None:
        super().await_ready()
        self.cluster.await_ready("?caught-up=true")

    def memory_kib(self) -> dict[str, float]:
        metrics = self.cluster.get(1, "/metrics")
        direct = re.search(r'^jvm_buffer_memory_used_bytes\{.*id="direct".*\} (\S+)', metrics, re.MULTILINE)
        memory = super().memory_kib()
        heap = int(self.jcmd(1, "GC.class_histogram").split()[-1])  # It begins with a full collection.
        return memory | {"live": heap / 1024, "live+direct": (heap + float(direct[1])) / 1024}


class VarveBefore(Varve):
    """The nodes of another checkout."""

    title = "Varve before"

    def executable(self) -> str:
        return f"{self.installation}/varve"


class Mosquitto(Server):
    """Has no cluster, so it always runs one node."""

    title, program = "Mosquitto", "mosquitto"

    def __init__(self, installation: str | None, work: Path, port: int, nodes: int) -> None:
        super().__init__(installation, work, port, 1)
        # Beside clusters only its latency is measured. Its throughput is higher with Nagle's algorithm, the default.
        self.no_delay = nodes > 1

    def configure(self, node: int, home: Path) -> list[str]:
        (home / "mosquitto.conf").write_text(f"""listener {self.port + node} 127.0.0.1
allow_anonymous true
connection_messages false
max_queued_messages 1000000
max_inflight_messages {IN_FLIGHT}
set_tcp_nodelay {str(self.no_delay).lower()}
""")
        return [self.executable(), "-c", "mosquitto.conf"]


class Nats(Server):
    title, program = "NATS", "nats-server"
    CLIENT, ROUTE, HTTP = 10, 20, 30  # added to a node's MQTT port

    def configure(self, node: int, home: Path) -> list[str]:
        port = self.port + node
        routes = [f"nats://127.0.0.1:{one + self.ROUTE}" for one in self.ports if one != port]
        cluster = f'cluster {{name: bench, listen: "127.0.0.1:{port + self.ROUTE}", routes: {routes}}}'
        (home / "nats.conf").write_text(f"""server_name: node{node}
listen: "127.0.0.1:{port + self.CLIENT}"
http: "127.0.0.1:{port + self.HTTP}"
jetstream {{store_dir: "{home}/data"}}
mqtt {{listen: "127.0.0.1:{port}", max_ack_pending: {IN_FLIGHT}, stream_replicas: {len(self.nodes)}}}
{cluster if routes else ""}
""")
        return [self.executable(), "-c", "nats.conf"]

    def await_ready(self) -> None:
        super().await_ready()
        for node, port in enumerate(self.ports, 1):
            self.cluster.wait(node, functools.partial(http_get, f"http://{HOST}:{port + self.HTTP}/healthz"))


class RabbitNodes(Rabbit):
    plugins = "rabbitmq_mqtt"

    def protocol_settings(self, port: int) -> list[str]:
        return [
            "listeners.tcp = none",
            f"mqtt.listeners.tcp.1 = 127.0.0.1:{port}",
            "mqtt.durable_queue_type = quorum",
            f"mqtt.prefetch = {IN_FLIGHT}",
            "mqtt.mailbox_soft_limit = 0",  # It would otherwise drop QoS 0 messages.
            "log.connection.level = critical",
        ]


class RabbitMq(Server):
    title, program = "RabbitMQ", "rabbitmq-server"
    epmd: Cluster | None = None

    def is_installed(self) -> bool:
        return not missing_programs(self.installation)

    def launch(self, directory: Path) -> None:
        nodes = RabbitNodes(self.installation, str(directory), self.port, len(self.nodes))
        self.cluster, self.epmd = nodes.cluster, nodes.epmd
        nodes.start()

    def stop(self) -> None:
        super().stop()
        if self.epmd:
            self.epmd.stop()


class Artemis(Server):
    title, program, is_java = "Artemis", "artemis", True

    def configure(self, node: int, home: Path) -> list[str]:
        options = "--silent --force --allow-anonymous --user bench --password bench --no-web"
        output(self.executable(), "create", *options.split(), "--host", "127.0.0.1", home)
        acceptor = f'<acceptor name="mqtt">tcp://127.0.0.1:{self.port + node}?protocols=MQTT</acceptor>'
        settings = f"<security-enabled>false</security-enabled><acceptors>{acceptor}</acceptors>"
        # Each CONNECT blocks a thread of this pool until another one has stored the session.
        settings += "<thread-pool-max-size>128</thread-pool-max-size>"
        config = home / "etc/broker.xml"
        config.write_text(re.sub("(?s)<acceptors>.*</acceptors>", settings, config.read_text()))
        return [f"{home}/bin/artemis", "run"]


SYSTEMS = {
    "varve": Varve,
    "mosquitto": Mosquitto,
    "nats": Nats,
    "rabbit": RabbitMq,
    "artemis": Artemis,
    "before": VarveBefore,
}
