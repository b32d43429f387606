# SPDX-License-Identifier: Apache-2.0
"""The faults of dev/campaigns/stall-run, and what must hold during each."""

from collections.abc import Callable
from dataclasses import dataclass

from machines import CLIENTS, PEER_PORT, RAFT_PORT, Machines


@dataclass(frozen=True)
class Fault:
    inject: Callable[..., object]  # It gets the machines and the victims.
    victims: str = "n"  # one letter for each: c is the controller, and n is another node
    prompt: float = 0.99  # the share that must arrive within a second; 0 if the workloads need not resume
    bounded: bool = True  # whether pauses and failed sends are judged
    silent: bool = False  # whether Kafka's client must wait for its own timeout on a silent connection
    diagnosed: bool = True  # whether health must say no, and name a victim
    ask_locally: bool = False  # whether health is asked on a victim's own machine, which clients cannot reach
    steady: bool = False  # whether the nodes must keep their roles
    harmless: bool = False  # whether health must say yes, without any mark, fence or election
    progresses: bool = False  # whether no node may stall, and no link time out
    flaps: bool = False  # whether it lasts for 4 s of every 9
    seconds: int | None = None  # a fixed duration
    needs: str = ""  # what the nodes must be started with


def isolate(match: str = "") -> Callable[[Machines, int], None]:
    return lambda machines, node: machines.cut(node, [CLIENTS, *machines.others(node)], match)


def cut_from_peers(match: str = "") -> Callable[[Machines, int], None]:
    return lambda machines, node: machines.cut(node, machines.others(node), match)


def suspend(*thread: str) -> Callable[[Machines, int], None]:
    return lambda machines, node: machines.suspend(node, *thread)


def freeze(*disks: str) -> Callable[[Machines, int], None]:
    return lambda machines, node: machines.freeze([node], *disks)


def cut_link(machines: Machines, node: int, other: int) -> None:
    machines.cut(node, [other])


def block_peer_port(machines: Machines, node: int) -> None:
    machines.drop(node, machines.others(node), f"tcp dport {PEER_PORT}")


def cut_everything(machines: Machines) -> None:
    for machine in machines.ips:
        machines.drop(machine, machines.ips.keys() - {machine})


LARGE = "meta length > 1400"

# Faults of the controller alternate with others, because a new controller forgets how often a node was marked.
FAULTS = {
    "none": Fault(lambda machines: None, "", diagnosed=False, steady=True, harmless=True),
    "hung-disk-of-controller": Fault(freeze(), "c"),
    "large-packets-of-node": Fault(cut_from_peers(LARGE)),
    "data-port-of-controller": Fault(block_peer_port, "c"),
    "hung-disk-of-node": Fault(freeze()),
    "controller-from-peers": Fault(cut_from_peers(), "c"),
    "link-of-two-nodes": Fault(cut_link, "nn"),
    "isolate-controller": Fault(isolate(), "c", silent=True, ask_locally=True),
    "data-port-of-node": Fault(block_peer_port),
    "link-to-controller": Fault(cut_link, "nc"),
    "node-from-clients": Fault(lambda machines, node: machines.cut(node, [CLIENTS]), prompt=0),
    "flapping": Fault(isolate(), silent=True, diagnosed=False, ask_locally=True, flaps=True),
    "isolate-node": Fault(isolate(), silent=True, ask_locally=True),
    "new-address": Fault(Machines.move, "c", silent=True, diagnosed=False),
    "loss-15-percent": Fault(isolate("numgen random mod 100 < 15"), prompt=0.9, bounded=False, diagnosed=False),
    "all-disks": Fault(lambda machines: machines.freeze(machines.nodes), "", prompt=0, steady=True, seconds=20),
    "raft-port-of-controller": Fault(cut_from_peers(f"tcp dport {RAFT_PORT}"), "c"),
    "one-way-link": Fault(lambda machines, node, other: machines.drop(node, [other]), "nn"),
    "metadata-disk-of-controller": Fault(freeze("raft"), "c", needs="raft-disk"),
    "large-packets-of-controller": Fault(cut_from_peers(LARGE), "c"),
    "peer-port-of-controller": Fault(cut_from_peers(f"tcp dport {PEER_PORT}"), "c"),
    # Kafka's consumer needs about 35 s to leave the silent connection, and the judged third must begin after that.
    "stuck-network-loop": Fault(suspend("network-loop-.*"), silent=True, seconds=60, needs="debugger"),
    "stuck-controller": Fault(suspend("controller"), "c", needs="debugger"),
    "stuck-log-io": Fault(suspend("io.varve.storage.segment.LogWriter", "writeGroup"), needs="debugger"),
    "three-sites": Fault(Machines.add_load, "", diagnosed=False, steady=True, harmless=True, needs="sites"),
    "site-of-controller": Fault(isolate(), "c", silent=True, ask_locally=True, seconds=45, needs="sites"),
    "site-of-node": Fault(isolate(), silent=True, ask_locally=True, seconds=45, needs="sites"),
    "everything": Fault(cut_everything, "", prompt=0, ask_locally=True),
    "slow-catch-up": Fault(Machines.catch_up_slowly, diagnosed=False, progresses=True, seconds=45, needs="producer"),
}
