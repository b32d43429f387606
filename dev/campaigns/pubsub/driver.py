# SPDX-License-Identifier: Apache-2.0
"""Lets dev/campaigns/pubsub-run control the example's client file. driver.js and driver.go do the same.

publish TOPIC        Publishes the words of each input line as records without keys, and prints them as a consumer does.
consume TOPIC GROUP  Prints each record's value, and takes that many seconds. It fails if the value is not a number.
work TOPIC QUEUE     Does the same with jobs."""

import sys
import time

from varve_client import Publisher, Record, StoredRecord, consume, stop_on_signal, work


def handle(record: StoredRecord) -> None:
    print(record.value.decode(), flush=True)
    time.sleep(float(record.value))


match sys.argv[1:]:
    case ["publish", topic]:
        publisher = Publisher(topic)
        for values in map(str.split, sys.stdin):
            results = publisher.publish(Record(value=value.encode()) for value in values)
            for value, result in zip(values, results, strict=True):
                print(f"{result.partition}:{result.offset}  {value}", flush=True)
    case ["consume", topic, group]:
        consume(group, [topic], lambda record, *_: handle(record), stop_on_signal())
    case ["work", topic, queue]:
        work(queue, topic, lambda job: handle(job.record), stop_on_signal())
