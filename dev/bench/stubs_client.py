# SPDX-License-Identifier: Apache-2.0
"""The Python clients of dev/bench/stubs: stubs_client.py produce|consume JOB. stubs_client.js does the same."""

import json
import os
import queue
import sys
import time
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from types import SimpleNamespace

import grpc
from kafka import KafkaConsumer, KafkaProducer
from varve.v1 import pubsub_service_pb2 as pb
from varve.v1.pubsub_service_pb2_grpc import PubSubServiceStub
from varve_client import OPTIONS

Batch = list[tuple[bytes, bytes]]
job = SimpleNamespace(**json.loads(sys.argv[2]))


def connect() -> PubSubServiceStub:
    return PubSubServiceStub(grpc.insecure_channel(os.environ["VARVE_ADDRESS"], OPTIONS))


def varve_sender() -> Callable[[Batch], None]:
    varve = connect()
    token = varve.OpenPublisher(pb.OpenPublisherRequest(topic=job.topic)).token

    def send(batch: Batch) -> None:
        nonlocal token
        records = [pb.Record(key=key, value=value) for key, value in batch]
        response = varve.Publish(pb.PublishRequest(topic=job.topic, token=token, records=records))
        if response.failed:
            sys.exit(f"{response.failed} records were refused")
        token = response.token

    return send


def kafka_sender() -> Callable[[Batch], None]:
    # With these settings only flush sends, so that each partition gets one batch, as with the other clients.
    batching = {"linger_ms": 1000, "batch_size": 1 << 19}
    producer = KafkaProducer(bootstrap_servers=job.servers.split(","), acks="all", enable_idempotence=True, **batching)

    def send(batch: Batch) -> None:
        futures = [producer.send(job.topic, key=key, value=value) for key, value in batch]
        producer.flush()
        if failure := next((future.exception for future in futures if future.failed()), None):
            raise failure

    return send


def varve_batches() -> Iterator[Sequence]:
    requests: queue.SimpleQueue[pb.ConsumeRequest] = queue.SimpleQueue()
    requests.put(pb.ConsumeRequest(group=job.topic, topics=[job.topic]))
    varve = connect()
    for response in varve.Consume(iter(requests.get, None)):
        if response.records:
            yield response.records
            requests.put(pb.ConsumeRequest(ack=response.ack))


def kafka_batches() -> Iterator[Sequence]:
    group = {"group_id": job.topic, "auto_offset_reset": "earliest"}
    consumer = KafkaConsumer(job.topic, bootstrap_servers=job.servers.split(","), **group)
    consumer.partitions_for_topic(job.topic)  # Without the metadata, it would join the group twice.
    while True:
        yield from consumer.poll(timeout_ms=1000).values()


def print_p99(latencies: list[float]) -> None:
    print(sorted(latencies)[len(latencies) * 99 // 100] * 1000, flush=True)


def produce(send: Callable[[Batch], None]) -> None:
    lines = Path(job.lines).read_bytes().split(b"\n")
    backlog = [(b"host-%d" % (n % 1000), lines[n % len(lines)]) for n in range(job.records)]
    send(backlog[: job.batch])  # This opens the connections.
    began = time.time()
    for start in range(job.batch, job.records, job.batch):
        send(backlog[start : start + job.batch])
    print((job.records - job.batch) / (time.time() - began), flush=True)

    input()
    began, latencies = time.time(), []
    while (sent := len(latencies)) < job.paced:
        time.sleep(max(0, began + sent / job.rate - time.time()))
        end = min(int((time.time() - began) * job.rate) + 1, sent + job.batch, job.paced)
        due = {n: began + n / job.rate for n in range(sent, max(end, sent + 1))}
        send([(b"%f" % at, lines[n % len(lines)]) for n, at in due.items()])  # The key is the time in seconds.
        now = time.time()
        latencies += [now - at for at in due.values()]
    print_p99(latencies)


def consume(batches: Iterator[Sequence]) -> None:
    untimed = count = len(next(batches))  # This joins the group.
    began = time.time()
    while count < job.records:
        count += sum(1 for record in next(batches) if record.key and record.value)
    print((count - untimed) / (time.time() - began), flush=True)

    latencies: list[float] = []
    while len(latencies) < job.paced:
        latencies += [time.time() - float(record.key) for record in next(batches)]
    print_p99(latencies)


if sys.argv[1] == "produce":
    produce(varve_sender() if job.system == "Varve" else kafka_sender())
else:
    consume(varve_batches() if job.system == "Varve" else kafka_batches())
