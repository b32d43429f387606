# SPDX-License-Identifier: Apache-2.0
"""The clients of the unattended soak and of clock-run, which remember what the cluster has promised them."""

import math
import random
import socket
import time
from collections import Counter
from dataclasses import dataclass
from functools import partial
from struct import pack

from clocked import DAY, TIMEOUT_SECONDS, ClockedNodes, require
from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, Message, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from fill_clients import mqtt_packet, mqtt_read, mqtt_sessions, text

IDEMPOTENT = {"enable.idempotence": True}
# Cluster time may differ from a correct clock by a second (K3), and a clock's correction takes effect a second late.
TOLERANCE_SECONDS = 5


def create_topic(
    nodes: ClockedNodes, name: str, partitions: int, configs: dict[str, object], replicas: list[int] | None = None
) -> None:
    texts = {key: str(value) for key, value in configs.items()}
    if replicas:
        topic = NewTopic(name, partitions, replica_assignment=[replicas] * partitions, config=texts)
    else:
        topic = NewTopic(name, partitions, len(nodes.nodes), config=texts)
    admin = AdminClient(nodes.kafka({}))
    admin.create_topics([topic], operation_timeout=60, request_timeout=TIMEOUT_SECONDS)[name].result()


@dataclass
class Record:
    sent: float
    acknowledged: float = math.inf
    is_hidden: bool = False  # while no commit of its transaction has been requested


class Stream:
    """A topic of numbered records, which must stay for its retention. One thread may write while another audits."""

    def __init__(
        self,
        nodes: ClockedNodes,
        name: str,
        retention_seconds: int = DAY,
        configs: dict[str, object] | None = None,
        settings: dict[str, object] = IDEMPOTENT,
        partitions: int = 2,
    ) -> None:
        self.nodes, self.name, self.retention_seconds, self.partitions = nodes, name, retention_seconds, partitions
        times = {"retention.ms": retention_seconds * 1000, "segment.ms": retention_seconds * 1000 // 6}
        create_topic(nodes, name, partitions, {"segment.bytes": 64 << 10} | times | (configs or {}))
        self.settings = nodes.kafka({"acks": "all", "message.timeout.ms": 2 * TIMEOUT_SECONDS * 1000} | settings)
        self.producer = Producer(self.settings)
        self.records: list[Record] = []
        self.refusals: list[str] = []
        self.read_back: set[int] = set()
        self.expired: set[int] = set()
        self.duplicates: set[int] = set()

    def value(self, number: int) -> bytes:
        return b"%d:" % number + random.Random(f"{self.name}{number}").randbytes(40).hex().encode()

    def write(self, count: int, clock_offset_seconds: int = 0) -> None:
        for _ in range(count):
            number, record = len(self.records), Record(time.time())
            self.records.append(record)
            self.send(number, int((record.sent + clock_offset_seconds) * 1000))
        self.producer.poll(0)

    def send(self, number: int, timestamp: int) -> None:
        where = {"partition": number % self.partitions, "timestamp": timestamp}
        self.producer.produce(self.name, self.value(number), on_delivery=partial(self.delivered, number), **where)

    def delivered(self, number: int, error: KafkaError | None, _: Message) -> None:
        if error:
            self.refusals.append(error.str())
        else:
            self.records[number].acknowledged = time.time()

    def flush(self) -> None:
        require(not self.producer.flush(TIMEOUT_SECONDS), f"{self.name} has taken no records for {TIMEOUT_SECONDS} s")

    def acknowledged(self) -> list[int]:
        return [number for number, record in enumerate(list(self.records)) if record.acknowledged < math.inf]

    def read(self) -> list[Message]:
        """Returns the committed records, from the log start offset to the end of each partition."""
        settings = {"group.id": "audit", "enable.auto.commit": False, "enable.partition.eof": True, "check.crcs": True}
        consumer = Consumer(self.nodes.kafka(settings | {"auto.offset.reset": "earliest", "fetch.wait.max.ms": 20}))
        consumer.assign([TopicPartition(self.name, one, OFFSET_BEGINNING) for one in range(self.partitions)])
        messages, ended, error, deadline = {}, set(), None, time.monotonic() + TIMEOUT_SECONDS
        while len(ended) < self.partitions:
            require(time.monotonic() < deadline, f"{self.name} was not read within {TIMEOUT_SECONDS} s: {error}")
            if (message := consumer.poll(1)) is None:
                self.nodes.check()
            elif not message.error():
                messages[message.partition(), message.offset()] = message
            elif message.error().code() == KafkaError._PARTITION_EOF:
                ended.add(message.partition())
            else:
                error = message.error()
        consumer.close()
        return list(messages.values())

    def number_of(self, message: Message) -> int:
        prefix = message.value().partition(b":")[0]
        number = int(prefix) if prefix.isdigit() else math.inf
        where = f"{self.name}/{message.partition()} at offset {message.offset()}"
        require(number < len(self.records) and message.value() == self.value(number), f"{where} has a damaged record")
        require(not self.records[number].is_hidden, f"{where} has a record that was never committed")
        return number

    def may_have_expired(self, number: int, now: float, jumps: list[tuple[float, float]]) -> bool:
        """A jump of all clocks can halve the lifetime of a record that lives through it (K5)."""
        sent = self.records[number].sent
        lifetime = self.retention_seconds / (2 if any(sent < end and start < now for start, end in jumps) else 1)
        return now - sent > lifetime - min(TOLERANCE_SECONDS, lifetime / 2)

    def audit(self, jumps: list[tuple[float, float]]) -> list[Message]:
        """Reads the whole topic, and fails if a record is lost. `jumps` has the times when all clocks were wrong."""
        due, messages = self.acknowledged(), self.read()
        now, numbers = time.time(), [self.number_of(message) for message in messages]
        if self.settings.get("enable.idempotence"):
            for partition in range(self.partitions):
                sequence = [number for number in numbers if number % self.partitions == partition]
                require(
                    sequence == sorted(set(sequence)), f"{self.name}/{partition} has duplicated or reordered records"
                )
        self.duplicates |= {number for number, count in Counter(numbers).items() if count > 1}
        self.read_back |= set(numbers)
        missing = set(due) - set(numbers)
        lost = {number for number in missing if not self.may_have_expired(number, now, jumps)}
        if lost and "transactional.id" in self.settings:  # A commit is acknowledged before its markers are written.
            self.nodes.until(f"the commits of {self.name}", lambda: lost <= set(map(self.number_of, self.read())))
        elif lost:
            age = f"the newest after {now - self.records[max(lost)].sent:.0f} s of {self.retention_seconds} s"
            require(False, f"{self.name} has lost {len(lost)} of {len(due)} acknowledged records, {age}")
        self.expired |= missing - lost
        return messages


class Transactions(Stream):
    def __init__(self, nodes: ClockedNodes, name: str, timeout_seconds: int) -> None:
        timeouts = dict.fromkeys(("transaction.timeout.ms", "message.timeout.ms"), timeout_seconds * 1000)
        super().__init__(nodes, name, settings=IDEMPOTENT | timeouts | {"transactional.id": name})
        self.is_initialized, self.first = False, 0
        self.outcomes: Counter[str] = Counter()

    def send(self, number: int, timestamp: int) -> None:
        self.records[number].is_hidden = True
        super().send(number, timestamp)

    def delivered(self, number: int, error: KafkaError | None, _: Message) -> None:
        """Only a commit acknowledges a record."""

    def begin(self, count: int) -> None:
        """Writes records, and leaves their transaction open. Raises KafkaException."""
        self.first = len(self.records)
        if not self.is_initialized:
            self.producer = Producer(self.settings)
            self.producer.init_transactions(TIMEOUT_SECONDS)
            self.is_initialized = True
        self.producer.begin_transaction()
        self.write(count)
        self.flush()

    def end(self, commits: bool) -> None:
        """Raises KafkaException if the outcome is unknown."""
        for record in self.records[self.first :]:
            record.is_hidden = not commits
        (self.producer.commit_transaction if commits else self.producer.abort_transaction)(TIMEOUT_SECONDS)
        for record in self.records[self.first :] if commits else ():
            record.acknowledged = time.time()
        self.outcomes["committed" if commits else "aborted"] += 1

    def give_up(self) -> None:
        """The next transaction gets a new producer, which ends this one."""
        self.is_initialized = False
        self.outcomes["failed"] += 1


class Table(Stream):
    """A compacted topic. Record N sets the key N modulo KEYS, or deletes it. The first keys are never written again."""

    KEYS = 30

    def __init__(self, nodes: ClockedNodes, name: str, tombstone_seconds: int, segment_seconds: int) -> None:
        configs = {"cleanup.policy": "compact", "min.cleanable.dirty.ratio": 0.01, "segment.ms": segment_seconds * 1000}
        super().__init__(nodes, name, tombstone_seconds, configs | {"delete.retention.ms": tombstone_seconds * 1000})

    def key(self, number: int) -> int:
        return number % self.KEYS + (self.KEYS if number >= 2 * self.KEYS else 0)

    def is_tombstone(self, number: int) -> bool:
        return number >= self.KEYS and number % 7 < 2

    def send(self, number: int, timestamp: int) -> None:
        value, key = None if self.is_tombstone(number) else self.value(number), b"%d" % self.key(number)
        where = {"partition": self.key(number) % self.partitions, "timestamp": timestamp}
        headers = {"number": b"%d" % number}
        self.producer.produce(
            self.name, value, key, on_delivery=partial(self.delivered, number), headers=headers, **where
        )

    def number_of(self, message: Message) -> int:
        return super().number_of(message) if message.value() else int(dict(message.headers())["number"])

    def audit(self, jumps: list[tuple[float, float]]) -> list[Message]:
        """Each key must have its latest acknowledged record or a later one. Only a tombstone may have expired."""
        due, messages = {self.key(number): number for number in self.acknowledged()}, self.read()
        now, found = time.time(), {int(message.key()): self.number_of(message) for message in messages}
        self.read_back |= set(map(self.number_of, messages))
        written = len(self.records)
        for key, number in due.items():
            # Compaction may have replaced the record with one beyond the end of the read.
            is_replaced = any(self.key(later) == key for later in range(number + 1, written))
            if key not in found and self.is_tombstone(number) and self.may_have_expired(number, now, jumps):
                self.expired.add(number)
            elif found.get(key, -1) < number and not is_replaced:
                what = "tombstone" if self.is_tombstone(number) else "value"
                require(False, f"{self.name} has lost the {what} of key {key}: record {found.get(key)}, not {number}")
        return messages


class Absentees:
    """Idle groups with committed offsets, and offline MQTT sessions that each have a message waiting."""

    GROUPS = [f"idle-{number}" for number in range(6)]
    DEVICES = [f"device-{number}" for number in range(6)]
    OFFSET = 1

    def __init__(self, nodes: ClockedNodes, topic: str) -> None:
        self.nodes, self.topic = nodes, topic
        for group in self.GROUPS:
            consumer = Consumer(nodes.kafka({"group.id": group, "enable.auto.commit": False}))
            nodes.until(f"a commit of {group}", partial(self.commit, consumer))
            consumer.close()
        nodes.until("the MQTT sessions", lambda: not any(mqtt_sessions(nodes.port(1, "mqtt"), self.DEVICES)))
        producer = Producer(nodes.kafka(IDEMPOTENT | {"partitioner": "murmur2"}))
        for device in self.DEVICES:
            producer.produce("mqtt", f"wake {device}", f"devices/{device}/commands")
        require(not producer.flush(TIMEOUT_SECONDS), "the messages for the MQTT sessions were not acknowledged")

    def commit(self, consumer: Consumer) -> bool:
        try:
            offsets = consumer.commit(offsets=[TopicPartition(self.topic, 0, self.OFFSET)], asynchronous=False)
        except KafkaException as failure:
            raise OSError(failure) from failure
        return not offsets[0].error

    def audit_groups(self) -> None:
        lost = []
        for group in self.GROUPS:
            consumer = Consumer(self.nodes.kafka({"group.id": group, "enable.auto.commit": False}))
            if consumer.committed([TopicPartition(self.topic, 0)], TIMEOUT_SECONDS)[0].offset != self.OFFSET:
                lost.append(group)
            consumer.close()
        require(not lost, f"the idle groups {', '.join(lost)} have lost their offsets")

    def audit_sessions(self) -> None:
        for device in self.DEVICES:
            self.nodes.until(f"the message of the MQTT session {device}", partial(self.has_message, device))

    def has_message(self, device: str) -> bool:
        """Resumes a session, and leaves its message unacknowledged for the next audit."""
        address = ("127.0.0.1", self.nodes.port(1, "mqtt"))
        with socket.create_connection(address, timeout=60) as connection, connection.makefile("rb") as stream:
            connection.sendall(mqtt_packet(0x10, text("MQTT") + pack(">BBHBBI", 5, 0, 0, 5, 17, DAY) + text(device)))
            is_present, refusal = mqtt_read(stream)[:2]
            if refusal:
                return False
            require(is_present, f"the MQTT session {device} is lost")
            message = mqtt_read(stream)
            require(message.endswith(f"wake {device}".encode()), f"{device} received {message!r}")
            connection.sendall(mqtt_packet(0xE0, b""))
        return True
