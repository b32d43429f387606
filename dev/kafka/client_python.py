# SPDX-License-Identifier: Apache-2.0
"""What dev/kafka-clients has every client do, with kafka-python."""
import signal
import sys
import time

from kafka import KafkaConsumer, KafkaProducer, TopicPartition
from kafka.errors import KafkaError


def named(settings):
    """Kafka's own names and values, as this library has them."""
    values = {"none": None, "true": True}
    names = {"sasl.username": "sasl.plain.username", "sasl.password": "sasl.plain.password", "ssl.ca.location": "ssl.cafile"}
    pairs = ((names.get(name, name), value) for name, value in (one.split("=", 1) for one in settings))
    return {name.replace(".", "_"): int(value) if value.isdigit() else values.get(value, value) for name, value in pairs}


def write(servers, topic, first, count, per_second, *settings):
    producer = KafkaProducer(bootstrap_servers=servers.split(","), **named(settings))
    began = time.monotonic()
    sent = []
    for i in range(int(first), int(first) + int(count)):
        time.sleep(max(0, began + (i - int(first)) / int(per_second) - time.monotonic()))
        key = None if i % 10 == 3 else b"k%d" % i
        value = None if i % 10 == 7 else b"v%d" % i
        sent.append(producer.send(topic, key=key, value=value, headers=[("from", b"matrix")]))
    producer.flush(60)
    for one in sent:
        one.get(10)
    producer.close()


def consumer(servers, *topics, **settings):
    return KafkaConsumer(
        *topics,
        bootstrap_servers=servers.split(","),
        auto_offset_reset="earliest",
        enable_auto_commit=False,
        **settings,
    )


def read(servers, topic, by, start, *settings):
    reader = consumer(servers, **named(settings))
    places = [TopicPartition(topic, number) for number in reader.partitions_for_topic(topic)]
    ends = reader.end_offsets(places)
    reader.assign(places)
    at_time = reader.offsets_for_times({place: int(start) for place in places}) if by == "time" else {}
    for place in places:
        if by == "time":
            reader.seek(place, at_time[place].offset if at_time[place] else ends[place])
        else:
            reader.seek(place, min(int(start), ends[place]))
    while any(reader.position(place) < ends[place] for place in places):
        show(reader.poll(200))
    reader.close()


def join(servers, topic, group, *settings):
    """Until SIGTERM. What is committed was printed."""
    goes_on = [True]
    signal.signal(signal.SIGTERM, lambda *_: goes_on.clear())
    reader = consumer(servers, topic, group_id=group, **named(settings))
    while goes_on:
        records = reader.poll(200)
        show(records)
        try:
            if records:
                reader.commit()
        except KafkaError as error:
            print("not committed, comes again:", error, file=sys.stderr)
    reader.close()


def show(polled):
    for records in polled.values():
        for record in records:
            key, value = ((text or b"NULL").decode() for text in (record.key, record.value))
            headers = ",".join(f"{name}={text.decode()}" for name, text in record.headers)
            print(record.partition, record.offset, key, value, headers, flush=True)


{"write": write, "read": read, "join": join}[sys.argv[2]](sys.argv[1], *sys.argv[3:])
