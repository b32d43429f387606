# SPDX-License-Identifier: Apache-2.0
"""Injects one fault under load, and judges the workloads, the health reports and the roles."""

import json
import re
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from faults import FAULTS
from machines import CLIENTS, Machines

PAUSE_SECONDS = {"varve": 6, "kafka": 10}
RESUMED_SHARE = 0.9  # The other workloads must only resume, and have too few records for a limit of 99 %.
FAILOVER_SECONDS = 12
MOVES = 2  # A role that leaves a node and returns does not yet keep moving.
ANSWERS = {0: "yes", 10: "no"}  # by the exit code of `cluster health`
EVENTS = {  # Equal matches in the nodes' logs count once, because every node logs each mark.
    "fences": r"(?m)^.*ControllerLoop: fencing node \d+",
    "marks": r"node \d+ (?:stalled|has a slow).*; other nodes take over",
    "elections": r"the active controller in term \d+",
}


class Load:
    """The dialogue with StallAudit."""

    def __init__(self, command: list[str], log: Path) -> None:
        with open(log, "w") as errors:
            streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": errors}
            self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], text=True, **streams)

    def ask(self, *command: object) -> dict | list | int:
        print(*command, file=self.process.stdin, flush=True)
        answer = self.process.stdout.readline().strip()
        if not answer or answer.startswith("error:"):
            sys.exit(f"the load failed at `{command[0]}` with {answer or 'no answer'}")
        return json.loads(answer)

    def close(self) -> None:
        self.process.kill()
        self.process.wait()


@dataclass
class Health:
    node: int
    answer: str
    text: str
    ready: tuple[str, str]
    live: tuple[str, str]

    def names(self, node: int) -> bool:
        """Returns whether the node is the subject of a problem, or its host is that of the command's error."""
        without_notices = self.text.partition("\nNOTICE")[0]
        return bool(re.search(rf"(?m)^[A-Z_]+ \w+={node}\b|^error:.*\bn{node}:", without_notices))

    def summary(self) -> str:
        return f"at node {self.node}: healthy {self.answer}, readiness {self.ready[0]}, liveness {self.live[0]}"


def sleep_until(moment: float) -> None:
    time.sleep(max(0, moment - time.time()))


class Trial:
    def __init__(self, name: str, machines: Machines, load: Load, launcher: str, earlier_victims: list[int]) -> None:
        self.name, self.fault, self.machines, self.load, self.launcher = name, FAULTS[name], machines, load, launcher
        self.controller = load.ask("prepare")
        # A node waits longer to return after each fault, so the nodes take turns.
        others = iter(sorted(machines.others(self.controller), key=earlier_victims.count))
        self.victims = [self.controller if letter == "c" else next(others) for letter in self.fault.victims]

    def run(self, seconds: int, smoke: bool) -> Iterator[str]:
        """Prints the figures, and yields what is wrong."""
        title = f"{self.name} at {time.strftime('%T')}: controller {self.controller}, victims {self.victims}"
        print(f"\n{title}")
        logs, epochs, since = self.read_logs(), self.load.ask("leader-epochs"), time.time() - 1
        seconds = self.fault.seconds or seconds
        began, ended, reports = self.hold(seconds)
        with open(self.machines.directory.parent / "health.txt", "a") as file:
            print(f"== {title}", file=file)
            for report in reports:
                print(f"  {report.summary()}")
                print(f"-- {report.summary()}\n{report.text}readiness: {report.ready[1]}\n", file=file)
        for report in reports:
            yield from self.judge_health(report)
        self.machines.check()

        recovered = self.load.ask("recover")
        print(f"  the fault lasted {ended - began:.0f} s, and the recovery {time.time() - ended:.0f} s")
        self.load.ask("drain")
        # The records of the fault's last second could arrive in time merely because it has ended.
        figures = self.load.ask("figures", *(int(1000 * one) for one in (since, ended - seconds / 3, ended - 1)))
        row = "  {:<13} ack {ack:5.1f} s   delivery {delivery:5.1f} s   failed {failed:3}   prompt {prompt:6.1%}"
        for workload, own in figures.items():
            print(row.format(workload, **own))
        for workload, own in figures.items():
            yield from self.judge_workload(workload, own, ended - began - 1 if smoke else None)
        self.machines.check()
        if not recovered:
            sys.exit(f"the cluster did not recover from {self.name}:\n{self.ask_health(self.controller).text}")
        yield from self.judge_roles(logs, epochs)

    def hold(self, seconds: int) -> tuple[float, float, list[Health]]:
        """Injects and ends the fault. Returns both times, and what the nodes said after the failover."""
        self.fault.inject(self.machines, *self.victims)
        began = time.time()
        ask_at, end = began + min(FAILOVER_SECONDS, seconds / 3), began + seconds
        pool = ThreadPoolExecutor(len(self.machines.nodes))
        asked = []
        for second in range(1, seconds * 2 // 3 if self.fault.prompt and not self.fault.flaps else seconds):
            sleep_until(began + second)
            if not asked and time.time() >= ask_at:
                asked = [pool.submit(self.ask_health, node) for node in self.machines.nodes]
            if self.fault.flaps and second % 9 == 4:
                self.machines.repairs.close()
            elif self.fault.flaps and second % 9 == 0:
                self.fault.inject(self.machines, *self.victims)
        if self.fault.diagnosed:
            pool.shutdown()
            if self.fault.prompt:  # The last third begins only when the commands no longer use the CPU.
                end = max(end, time.time() + seconds / 3)
        sleep_until(end)
        ended = time.time()
        self.machines.repairs.close()
        return began, ended, [one.result() for one in asked]

    def ask_health(self, node: int) -> Health:
        machines = self.machines
        ready, live = machines.probe(node, "ready"), machines.probe(node, "live")
        machine = node if self.fault.ask_locally and node in (self.victims or machines.nodes) else CLIENTS
        command = [*machines.on(machine), "timeout", "40", self.launcher, "cluster", "health"]
        command += ["--bootstrap", machines.address(node, "grpc"), "--timeout", "10s"]
        if machines.certificates:
            command += ["--ca", str(machines.certificates / "ca.crt")]
        result = subprocess.run(command, input="", stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        return Health(node, ANSWERS.get(result.returncode, "unknown"), result.stdout, ready, live)

    def judge_health(self, report: Health) -> Iterator[str]:
        node, is_bystander = report.node, report.node not in self.victims
        if report.live[0] != "200" and (is_bystander or self.name != "new-address"):
            yield f"node {node} failed its liveness probe"
        if report.ready[0] != "200" and is_bystander and self.name != "everything":
            yield f"node {node} was not ready, although it had no fault of its own"
        if self.fault.harmless and report.answer != "yes":
            yield f"health at node {node} did not say yes"
        if not self.fault.diagnosed:
            return
        if report.answer == "yes":
            yield f"health at node {node} said yes"
        elif report.answer == "unknown" and is_bystander:
            yield f"health at node {node} gave no report"
        elif self.victims and not any(map(report.names, self.victims)):
            yield f"health at node {node} did not name node {' or '.join(map(str, self.victims))}"

    def judge_workload(self, workload: str, figures: dict[str, float], smoke_limit: float | None) -> Iterator[str]:
        fault = self.fault
        if not fault.prompt or workload in [f"mqtt-{node}" for node in self.victims]:
            return
        share = fault.prompt if workload in PAUSE_SECONDS else RESUMED_SHARE
        if not smoke_limit and figures["prompt"] < share:
            yield f"{workload} delivered {figures['prompt']:.1%} within a second, but needs {share:.0%}"
        if not fault.bounded or (workload == "kafka" and fault.silent):
            return
        pause, limit = max(figures["ack"], figures["delivery"]), smoke_limit or PAUSE_SECONDS.get(workload)
        if limit and pause > limit:
            yield f"{workload} paused for {pause:.1f} s, but the limit is {limit:.0f} s"
        if workload == "varve" and figures["failed"]:
            yield f"{figures['failed']} sends of {workload} failed"

    def read_logs(self) -> list[str]:
        return [Path(log).read_text(errors="replace") for _, _, log in self.machines.commands]

    def judge_roles(self, earlier_logs: list[str], earlier_epochs: list[int]) -> Iterator[str]:
        logged = "".join(now[len(before) :] for before, now in zip(earlier_logs, self.read_logs(), strict=True))
        events = {event: len(set(re.findall(pattern, logged))) for event, pattern in EVENTS.items()}
        moves = max(now - before for before, now in zip(earlier_epochs, self.load.ask("leader-epochs"), strict=True))
        print(" ", *(f"{event} {count}," for event, count in events.items()), f"leader epochs per partition {moves}")
        if self.fault.steady and (events["fences"] or events["marks"]):
            yield "a node was fenced or marked"
        if self.fault.harmless and events["elections"]:
            yield "a controller was elected"
        if self.fault.progresses and (found := re.search(r"node \d+ stalled.*|did not answer a heartbeat.*", logged)):
            yield f"a slow link counted as a broken one: {found[0]}"
        if self.fault.steady and max(events["elections"], moves) > MOVES:
            yield f"a role moved more than {MOVES} times"
