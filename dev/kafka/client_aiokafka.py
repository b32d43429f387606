# SPDX-License-Identifier: Apache-2.0
"""The aiokafka driver of dev/kafka-clients. README.md in this directory describes the commands."""

import asyncio
import os
import signal
import ssl
import sys
import time
from typing import Any

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, ConsumerRecord, TopicPartition


def options(servers: str, settings: tuple[str, ...]) -> dict[str, Any]:
    """Translates librdkafka's names and values to aiokafka's keyword arguments."""
    values = {"none": None, "true": True}
    named: dict[str, Any] = {"bootstrap_servers": servers}
    for name, value in (setting.split("=", 1) for setting in settings):
        if name == "ssl.ca.location":
            named["ssl_context"] = ssl.create_default_context(cafile=value)
            named["ssl_context"].verify_flags |= ssl.VERIFY_X509_STRICT  # The default from Python 3.13 on.
        elif name in ("sasl.username", "sasl.password"):
            named[name.replace(".", "_plain_")] = value
        else:
            named[name.replace(".", "_")] = int(value) if value.isdigit() else values.get(value, value)
    return named


async def write(servers: str, topic: str, first: str, count: str, per_second: str, *settings: str) -> None:
    named = options(servers, settings)
    transactional_id = named.get("transactional_id")
    async with AIOKafkaProducer(**named) as producer:
        if transactional_id:
            await producer.begin_transaction()
            await producer.send_offsets_to_transaction({TopicPartition(topic, 0): int(first)}, transactional_id)
        began = time.monotonic()
        sent = []
        for i in range(int(first), int(first) + int(count)):
            if str(i) == os.environ.get("PAUSE_BEFORE"):
                await asyncio.gather(*sent)
                print("paused", flush=True)
                await asyncio.to_thread(sys.stdin.readline)
            await asyncio.sleep(began + (i - int(first)) / int(per_second) - time.monotonic())
            key = None if i % 10 == 3 else b"k%d" % i
            value = None if i % 10 == 7 else b"v%d" % i
            sent.append(await producer.send(topic, key=key, value=value, headers=[("from", b"matrix")]))
        await asyncio.gather(*sent)
        if transactional_id:
            await (producer.abort_transaction() if "ABORT" in os.environ else producer.commit_transaction())


async def read(servers: str, topic: str, by: str, start: str, *settings: str) -> None:
    async with AIOKafkaConsumer(topic, **options(servers, settings)) as consumer:
        partitions = [TopicPartition(topic, number) for number in consumer.partitions_for_topic(topic)]
        ends = await consumer.end_offsets(partitions)
        if by == "time":
            found = await consumer.offsets_for_times(dict.fromkeys(partitions, int(start)))
            starts = {one: found[one].offset if found[one] else ends[one] for one in partitions}
        else:
            starts = {one: min(int(start), ends[one]) for one in partitions}
        for partition, offset in starts.items():
            consumer.seek(partition, offset)
        while any([await consumer.position(one) < ends[one] for one in partitions]):
            show(await consumer.getmany(timeout_ms=200))


async def join(servers: str, topic: str, group: str, *settings: str) -> None:
    stopped = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stopped.set)
    named = options(servers, settings)
    async with AIOKafkaConsumer(topic, group_id=group, auto_offset_reset="earliest", **named) as consumer:
        while not stopped.is_set():
            show(await consumer.getmany(timeout_ms=200))


def show(polled: dict[TopicPartition, list[ConsumerRecord]]) -> None:
    for records in polled.values():
        for record in records:
            key, value = ((text or b"NULL").decode() for text in (record.key, record.value))
            headers = ",".join(f"{name}={text.decode()}" for name, text in record.headers)
            print(record.partition, record.offset, key, value, headers, flush=True)


asyncio.run({"write": write, "read": read, "join": join}[sys.argv[2]](sys.argv[1], *sys.argv[3:]))
