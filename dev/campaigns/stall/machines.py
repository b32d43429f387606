# SPDX-License-Identifier: Apache-2.0
"""Nodes that each have a network namespace and a loop device, and the operations that break them."""

import contextlib
import ctypes
import os
import random
import socket
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path

import latency
from cluster import OFFSETS, VarveCluster

CLIENTS = 0  # the machine of this script and of the load
FIRST_PORT = 7000
DEBUG_PORT = FIRST_PORT + 9
PEER_PORT, RAFT_PORT = FIRST_PORT + OFFSETS["peer"], FIRST_PORT + OFFSETS["raft"]
C1_ONLY = "-XX:TieredStopAtLevel=1"
# The round trips between three sites, in seconds. Each packet is later by up to the jitter.
ROUND_TRIPS, JITTER = {(1, 2): 0.020, (1, 3): 0.060, (2, 3): 0.070}, 0.005
CLONE_NEWNS, CLONE_NEWNET = 0x20000, 0x40000000

# It runs when its input ends, and so also after a SIGKILL of the script. It thaws first, because a process that waits
# for a frozen file system cannot be killed. The arguments are the nodes' namespaces.
CLEAN_UP = """
read -r _
for disk in disks/*/; do mountpoint -q "$disk" && fsfreeze --unfreeze "$disk"; done
for name; do
  while pids=$(ip netns pids "$name") && [ -n "$pids" ]; do kill -KILL $pids; sleep 0.1; done
  ip link delete "$name"
  ip netns delete "$name"
done
ip link delete switch
for disk in disks/*/; do umount --lazy "$disk"; done
rm -rf disks
"""


def run(*command: object, text: str = "") -> None:
    words = [str(word) for word in command]
    result = subprocess.run(words, input=text, capture_output=True, text=True)
    if result.returncode != 0:
        sys.exit(f"`{' '.join(words)}` failed: {result.stderr.strip()}")


def isolate(directory: Path) -> None:
    """Gives this process its own network, mounts and host names, which end with its last child."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNS | CLONE_NEWNET) != 0:
        sys.exit(f"could not create namespaces ({os.strerror(ctypes.get_errno())}); run this as root")
    run("mount", "--make-rslave", "/")
    for name in ("hosts", "resolv.conf"):
        (directory / name).touch()
        run("mount", "--bind", directory / name, f"/etc/{name}")
    run("mount", "-t", "tmpfs", "-o", "X-mount.mkdir", "namespaces", "/run/netns")
    run("ip", "link", "set", "lo", "up")


class Machines(VarveCluster):
    """Node N runs on the host nN. The directory is inside the one that `isolate` was given."""

    def __init__(self, directory: Path, size: int, certificates: Path | None, needs: set[str]) -> None:
        super().__init__(directory, FIRST_PORT, size)
        self.certificates, self.needs = certificates, needs
        self.disks = ("data", "raft") if "raft-disk" in needs else ("data",)
        self.ips = {CLIENTS: "192.0.2.254"} | {node: f"192.0.2.{node}" for node in self.nodes}
        self.repairs = contextlib.ExitStack()  # Closing it ends the current fault.
        self.debugger: list[str] = []
        self.launcher = ""
        self.network = contextlib.ExitStack()
        directory.mkdir()
        self.cleaner = subprocess.Popen(
            ["sh", "-c", CLEAN_UP, "clean-up", *(f"n{node}" for node in self.nodes)],
            cwd=directory,
            env={"PATH": os.environ["PATH"]},
            stdin=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            start_new_session=True,
        )

    def close(self) -> None:
        self.network.close()
        self.cleaner.communicate()
        self.kill()

    def on(self, machine: int) -> list[str]:
        """Returns the prefix that runs a command on this machine."""
        return [] if machine == CLIENTS else ["nsenter", f"--net=/run/netns/n{machine}"]

    def others(self, node: int) -> list[int]:
        return [other for other in self.nodes if other != node]

    def disk(self, node: int, name: str) -> Path:
        return self.directory / f"disks/{name}-{node}"

    def port(self, node: int, name: str) -> int:
        return FIRST_PORT + OFFSETS[name]

    def address(self, node: int, name: str) -> str:
        return f"{'127.0.0.1' if name == 'http' else f'n{node}'}:{self.port(node, name)}"

    def listener(self, node: int, protocol: str) -> dict[str, str]:
        return super().listener(node, protocol) | {"tls": "on" if self.certificates else "off"}

    def settings(self, node: int) -> dict[str, object]:
        settings = super().settings(node)
        settings["storage.directories"] = [str(self.disk(node, "data") / "data")]
        settings["security"] = "open"
        settings["peer.advertised"] = self.address(node, "peer")
        if "sites" in self.needs:
            settings["node.rack"] = f"site-{self.site(node)}"
        if "raft" in self.disks:
            settings["raft.directory"] = str(self.disk(node, "raft") / "raft")
        if self.certificates:
            settings |= {"peer.tls": "STRICT", "tls.directory": str(self.certificates / f"node-{node}")}
        return settings

    def environment(self, node: int) -> dict[str, object]:
        options = os.environ.get("VARVE_JAVA_OPTS_NODE", C1_ONLY)
        if "debugger" in self.needs:
            options += f" -agentlib:jdwp=transport=dt_socket,server=y,suspend=n,address=127.0.0.1:{DEBUG_PORT}"
        return super().environment(node) | {"VARVE_JAVA_OPTS_NODE": options}

    def boot(self, launcher: str) -> None:
        run("ip", "link", "add", "switch", "up", "address", "02:00:00:00:00:01", "type", "bridge")
        run("ip", "address", "add", f"{self.ips[CLIENTS]}/24", "dev", "switch")
        for node in self.nodes:
            run("ip", "netns", "add", f"n{node}")
            run(*f"ip link add n{node} up master switch type veth peer name eth0 netns n{node}".split())
            run(*self.on(node), "ip", "-batch", "-", text="link set lo up\nlink set eth0 up\n")
            self.assign_address(node)
            for disk in (self.disk(node, name) for name in self.disks):
                disk.mkdir(parents=True)
                run("mkfs.ext4", "-q", "-E", "lazy_journal_init", f"{disk}.image", "32G")
                run("mount", "-o", "loop,noinit_itable", f"{disk}.image", disk)
        if "sites" in self.needs:
            self.separate_sites()
        self.launch(launcher)
        if self.needs & {"sites", "producer"}:
            self.produce("--records", 6).wait()  # A trial compares the partitions before and after its fault.

    def site(self, node: int) -> int:
        return (node - 1) % 3 + 1

    def separate_sites(self) -> None:
        """Delays all packets between nodes of different sites. The clients stay close to every node."""
        devices = {node: latency.open_device(f"far{node}") for node in self.nodes}
        for node, device in devices.items():
            self.network.callback(os.close, device)
            run("ip", "link", "set", f"far{node}", "netns", f"n{node}")
            routes = [f"route add {self.ips[other]} dev far{node} src {self.ips[node]}" for other in self.others(node)]
            run(*self.on(node), "ip", "-batch", "-", text="\n".join([f"link set far{node} mtu 9000 up", *routes, ""]))
        nodes = {socket.inet_aton(self.ips[node]): node for node in self.nodes}

        def route(device: int, packet: bytes) -> tuple[int, bytes, float]:
            ends = [nodes.get(packet[at : at + 4], 1) for at in (12, 16)]
            round_trip = ROUND_TRIPS.get(tuple(sorted(map(self.site, ends))), 0)
            return devices[ends[1]], packet, round_trip and round_trip / 2 + random.uniform(0, JITTER)

        self.network.callback(latency.start_carrier(list(devices.values()), route).kill)

    def produce(self, *options: object) -> subprocess.Popen:
        """Starts a producer of 1 KiB records on a topic of its own."""
        command = [self.launcher, "bench", "produce", "--bootstrap", self.servers("grpc"), *map(str, options)]
        command += ["--partitions", "6", "--replicas", str(len(self.nodes))]
        command += ["--ca", str(self.certificates / "ca.crt")] if self.certificates else []
        return subprocess.Popen(command, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def add_load(self) -> None:
        producer = self.produce("--rate", 5000, "--duration", "1h")
        self.repairs.callback(producer.wait)
        self.repairs.callback(producer.terminate)

    def catch_up_slowly(self, node: int) -> None:
        """Lets a node miss 40 MB, and fetch them at 2 Mbit/s."""
        self.stop(node)
        self.produce("--records", 40_000).wait()
        run(*f"tc qdisc add dev n{node} root tbf rate 2mbit burst 16k latency 20ms".split())
        self.repairs.callback(run, *f"tc qdisc delete dev n{node} root".split())
        self.start(node)
        self.wait(node, lambda: self.probe(node, "live")[0] == "200")

    def launch(self, launcher: str) -> None:
        self.launcher = launcher
        self.format("kafka", *(["mqtt"] if self.certificates else []), launcher=launcher)
        for node, (arguments, _, _) in enumerate(self.commands, 1):
            arguments[:0] = self.on(node)
        self.start()
        for node in self.nodes:
            self.wait(node, lambda node=node: self.probe(node, "ready")[0] == "200")

    def assign_address(self, node: int) -> None:
        run(*self.on(node), "ip", "address", "add", f"{self.ips[node]}/24", "dev", "eth0")
        names = "".join(f"{ip} n{machine}\n" for machine, ip in self.ips.items())
        with open(self.directory.parent / "hosts", "r+") as hosts:  # A lookup must never find the file empty.
            hosts.write(f"127.0.0.1 localhost {os.uname().nodename}\n{names}")
            hosts.truncate()

    def probe(self, node: int, name: str) -> tuple[str, str]:
        """Returns the status and the body of a health endpoint. The status is 000 without a response."""
        url = f"http://{self.address(node, 'http')}/health/{name}"
        curl = ["curl", "--silent", "--noproxy", "*", "--max-time", "5", "--write-out", "%{http_code}", url]
        output = subprocess.run([*self.on(node), *curl], capture_output=True, text=True).stdout
        return output[-3:], output[:-3].strip()

    def drop(self, machine: int, senders: Iterable[int], match: str = "") -> None:
        """Discards packets where they arrive, so that their sender gets no error."""
        rule = f"ip saddr {{ {', '.join(self.ips[sender] for sender in senders)} }} {match} drop"
        chain = "add table fault\nadd chain fault arriving { type filter hook input priority 0; }"
        run(*self.on(machine), "nft", "-f", "-", text=f"{chain}\nadd rule fault arriving {rule}\n")
        self.repairs.callback(run, *self.on(machine), "nft", "flush", "table", "fault")

    def cut(self, node: int, others: list[int], match: str = "") -> None:
        self.drop(node, others, match)
        for other in others:
            self.drop(other, [node], match)

    def freeze(self, nodes: Iterable[int], *names: str) -> None:
        """Freezes these disks of the nodes, or all of their disks, at the same time."""
        disks = [self.disk(node, name) for node in nodes for name in names or self.disks]
        if not all(disk.is_mount() for disk in disks):
            sys.exit(f"a disk in {self.directory} is not mounted, so nothing was frozen")
        for_each, paths = ("xargs", "-0", "-n1", "-P0", "fsfreeze"), "\0".join(map(str, disks))
        run(*for_each, "--freeze", text=paths)
        self.repairs.callback(run, *for_each, "--unfreeze", text=paths)

    def suspend(self, node: int, *thread: str) -> None:
        command = [*self.on(node), *self.debugger, str(DEBUG_PORT), *thread]
        debugger = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.repairs.callback(debugger.communicate)
        if not (answer := debugger.stdout.readline()).startswith("suspended"):
            sys.exit(f"could not suspend a thread of node {node}: {answer}")
        print(f"  {answer.strip()}")

    def move(self, node: int) -> None:
        """Ends a node without closing its connections, and starts it under the same name at another address."""
        run(*self.on(node), "ip", "address", "flush", "dev", "eth0")
        self.kill(node)
        network, _, host = self.ips[node].rpartition(".")
        self.ips[node] = f"{network}.{int(host) + len(self.nodes)}"
        self.assign_address(node)
        self.start(node)
