# SPDX-License-Identifier: Apache-2.0
"""The nodes, load balancers and clients of pubsub-run. The balancers have the configurations of the manual."""

import os
import re
import subprocess
import sys
import time
from collections.abc import Callable, Iterable
from pathlib import Path

from cluster import HOME, HOST, VarveCluster, require_free

CLIENTS = HOME / "dev/campaigns/pubsub/clients.py"
GUIDE = HOME / "docs/operations/load-balancer.md"
LANGUAGES = ("python", "node", "go")
LINE = r"%p:%o %k %v\n"  # as the examples print a record
TIMEOUT_SECONDS = 240
NGINX = """daemon off;
master_process off;
pid nginx.pid;
error_log stderr;
events {{}}
http {{
access_log off;
client_body_temp_path .;
{}
}}
"""


class Campaign(VarveCluster):
    """Each client writes to NAME.out and NAME.err."""

    def __init__(self, directory: Path, port: int, launcher: str, python: str) -> None:
        super().__init__(directory, port)
        self.launcher, self.python = launcher, python
        self.routes = {"list": self.servers("grpc"), "haproxy": f"{HOST}:{port + 30}", "nginx": f"{HOST}:{port + 31}"}
        self.balancer = self.routes["haproxy"]
        self.examples = directory / "examples/grpc"
        self.clients: dict[str, subprocess.Popen[bytes]] = {}

    def open(self, languages: Iterable[str]) -> None:
        require_free(range(self.first_port, self.first_port + 32))
        subprocess.run([HOME / "dev/checks/build-grpc-examples", self.directory, *languages], check=True)
        if "go" in languages:
            libraries = [f"{self.directory}/go", *filter(None, [os.getenv("GOPATH")]), "/usr/share/gocode"]
            environment = os.environ | {"GO111MODULE": "off", "GOPATH": ":".join(libraries), "CGO_ENABLED": "0"}
            build = [
                "go",
                "build",
                "-trimpath",
                "-o",
                self.examples / "go/driver",
                HOME / "dev/campaigns/pubsub/driver.go",
            ]
            subprocess.run(build, env=environment, check=True)
        self.format("kafka", launcher=self.launcher)
        self.start()
        self.await_ready()
        haproxy = self.configuration("haproxy", "bind :7171", "{grpc} port {http}")
        (self.directory / "haproxy.cfg").write_text(haproxy)
        (self.directory / "nginx.conf").write_text(NGINX.format(self.configuration("nginx", "listen 7171", "{grpc}")))
        self.spawn("haproxy", "haproxy", "-db", "-f", self.directory / "haproxy.cfg")
        self.spawn("nginx", "nginx", "-e", "stderr", "-p", self.directory, "-c", "nginx.conf")
        for port in (30, 31):
            self.await_port(1, self.first_port + port)

    def configuration(self, balancer: str, listener: str, server: str) -> str:
        """Returns the guide's configuration of a balancer, with the addresses of this cluster."""
        [text] = re.findall(rf"^```{balancer}\n(.*?)^```", GUIDE.read_text(), re.MULTILINE | re.DOTALL)
        replacements = {listener: f"{listener.split()[0]} {self.routes[balancer]}"}
        for node in self.nodes:
            address = server.format(grpc=self.address(node, "grpc"), http=self.port(node, "http"))
            replacements[f"log-{node}.example:7171"] = address
        for old, new in replacements.items():
            if old not in text:
                sys.exit(f"the configuration of {balancer} in {GUIDE} no longer has '{old}'")
            text = text.replace(old, new)
        return text

    def close(self) -> None:
        for process in self.clients.values():
            process.kill()
            process.wait()
        self.kill()

    def varve(self, *arguments: str) -> str:
        return subprocess.check_output([self.launcher, *arguments, "-b", self.balancer], text=True)

    def spawn(self, name: str, *command: str | Path, route: str = "haproxy") -> None:
        paths = {"PYTHONPATH": str(self.examples / "python"), "NODE_PATH": str(self.examples / "node")}
        environment = os.environ | paths | {"VARVE_ADDRESS": self.routes[route]}
        with self.output(name).open("w") as out, self.output(name).with_suffix(".err").open("w") as err:
            self.clients[name] = subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=out, stderr=err, env=environment
            )

    def example(self, language: str, program: str) -> list[str | Path]:
        commands: dict[str, list[str | Path]] = {
            "python": [self.python, self.examples / f"python/{program}.py"],
            "node": ["node", self.examples / f"node/{program}.js"],
            "go": [self.examples / "go/example", program],
        }
        return commands[language]

    def driver(self, language: str, role: str) -> list[str | Path]:
        commands: dict[str, list[str | Path]] = {
            "python": [self.python, HOME / "dev/campaigns/pubsub/driver.py"],
            "node": ["node", HOME / "dev/campaigns/pubsub/driver.js"],
            "go": [self.examples / "go/driver"],
        }
        return [*commands[language], role]

    def publish(self, driver: str, *values: str) -> None:
        """Makes a driver publish these values in one call."""
        pipe = self.clients[driver].stdin
        pipe.write(f"{' '.join(values)}\n".encode())
        pipe.flush()

    def join(self, name: str, language: str, topic: str, group: str) -> None:
        kcat = ["kcat", "-Equ", "-b", self.servers("kafka"), "-Xauto.offset.reset=earliest"]
        commands = {
            "python": [*self.example("python", "consume"), topic, group],
            "node": [*self.example("node", "consume"), topic, group],
            "java": [self.launcher, "consume", topic, "-g", group, "-F", "-f", LINE, "-b", self.balancer],
            "librdkafka": [*kcat, "-f", LINE.replace("%v", "%s"), "-G", group, topic],
        }
        self.spawn(name, *commands[language])

    def finish(self, name: str) -> list[str]:
        """Stops a client gracefully, and returns the records that it has printed."""
        self.clients[name].terminate()
        self.await_exit(name, 0)
        return self.lines(name)

    def await_exit(self, name: str, expected_code: int) -> None:
        if (code := self.clients[name].wait(TIMEOUT_SECONDS)) != expected_code:
            sys.exit(f"{name} exited with {code} instead of {expected_code}: see {self.directory}/{name}.err")
        del self.clients[name]

    def errors(self, name: str) -> str:
        return self.output(name).with_suffix(".err").read_text()

    def output(self, name: str) -> Path:
        return self.directory / f"{name}.out"

    def lines(self, *names: str) -> list[str]:
        return [line for name in names for line in self.output(name).read_text().split("\n")[:-1]]

    def wait_for(self, what: str, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not condition():
            self.check()
            if ended := [name for name, process in self.clients.items() if process.poll() is not None]:
                sys.exit(f"{ended[0]} exited: see {self.directory}/{ended[0]}.err")
            if time.monotonic() > deadline:
                sys.exit(f"waited {TIMEOUT_SECONDS} s for {what}: see {self.directory}")
            time.sleep(0.5)

    def await_progress(self, *names: str) -> None:
        sizes = {name: self.output(name).stat().st_size for name in names}
        for name, size in sizes.items():
            self.wait_for(f"progress of {name}", lambda name=name, size=size: self.output(name).stat().st_size > size)

    def metric(self, node: int, patterns: Iterable[str]) -> list[float]:
        """Returns the sum of the series that begin with each pattern."""
        text = self.get(node, "/metrics")
        return [sum(map(float, re.findall(rf"^{pattern}.* (\S+)$", text, re.MULTILINE))) for pattern in patterns]


def require_order(source: str, lines: Iterable[str]) -> None:
    """Each producer numbers its values, so their order within a partition includes that of each key."""
    latest: dict[tuple[str, str], int] = {}
    for line in lines:
        producer, _, number = line.split()[-1].rpartition("-")
        sequence = (line.partition(":")[0], producer)
        if int(number) <= latest.get(sequence, -1):
            sys.exit(f"{source} has '{line}' after number {latest[sequence]} of that producer")
        latest[sequence] = int(number)


def require_log(campaign: Campaign, topic: str, acknowledged: list[str]) -> None:
    stored = campaign.varve("consume", topic, "-f", LINE).splitlines()
    if sorted(stored) != sorted(acknowledged):
        lost, extra = sorted(set(acknowledged) - set(stored)), sorted(set(stored) - set(acknowledged))
        sys.exit(
            f"{len(lost)} records are lost {lost[:3]}, and {len(extra)} are extra {extra[:3]}: see {campaign.directory}"
        )
    require_order("the log", stored)
