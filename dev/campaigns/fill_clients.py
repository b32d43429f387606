# SPDX-License-Identifier: Apache-2.0
"""The Kafka and MQTT requests of fill-node and large-log-run. Client libraries cannot take thousands of new
identities a second. An error is a text, which is empty for success."""

import socket
import time
from contextlib import ExitStack
from functools import reduce
from struct import pack, unpack_from
from typing import BinaryIO

CRC32C = [reduce(lambda crc, _: crc >> 1 ^ 0x82F63B78 * (crc & 1), range(8), byte) for byte in range(256)]


def text(value: str) -> bytes:
    return pack(">h", len(value)) + value.encode()


def array(items: list[bytes]) -> bytes:
    return pack(">i", len(items)) + b"".join(items)


def varint(value: int) -> bytes:
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + varint(value >> 7)


def sized(data: bytes) -> bytes:
    return varint(2 * len(data)) + data


def batch(records: list[tuple[bytes, int | None]], producer: int = -1, sequence: int = 0, now: int = 0) -> bytes:
    """Builds a record batch from values and their due times. `now` replaces the clock, in milliseconds."""
    now, identity = now or int(time.time() * 1000), (producer, 0, sequence) if producer >= 0 else (-1, -1, -1)
    body = pack(">hiqqqhii", 0, len(records) - 1, now, now, *identity, len(records))
    for delta, (value, due) in enumerate(records):
        headers = b"\2" + sized(b"varve.deliver.at") + sized(b"%d" % due) if due else b"\0"
        body += sized(b"\0\0" + varint(2 * delta) + b"\1" + sized(value) + headers)
    crc = 0xFFFFFFFF
    for byte in body:
        crc = CRC32C[(crc ^ byte) & 255] ^ crc >> 8
    return pack(">qiibI", 0, len(body) + 9, -1, 2, crc ^ 0xFFFFFFFF) + body


def read(stream: BinaryIO, size: int) -> bytes:
    data = stream.read(size)
    if len(data) < size:
        raise ConnectionError("the node closed a connection")
    return data


def error(code: int, message: bytes = b"") -> str:
    return f"error {code} {message.decode()}".strip() if code else ""


class Kafka:
    """One connection. The requests of one call are pipelined, and each names a single topic."""

    def __init__(self, port: int, client: str) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=120)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.stream = self.socket.makefile("rb")
        self.client = text(client)

    def call(self, key: int, version: int, bodies: list[bytes]) -> list[bytes]:
        header = pack(">hhi", key, version, 0) + self.client
        self.socket.sendall(b"".join(pack(">i", len(header) + len(body)) + header + body for body in bodies))
        return [read(self.stream, int.from_bytes(read(self.stream, 4)))[4:] for _ in bodies]

    def create(self, topic: str, partitions: int, configs: dict[str, str] | None = None) -> str:
        settings = array([text(name) + text(value) for name, value in (configs or {}).items()])
        body = array([text(topic) + pack(">ihi", partitions, 1, 0) + settings]) + pack(">i?", 60_000, False)
        answer = self.call(19, 2, [body])[0][10 + len(topic) :]
        return error(unpack_from(">h", answer)[0], answer[4:])

    def producer_ids(self, count: int) -> list[int]:
        answers = [unpack_from(">hq", answer, 4) for answer in self.call(22, 1, [pack(">hi", -1, 60_000)] * count)]
        return [producer for code, producer in answers if code == 0]

    def produce(self, topic: str, requests: list[tuple[bytes, list[int]]], acks: int = -1) -> list[dict[int, str]]:
        """Sends each batch to its partitions, and returns its errors by partition."""
        start = pack(">hhii", -1, acks, 30_000, 1) + text(topic)
        bodies = [start + array([pack(">ii", one, len(data)) + data for one in to]) for data, to in requests]
        results = []
        for answer, (_, partitions) in zip(self.call(0, 8, bodies), requests, strict=True):
            at, errors = 10 + len(topic), {}
            for _ in partitions:
                partition, code, invalid_records, length = unpack_from(">ih24xih", answer, at)
                if invalid_records:
                    raise RuntimeError(f"a record is invalid: {answer!r}")
                at += 36 + max(0, length)
                if code:
                    errors[partition] = error(code, answer[at - max(0, length) : at])
            results.append(errors)
        return results

    def fetch(self, topic: str, offset: int) -> bytes:
        """Returns the response with the batch at an offset of partition 0."""
        body = pack(">iiiibi", -1, 500, 1, 1, 0, 1) + text(topic) + array([pack(">iqi", 0, offset, 1)])
        return self.call(1, 4, [body])[0]

    def find_coordinator(self, group: str) -> None:
        self.call(10, 0, [text(group)])

    def commit(self, groups: list[str], topic: str, partitions: int, offset: int) -> list[str]:
        offsets = array([text(topic) + array([pack(">iqh", one, offset, 0) for one in range(partitions)])])
        answers = self.call(8, 2, [text(group) + pack(">ihq", -1, 0, -1) + offsets for group in groups])
        return [error(unpack_from(">h", answer, len(answer) - 2)[0]) for answer in answers]

    def committed(self, group: str, topic: str) -> int:
        answer = self.call(9, 1, [text(group) + array([text(topic) + array([pack(">i", 0)])])])[0]
        return unpack_from(">q", answer, 14 + len(topic))[0]


def mqtt_packet(kind: int, body: bytes) -> bytes:
    return bytes([kind]) + varint(len(body)) + body


def mqtt_read(stream: BinaryIO) -> bytes:
    """Returns the body of the next packet, which is below 16 KiB."""
    size = read(stream, 2)[1]
    return read(stream, size if size < 128 else size - 128 + 128 * read(stream, 1)[0])


def mqtt_sessions(port: int, clients: list[str], resume: bool = False) -> list[str]:
    """Leaves a persistent MQTT 5 session with one subscription for each client id, or resumes it."""
    errors = {}
    with ExitStack() as stack:
        streams = {}
        for client in clients:
            connection = stack.enter_context(socket.create_connection(("127.0.0.1", port), timeout=120))
            connection.sendall(mqtt_packet(0x10, text("MQTT") + pack(">BBHBBI", 5, 0, 0, 5, 17, 86_400) + text(client)))
            streams[client] = connection, stack.enter_context(connection.makefile("rb"))
        for client, (connection, stream) in streams.items():
            connack = mqtt_read(stream)
            if connack[1]:
                errors[client] = error(connack[1], connack[connack.find(b"\x1f", 3) + 3 :])
            elif resume and not connack[0]:
                raise RuntimeError(f"the MQTT session {client} is lost")
            else:
                connection.sendall(mqtt_packet(0x82, b"\0\1\0" + text(f"devices/{client}/commands") + b"\1"))
        for client, (connection, stream) in streams.items():
            if client not in errors:
                reason = mqtt_read(stream)[-1]
                errors[client] = error(reason, b"for the subscription") if reason > 2 else ""
                connection.sendall(mqtt_packet(0xE0, b""))
    return [errors[client] for client in clients]
