# SPDX-License-Identifier: Apache-2.0
"""What dev/kafka-clients has every client do, with confluent-kafka, which is librdkafka."""
import os
import signal
import sys
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition


def write(servers, topic, first, count, per_second, *settings):
    failures = []
    producer = Producer({"bootstrap.servers": servers, **dict(one.split("=", 1) for one in settings)})
    transactional_id = dict(one.split("=", 1) for one in settings).get("transactional.id")
    if transactional_id:
        producer.init_transactions(60)
        producer.begin_transaction()
        group = consumer(servers, transactional_id, *(one for one in settings if "transactional.id" not in one))
        producer.send_offsets_to_transaction([TopicPartition(topic, 0, int(first))], group.consumer_group_metadata(), 60)
        group.close()
    began = time.monotonic()
    for i in range(int(first), int(first) + int(count)):
        if str(i) == os.environ.get("PAUSE_BEFORE"):
            producer.flush(60)
            print("paused", flush=True)
            sys.stdin.readline()
        time.sleep(max(0, began + (i - int(first)) / int(per_second) - time.monotonic()))
        producer.produce(
            topic,
            key=None if i % 10 == 3 else f"k{i}",
            value=None if i % 10 == 7 else f"v{i}",
            headers=[("from", b"matrix")],
            on_delivery=lambda error, record: failures.append(error) if error else None,
        )
        producer.poll(0)
    if producer.flush(60) or failures:
        sys.exit(f"{len(failures)} not written, the first for {failures[:1]}")
    if transactional_id:
        (producer.abort_transaction if "ABORT" in os.environ else producer.commit_transaction)(60)


def consumer(servers, group, *settings):
    return Consumer({
        "bootstrap.servers": servers,
        "group.id": group,
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
        **dict(one.split("=", 1) for one in settings),
    })


def read(servers, topic, by, start, *settings):
    reader = consumer(servers, "unused", *settings)
    places = [TopicPartition(topic, number) for number in reader.list_topics(topic, 10).topics[topic].partitions]
    ends = {place.partition: reader.get_watermark_offsets(place, 10)[1] for place in places}
    if by == "time":
        places = reader.offsets_for_times([TopicPartition(topic, place.partition, int(start)) for place in places], 10)
    else:
        places = [TopicPartition(topic, place.partition, int(start)) for place in places]
    places = [place for place in places if 0 <= place.offset < ends[place.partition]]
    reader.assign(places)
    missing = {place.partition for place in places}
    while missing:
        record = next_record(reader)
        if record is not None and record.offset() < ends[record.partition()]:
            show(record)
            if record.offset() == ends[record.partition()] - 1:
                missing.remove(record.partition())
    reader.close()


def join(servers, topic, group, *settings):
    """Until SIGTERM. What is committed was printed."""
    goes_on = [True]
    signal.signal(signal.SIGTERM, lambda *_: goes_on.clear())
    reader = consumer(servers, group, *settings)
    reader.subscribe([topic])
    while goes_on:
        record = next_record(reader)
        if record is not None:
            show(record)
            try:
                reader.commit(record, asynchronous=False)
            except KafkaException as error:
                print("not committed, comes again:", error, file=sys.stderr)
    reader.close()


def next_record(reader):
    record = reader.poll(0.2)
    if record is not None and record.error():
        print(record.error(), file=sys.stderr)
        return None
    return record


def show(record):
    key, value = ((text or b"NULL").decode() for text in (record.key(), record.value()))
    headers = ",".join(f"{name}={text.decode()}" for name, text in record.headers() or [])
    print(record.partition(), record.offset(), key, value, headers, flush=True)


{"write": write, "read": read, "join": join}[sys.argv[2]](sys.argv[1], *sys.argv[3:])
