# SPDX-License-Identifier: Apache-2.0
"""The load generator for the row librdkafka of dev/bench/peer. It has the commands of LogLoad.java that the row needs.

It uses the Python binding and not kcat, which maps a new buffer for every record that it reads."""

import json
import random
import sys
import time

VALUE_BYTES = 1024
VALUES = [random.Random(seed).randbytes(VALUE_BYTES) for seed in range(64)]
FLUSH_SECONDS = 60


class Writer:
    def __init__(self, options: dict[str, str]) -> None:
        from confluent_kafka import Producer  # If the package is missing, only this row fails.

        self.topic, self.records, self.failure = options["topic"], 0, None
        # The binding then calls Python only for a record that has failed. librdkafka keeps all its defaults.
        reports = {"delivery.report.only.error": True, "on_delivery": self.failed}
        self.producer = Producer({"bootstrap.servers": options["servers"], **reports})

    def failed(self, error: object, _: object) -> None:
        self.failure = self.failure or error

    def prime(self, partitions: int) -> None:
        """Writes one record to each partition, so that connections, metadata and files exist before the measurement."""
        for partition in range(partitions):
            self.producer.produce(self.topic, VALUES[0], partition=partition)
        self.records += partitions
        self.flush()

    def send_at_full_speed(self, seconds: float, max_bytes: int) -> dict[str, float]:
        send, topic, records = self.producer.produce, self.topic, 0
        began = time.monotonic()
        while time.monotonic() - began < seconds and records * VALUE_BYTES < max_bytes and self.failure is None:
            try:
                for value in VALUES:
                    send(topic, value)
                    records += 1
                self.producer.poll(0)
            except BufferError:  # The queue is full until the next acknowledgement.
                self.producer.poll(0.005)
        self.records += records
        self.flush()
        return {"duration": time.monotonic() - began, "records": records, "bytes": records * VALUE_BYTES}

    def flush(self) -> None:
        if left := self.producer.flush(FLUSH_SECONDS):
            raise RuntimeError(f"{left} records were not acknowledged within {FLUSH_SECONDS} s")
        if self.failure is not None:
            raise RuntimeError(f"a record failed: {self.failure}")


def main() -> None:
    writer = None
    for line in sys.stdin:
        command, *words = line.rstrip("\n").split("\t")
        options = dict(word.split("=", 1) for word in words)
        result = {}
        try:
            match command:
                case "writer":
                    writer = Writer(options)
                    writer.prime(int(options["partitions"]))
                case "produce":
                    result = writer.send_at_full_speed(int(options["millis"]) / 1000, int(options["bytes"]))
                case "close":
                    result = {"sent": writer.records if writer else 0}
                    if writer:
                        del writer.producer  # Its callback refers to the writer, so it would stay connected.
                    writer = None
                case "threads":
                    pass  # The kernel's names are complete.
                case _:
                    raise ValueError(f"there is no command {command}")
            print("result", json.dumps(result), sep="\t", flush=True)
        except Exception as error:
            print("error", repr(error), sep="\t", flush=True)


if __name__ == "__main__":
    main()
