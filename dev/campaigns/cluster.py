#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Starts, stops and kills the nodes of a campaign or benchmark that needs more control than `varve local` gives.

Python scripts import Cluster and VarveCluster. Shell scripts run this file as a coprocess, as campaign.sh does. It
then formats three nodes, and answers each line of its input with a line that has `ok` and the result, or an error:

  start [ID...]    starts these nodes, or all
  kill [ID...]     ends them with SIGKILL
  stop [ID...]     ends them with SIGTERM, and fails if that takes more than 90 s
  freeze           suspends all with SIGSTOP
  check            fails, as every command does, if a node has exited that was neither killed nor stopped
  errors           fails if a node has logged an error
  servers NAME     returns the addresses of the listener grpc, kafka or mqtt

When its input ends, or on SIGTERM, it kills the nodes."""

import argparse
import contextlib
import json
import os
import signal
import socket
import subprocess
import sys
import time
import urllib.request
from collections.abc import Callable, Iterable
from pathlib import Path

HOME = Path(__file__).resolve().parents[2]
VARVE = str(HOME / "varve")
HOST = "127.0.0.1"
CLUSTER_ID = "AAAAAAAAAAAAAAAAAAAAAQ"
# Each node has ten ports. These are their offsets; the last four ports are left to the caller.
OFFSETS = {"grpc": 0, "kafka": 1, "mqtt": 2, "http": 3, "peer": 4, "raft": 5}
NODE_PORTS = 10
START_SECONDS = 180
Command = tuple[list[str], Path | str, Path | str]  # the arguments, the working directory, and the file for the output


def is_free(port: int) -> bool:
    with contextlib.suppress(OSError), socket.create_server((HOST, port)):
        return True
    return False


def free_ports(first: int) -> int:
    """Returns the first of a node's ports from `first` on, so that no test reaches a server that it did not start."""
    while not all(map(is_free, range(first, first + NODE_PORTS))):
        first += NODE_PORTS
    return first


def require_free(ports: Iterable[int]) -> None:
    for port in ports:
        if not is_free(port):
            sys.exit(f"port {port} is in use; choose others with --port")


def http_get(url: str, seconds: float = 60) -> str:
    without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with without_proxy.open(url, timeout=seconds) as response:
        return response.read().decode()


class Cluster:
    """The processes of any server. Node N, counted from 1, always runs command N.

    With `own_sessions`, each node gets a session of its own, and is killed together with its children.
    """

    def __init__(self, commands: list[Command], own_sessions: bool = True) -> None:
        self.commands, self.own_sessions = commands, own_sessions
        self.processes: dict[int, subprocess.Popen] = {}  # by node, until it is stopped or killed

    def start(self, *nodes: int) -> None:
        """Starts these nodes, or all. It first waits for the exit of a node that another program has killed."""
        for node in nodes or range(1, len(self.commands) + 1):
            if node in self.processes:
                self.processes[node].wait(60)
            arguments, directory, log = self.commands[node - 1]
            with open(log, "ab") as output:
                streams = {"stdin": subprocess.DEVNULL, "stdout": output, "stderr": output}
                process = subprocess.Popen(arguments, cwd=directory, start_new_session=self.own_sessions, **streams)
            self.processes[node] = process

    def revive(self) -> bool:
        """Starts the nodes that are not running, and returns whether there were any."""
        running = [node for node, process in self.processes.items() if process.poll() is None]
        ended = [node for node in range(1, len(self.commands) + 1) if node not in running]
        for node in ended:
            self.start(node)
        return bool(ended)

    def send(self, number: signal.Signals, *nodes: int) -> None:
        for node in nodes or self.processes:
            self.processes[node].send_signal(number)

    def kill(self, *nodes: int) -> None:
        """Ends these nodes, or all, with SIGKILL."""
        processes = [self.processes.pop(node) for node in nodes or list(self.processes)]
        for process in processes:
            if process.poll() is None:
                (os.killpg if self.own_sessions else os.kill)(process.pid, signal.SIGKILL)
        for process in processes:
            process.wait()

    def stop(self, *nodes: int, seconds: float = 60) -> bool:
        """Ends these nodes, or all, with SIGTERM. Returns False if one took too long and was killed."""
        self.send(signal.SIGTERM, *nodes)
        in_time = True
        for node in nodes or self.processes:
            try:
                self.processes[node].wait(seconds)
            except subprocess.TimeoutExpired:
                in_time = False
        self.kill(*nodes)
        return in_time

    def check(self) -> None:
        """Exits if a node has ended that was neither stopped nor killed."""
        for node, process in self.processes.items():
            if process.poll() is not None:
                self.fail(node, f"exited with {process.returncode}")

    def fail(self, node: int, problem: str) -> None:
        log = Path(self.commands[node - 1][2])
        sys.exit(f"node {node} {problem}: see {log}\n{log.read_text(errors='replace')[-4000:]}")

    def wait(self, node: int, condition: Callable[[], object], seconds: float = START_SECONDS) -> None:
        """Waits until a condition on a starting node is true and raises no OSError."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            self.check()
            with contextlib.suppress(OSError):
                if condition():
                    return
            time.sleep(0.1)
        self.fail(node, f"was not ready within {seconds} s")

    def await_port(self, node: int, port: int, seconds: float = START_SECONDS) -> None:
        def is_open() -> bool:
            with socket.create_connection((HOST, port)):
                return True

        self.wait(node, is_open, seconds)

    def pids(self) -> list[int]:
        return [self.processes[node].pid for node in sorted(self.processes)]

    def cpu_seconds(self) -> float:
        stats = [Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split() for pid in self.pids()]
        return sum(int(fields[11]) + int(fields[12]) for fields in stats) / os.sysconf("SC_CLK_TCK")

    def memory_mib(self) -> float:
        """Returns the mean resident memory of a node."""
        lines = [line for pid in self.pids() for line in Path(f"/proc/{pid}/status").read_text().splitlines()]
        return sum(int(line.split()[1]) for line in lines if line.startswith("VmRSS")) / len(self.processes) / 1024


class VarveCluster(Cluster):
    """Voters on loopback. Node N has its node.yaml, node.log and data in `directory`/node-N."""

    def __init__(self, directory: Path, first_port: int, size: int = 3, own_sessions: bool = False) -> None:
        super().__init__([], own_sessions)
        self.directory, self.first_port, self.nodes = directory, first_port, range(1, size + 1)

    def port(self, node: int, name: str) -> int:
        return self.first_port + NODE_PORTS * (node - 1) + OFFSETS[name]

    def address(self, node: int, name: str) -> str:
        return f"{HOST}:{self.port(node, name)}"

    def servers(self, name: str) -> str:
        return ",".join(self.address(node, name) for node in self.nodes)

    def listener(self, node: int, protocol: str) -> dict[str, str]:
        return {"name": protocol, "protocol": protocol, "bind": self.address(node, protocol)}

    def advertised_peer_port(self, node: int) -> int:
        return self.port(node, "peer")

    def settings(self, node: int) -> dict[str, object]:
        """A subclass adds the settings that differ between its nodes."""
        voters = [f"{one}@{self.address(one, 'raft')}:{self.advertised_peer_port(one)}" for one in self.nodes]
        return {
            "node.id": node,
            "storage.directories": [str(self.directory / f"node-{node}/data")],
            **{f"{name}.bind": self.address(node, name) for name in ("peer", "raft", "http")},
            "peer.advertised": f"{HOST}:{self.advertised_peer_port(node)}",
            "quorum.voters": voters,
        }

    def initial_voters(self, node: int) -> str:
        return "derived"

    def environment(self, node: int) -> dict[str, object]:
        # By default, each node would take a quarter of the machine.
        return {"VARVE_MEMORY": os.environ.get("VARVE_MEMORY") or "768m"}

    def format(self, *protocols: str, settings: dict[str, object] | None = None, launcher: str = VARVE) -> None:
        """Creates the nodes, with listeners for gRPC and these protocols, and with these further settings."""
        launcher = os.path.abspath(launcher) if "/" in launcher else launcher
        formatting = Cluster([], own_sessions=False)
        for node in self.nodes:
            home = self.directory / f"node-{node}"
            home.mkdir(parents=True)
            listeners = [self.listener(node, protocol) for protocol in ("grpc", *protocols)]
            config = {**self.settings(node), "listeners": listeners, **(settings or {})}
            (home / "node.yaml").write_text(json.dumps(config, indent=2))
            variables = [f"{name}={value}" for name, value in self.environment(node).items()]
            command, options = ["env", *variables, launcher, "node"], ["--config", str(home / "node.yaml")]
            identity = ["--cluster-id", CLUSTER_ID, "--initial-voters", self.initial_voters(node)]
            formatting.commands.append(([*command, "format", *identity, *options], home, home / "format.log"))
            self.commands.append(([*command, "run", *options], home, home / "node.log"))
        formatting.start()
        if failed := [node for node, process in formatting.processes.items() if process.wait() != 0]:
            formatting.fail(failed[0], "could not be formatted")

    def get(self, node: int, path: str) -> str:
        return http_get(f"http://{self.address(node, 'http')}{path}")

    def await_ready(self, query: str = "") -> None:
        for node in self.processes:
            self.wait(node, lambda node=node: self.get(node, f"/health/ready{query}"))

    def report_errors(self, *expected: str) -> None:
        """Exits if a node has logged an error that has none of the expected texts.

        A broken invariant stops only one replica, so the clients might not notice it.
        """
        for log in sorted(self.directory.glob("node-*/node.log")):
            lines = log.read_text(errors="replace").splitlines()
            if errors := [line for line in lines if " ERROR " in line and not any(text in line for text in expected)]:
                sys.exit(f"{log} has {len(errors)} errors; the first is: {errors[0]}")


def execute(cluster: VarveCluster, command: str, *arguments: str) -> str:
    cluster.check()
    match command:
        case "check":
            pass
        case "errors":
            cluster.report_errors()
        case "start" | "kill":
            getattr(cluster, command)(*map(int, arguments))
        case "stop":
            if not cluster.stop(*map(int, arguments), seconds=90):
                sys.exit(f"node {', '.join(arguments)} did not stop within 90 s")
        case "freeze":
            cluster.send(signal.SIGSTOP)
        case "servers":
            return cluster.servers(*arguments)
        case _:
            sys.exit(f"there is no command {command}; dev/campaigns/cluster.py --help lists them")
    return ""


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("directory", type=Path, help="for the nodes' files")
    parser.add_argument("port", type=int, help="the first of 30 ports")
    parser.add_argument("protocol", choices=("kafka", "mqtt"), help="what the nodes serve besides gRPC")
    parser.add_argument("settings", type=json.loads, nargs="?", help="further node settings, as a JSON object")
    options = parser.parse_args()
    cluster = VarveCluster(options.directory.resolve(), options.port)
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # The calling script decides when the nodes end.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("the cluster was terminated"))
    try:
        cluster.format(options.protocol, settings=options.settings)
        for line in sys.stdin:
            print("ok", execute(cluster, *line.split()), flush=True)
    except SystemExit as failure:
        print(str(failure).partition("\n")[0], flush=True)
        sys.exit(1)
    finally:
        signal.signal(signal.SIGTERM, signal.SIG_IGN)
        cluster.kill()


if __name__ == "__main__":
    main()
