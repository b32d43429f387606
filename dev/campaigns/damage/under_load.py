# SPDX-License-Identifier: Apache-2.0
"""The scenario `faults` of dev/campaigns/damage-run."""

import argparse
import contextlib
import itertools
import math
import random
import re
import subprocess
import time
from collections import Counter, defaultdict
from pathlib import Path
from typing import NamedTuple

from fill_clients import Kafka
from replicas import (
    DELETION,
    HEADER_BYTES,
    KINDS,
    PAYLOAD,
    TRUNCATION,
    Batch,
    Disks,
    NotWhole,
    offsets_at_risk,
    require_equal,
)
from stores import TieredVarve, directory_settings
from systems import Run, require, start

SEGMENTS = ("segment.bytes=65536", "min.insync.replicas=2")
COMPACTION = ("cleanup.policy=compact", "min.cleanable.dirty.ratio=0.1")
PLAIN, TRANSACTIONAL, TIERED, COMPACTED, DELETING = "orders", "payments", "archive", "customers", "sessions"
# AuditedLoad.java writes all of them but the last, whose tombstones are removed within seconds.
TOPICS = {
    PLAIN: (3, *SEGMENTS),
    TRANSACTIONAL: (3, *SEGMENTS),
    TIERED: (2, *SEGMENTS, "remote.storage.enable=true"),
    COMPACTED: (2, *SEGMENTS, *COMPACTION),
    DELETING: (1, "segment.bytes=4096", "min.insync.replicas=2", *COMPACTION, "delete.retention.ms=5000"),
}
# These groups commit once, so only the damaged logs of the internal topic have their offsets.
IDLE_GROUPS, IDLE_OFFSET = ("idle-a", "idle-b"), 7
KEYS_PER_ROUND = 200
FOREVER_MS = 2**62
# Nodes log the damage that they find as errors.
EXPECTED_ERRORS = ("damage", "hole", "no replica has the same batch")


class Partition(NamedTuple):
    topic: str
    number: int
    directory: str

    def is_compacted(self) -> bool:
        return self.topic not in (PLAIN, TRANSACTIONAL, TIERED)


class Fault(NamedTuple):
    node: int
    kind: str
    batch: Batch
    base_offset: int
    end_offset: float


class Nodes(TieredVarve):
    def environment(self, node: int) -> dict[str, object]:
        directory = self.run.directory
        return super().environment(node) | {"LD_PRELOAD": directory / "bad.so", "BAD_BLOCKS": directory / "bad"}

    def data(self, node: int) -> Path:
        return self.directory / f"node-{node}/data"


class Campaign:
    def __init__(self, run: Run, options: argparse.Namespace) -> None:
        self.run, self.options, self.choices = run, options, random.Random(options.seed)
        self.varve, self.disks = Nodes(run, "Varve", 3), Disks(run.directory / "bad")
        self.kinds: Counter[str] = Counter()
        self.topics: Counter[str] = Counter()
        self.kills = self.kills_with_holes = 0
        self.sessions: dict[bytes, bytes] = {}  # what DELETING must have
        self.numbers = itertools.count()

    def ask(self, command: str, *words: object) -> object:
        return self.run.ask(command, self.varve.bootstrap, *words)

    def begin(self) -> None:
        self.disks.bad_blocks.mkdir()
        source = Path(__file__).with_name("bad_blocks.c")
        subprocess.run(["cc", "-shared", "-fPIC", "-O2", "-o", self.run.directory / "bad.so", source], check=True)
        settings = {"scrub.interval.ms": 2000, "scrub.bytes.per.second": 256 << 20, "tail.cache.bytes": 1 << 20}
        settings["compaction.check.interval.ms"] = 2000
        self.varve.launch(settings | directory_settings(self.run.directory / "store"))
        start(self.run, self.varve)
        for topic, arguments in TOPICS.items():
            self.ask("create", topic, *arguments)
        self.ask("write", self.options.rate, self.options.seed, TIERED)
        for group in IDLE_GROUPS:
            self.run.wait(f"a commit of {group}", lambda group=group: self.commit(group))
        self.write_sessions()
        self.run.wait("sealed segments", lambda: min(self.ask("offsets", TRANSACTIONAL, "end")) > 100)
        for topic in {partition.topic for partition in self.committed()} - TOPICS.keys():
            self.ask("alter", topic, "segment.bytes=2048")

    def commit(self, group: str) -> bool:
        for node in self.varve.nodes:
            kafka = Kafka(self.varve.port(node, "kafka"), "damage-run")
            with kafka.socket, kafka.stream:
                kafka.find_coordinator(group)
                if not any(kafka.commit([group], PLAIN, 1, IDLE_OFFSET)):
                    return True
        return False

    def write_sessions(self) -> None:
        """Deletes half of the keys for ever, and adds new ones."""
        deleted = self.choices.sample(sorted(self.sessions), len(self.sessions) // 2)
        added = {b"key-%d" % next(self.numbers): b"v" * 100 for _ in range(KEYS_PER_ROUND)}
        lines = [key + b":\n" for key in deleted] + [b"%s:%s\n" % item for item in added.items()]
        command = ["kcat", "-q", "-P", "-Z", "-K:", "-b", self.varve.bootstrap, "-t", DELETING]
        command += ["-X", "enable.idempotence=true", "-X", "batch.num.messages=10"]
        subprocess.run(command, input=b"".join(lines), check=True)
        self.sessions = {key: value for key, value in self.sessions.items() if key not in deleted} | added

    def committed(self) -> dict[Partition, int]:
        """Returns the high watermark of each partition that has records."""
        ids = {
            name: id for id, name in re.findall(r"(?m)^(\S{22})=(\S+) ", (self.varve.data(1) / "topics").read_text())
        }
        ends: dict[Partition, int] = defaultdict(int)
        for node in self.varve.nodes:
            pattern = r'(?m)^varve_partition_high_watermark\{.*partition="(\d+)".*topic="([^"]+)".*\} (\d\S*)'
            for number, topic, value in re.findall(pattern, self.varve.get(node, "/metrics")):
                partition = Partition(topic, int(number), f"{ids[topic]}-{number}")
                ends[partition] = max(ends[partition], int(float(value)))
        return {partition: end for partition, end in sorted(ends.items()) if end}

    def read(self, partition: Partition, end_offset: int) -> dict[int, list[Batch]]:
        """Returns the batches of each replica, or raises NotWhole."""
        logs = {}
        for node in self.varve.nodes:
            log = self.varve.data(node) / "logs" / partition.directory
            logs[node] = self.disks.read(log, end_offset, from_zero=partition.topic != TIERED)
            if (log / "holes").exists():
                raise NotWhole(f"{log} has holes")
        require_equal(logs, partition.is_compacted())
        return logs

    def await_whole(self) -> dict[Partition, dict[int, list[Batch]]]:
        """Waits until the files of every replica have every committed batch."""
        ends, whole = self.committed(), {}
        deadline = time.monotonic() + self.options.repair_seconds
        while True:
            problems = []
            for partition in ends.keys() - whole.keys():
                try:
                    whole[partition] = self.read(partition, ends[partition])
                except (NotWhole, FileNotFoundError) as problem:
                    problems.append(f"\n  {partition.topic}-{partition.number}: {problem}")
            if not problems:
                self.run.wait("full ISRs", lambda: self.ask("in-sync"), 0.5)
                return dict(sorted(whole.items()))
            self.varve.check()
            require(time.monotonic() < deadline, f"after {self.options.repair_seconds} s:{''.join(problems)}")
            time.sleep(1)

    def plan(self, partition: Partition, logs: dict[int, list[Batch]], stopped: int) -> list[Fault]:
        """Chooses faults after which each batch keeps a copy, and a compacted log keeps a whole replica (H11)."""
        faults: list[Fault] = []
        nodes = self.choices.sample(list(logs), len(logs))
        for node in nodes[1:] if partition.is_compacted() else nodes * 2:
            kind = self.choices.choice(KINDS)
            batches = [batch for batch in logs[node] if len(batch.data) > HEADER_BYTES or kind != PAYLOAD]
            if not batches:
                continue
            batch = self.choices.choice(batches[-3:] if self.choices.random() < 0.2 else batches)
            is_sealed = batch.file != max(batch.file.parent.glob("*.log"), default=batch.file)
            if kind in (TRUNCATION, DELETION) and not is_sealed and node != stopped:
                kind = PAYLOAD if len(batch.data) > HEADER_BYTES else self.choices.choice(KINDS[1:3])
            fault = Fault(node, kind, batch, *offsets_at_risk(kind, batch, logs[node], is_sealed))
            if all(other.batch.file != batch.file for other in faults) and keeps_a_copy([*faults, fault]):
                faults.append(fault)
        return faults

    def inject(self, partition: Partition, fault: Fault) -> None:
        with contextlib.suppress(FileNotFoundError, IndexError):  # Compaction or retention has replaced the file.
            with fault.batch.file.open("rb") as file:
                file.seek(fault.batch.position)
                if file.read(len(fault.batch.data)) != fault.batch.data:
                    return
            self.disks.damage(fault.kind, fault.batch, self.choices)
            self.kinds[fault.kind] += 1
            self.topics[partition.topic] += 1
            with (self.run.directory / "faults.log").open("a") as log:
                where = f"offset {fault.batch.base_offset}, byte {fault.batch.position} of {fault.batch.file}"
                print(time.strftime("%T"), f"{partition.topic}-{partition.number}: {fault.kind} at {where}", file=log)

    def damage_all_local_copies(self, partition: Partition, logs: dict[int, list[Batch]]) -> None:
        """Only the remote store can repair this batch."""
        uploaded = self.ask("offsets", TIERED, "tiered")[partition.number]
        sealed = [{one.base_offset: one for one in log if one.file != log[-1].file} for log in logs.values()]
        offsets = [at for at, one in sealed[0].items() if one.end_offset <= uploaded and all(at in s for s in sealed)]
        for node, batches in zip(logs, sealed, strict=True) if offsets else ():
            self.inject(partition, Fault(node, PAYLOAD, batches[max(offsets)], 0, math.inf))

    def kill_during_repair(self, node: int) -> None:
        def has_holes() -> bool:
            return any((log / "holes").exists() for log in (self.varve.data(node) / "logs").iterdir())

        deadline = time.monotonic() + 10
        while not has_holes() and time.monotonic() < deadline:
            time.sleep(0.01)
        time.sleep(self.choices.uniform(0, 0.1))
        self.varve.kill(node)
        self.kills += 1
        self.kills_with_holes += has_holes()

    def round(self, whole: dict[Partition, dict[int, list[Batch]]]) -> None:
        """Damages all nodes at once, and kills one. While that is down, it also loses the ends of some logs."""
        victim, later = self.choices.choice(self.varve.nodes), []
        for partition, logs in whole.items():
            if partition.topic == TIERED and partition.number == 0:
                self.damage_all_local_copies(partition, logs)
                continue
            for fault in self.plan(partition, logs, victim):
                if fault.node == victim and fault.kind in (TRUNCATION, DELETION) and fault.end_offset == math.inf:
                    later.append((partition, fault))
                else:
                    self.inject(partition, fault)
        self.kill_during_repair(victim)
        for partition, fault in later:
            self.inject(partition, fault)
        self.varve.start(victim)
        self.write_sessions()
        self.verify(PLAIN, int(time.time() * 1000))  # These readers meet the holes.
        self.varve.await_ready()

    def verify(self, topic: str, until_ms: int = FOREVER_MS) -> int:
        return self.ask("verify", self.varve.servers("grpc"), topic, topic, until_ms)["all"]

    def check_sessions(self, whole: dict[Partition, dict[int, list[Batch]]]) -> None:
        (logs,) = (logs for partition, logs in whole.items() if partition.topic == DELETING)
        for node, log in logs.items():
            latest = dict(record for batch in log for record in batch.records())
            found = {key: value for key, value in latest.items() if value is not None}
            returned, lost = found.keys() - self.sessions.keys(), self.sessions.items() - found.items()
            require(not returned, f"node {node} has deleted keys of {DELETING}: {sorted(returned)[:5]}")
            require(not lost, f"node {node} has lost keys of {DELETING}: {sorted(dict(lost))[:5]}")

    def end(self) -> None:
        """Restarts all nodes, so that readers and coordinators get everything from the repaired files."""
        self.run.say(f"{self.ask('write-stop')} records were acknowledged")
        self.varve.shell("timeout 120 varve cluster health --watch=1s --exit-when-healthy", shown=False)
        require(self.varve.stop(), "a node did not stop in time")
        for node in self.varve.nodes:
            self.varve.shell(f"varve debug verify {self.varve.data(node)}", shown=False)
        self.varve.start()
        self.varve.await_ready()
        counts = {topic: self.verify(topic) for topic in TOPICS if topic != DELETING}
        self.run.say(f"both consumers read every record, with both isolation levels: {listed(counts)}")
        for group in IDLE_GROUPS:
            offsets = self.run.wait(f"the offsets of {group}", lambda group=group: [self.ask("committed", group)])[0]
            require(list(offsets.values()) == [IDLE_OFFSET], f"{group} has the offsets {offsets}, not {IDLE_OFFSET}")
        self.check_sessions(self.await_whole())
        self.varve.report_errors(*EXPECTED_ERRORS)


def keeps_a_copy(faults: list[Fault]) -> bool:
    return all(
        len({other.node for other in faults if other.base_offset <= fault.base_offset < other.end_offset}) < 3
        for fault in faults
    )


def listed(counts: dict[str, int]) -> str:
    return ", ".join(f"{count} {name}" for name, count in sorted(counts.items()))


def damage_under_load(run: Run, options: argparse.Namespace) -> None:
    campaign = Campaign(run, options)
    campaign.begin()
    whole, has_local_retention = campaign.await_whole(), False
    while campaign.kinds.total() < options.faults:
        # Until then, retention cannot hide a missing repair.
        if not has_local_retention and campaign.kinds.total() > options.faults / 2:
            has_local_retention = campaign.ask("alter", TIERED, "local.retention.bytes=524288")
        campaign.round(whole)
        whole = campaign.await_whole()
        campaign.check_sessions(whole)
        run.say(f"all replicas are whole after {campaign.kinds.total()} faults and {campaign.kills} kills")
    run.say(f"by kind: {listed(campaign.kinds)}")
    run.say(f"by topic: {listed(campaign.topics)}")
    run.say(f"{campaign.kills_with_holes} of {campaign.kills} killed nodes had open holes")
    campaign.end()
