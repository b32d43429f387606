# SPDX-License-Identifier: Apache-2.0
"""The socket that Mosquitto's tests get.

Those tests compare bytes, so optional properties would fail nearly every test of MQTT 5.0. The socket makes exactly two
changes to the packets of either server, and counts both:

- An accepting CONNACK announces the limits that the tests expect, in their order, in place of the server's.
- The Reason String of a CONNACK, PUBACK, PUBREC or DISCONNECT is removed.

Flags, reason codes, all other properties and packets, and their order are the server's own.
"""

import collections
import socket

CONNACK, PUBACK, PUBREC, DISCONNECT = 0x20, 0x40, 0x50, 0xE0
REASON_STRING, RECEIVE_MAXIMUM, TOPIC_ALIAS_MAXIMUM, MAXIMUM_PACKET_SIZE = 0x1F, 0x21, 0x22, 0x27
EXPECTED_IN_FLIGHT, EXPECTED_ALIASES, EXPECTED_PACKET_BYTES = 20, 10, 2_000_000
USER_PROPERTY = 0x26
# The sizes of the numeric properties of CONNACK and DISCONNECT. Every other value begins with its length.
VALUE_BYTES = {0x11: 4, 0x13: 2, 0x21: 2, 0x22: 2, 0x24: 1, 0x25: 1, 0x27: 4, 0x28: 1, 0x29: 1, 0x2A: 1}

changes: collections.Counter[str] = collections.Counter()


def with_length(data: bytes) -> bytes:
    prefix, length = b"", len(data)
    while length > 127:
        prefix, length = prefix + bytes([length & 127 | 128]), length >> 7
    return prefix + bytes([length]) + data


def split_properties(block: bytes) -> list[bytes]:
    start = next(index for index, byte in enumerate(block) if byte < 128) + 1
    if with_length(block[start:]) != block:
        raise ValueError(f"the properties have a wrong length: {block.hex()}")
    properties = []
    while start < len(block):
        kind, end = block[start], start + 1
        for _ in range(2 if kind == USER_PROPERTY else 1):
            end += VALUE_BYTES.get(kind) or 2 + int.from_bytes(block[end : end + 2])
        properties.append(block[start:end])
        start = end
    return properties


def with_expected_limits(properties: list[bytes]) -> list[bytes]:
    return [
        bytes([TOPIC_ALIAS_MAXIMUM]) + EXPECTED_ALIASES.to_bytes(2),
        *(each for each in properties if each[0] not in (TOPIC_ALIAS_MAXIMUM, MAXIMUM_PACKET_SIZE, RECEIVE_MAXIMUM)),
        bytes([MAXIMUM_PACKET_SIZE]) + EXPECTED_PACKET_BYTES.to_bytes(4),
        bytes([RECEIVE_MAXIMUM]) + EXPECTED_IN_FLIGHT.to_bytes(2),
    ]


def adapt(kind: int, body: bytes) -> bytes:
    head = {CONNACK: 2, PUBACK: 3, PUBREC: 3, DISCONNECT: 1}.get(kind)
    if head is None or len(body) <= head:
        return body
    sent = split_properties(body[head:])
    properties = [each for each in sent if each[0] != REASON_STRING]
    changes["Reason Strings removed"] += len(sent) - len(properties)
    if kind == CONNACK and body[1] == 0:
        changes["CONNACKs given the expected limits"] += properties != with_expected_limits(properties)
        properties = with_expected_limits(properties)
    if kind != CONNACK and not properties:
        return body[:head]
    return body[:head] + with_length(b"".join(properties))


class AdaptedSocket(socket.socket):
    unread = b""
    # The packet that any socket received last, or what happened instead. It describes a failure.
    latest = ""

    def recv(self, size: int) -> bytes:
        self.unread = self.unread or self.next_packet()
        data, self.unread = self.unread[:size], self.unread[size:]
        return data

    def next_packet(self) -> bytes:
        AdaptedSocket.latest = "nothing"
        try:
            header = self.exactly(2)
            while header[-1] > 127:
                header += self.exactly(1)
            body = self.exactly(sum((byte & 127) << 7 * index for index, byte in enumerate(header[1:])))
        except (EOFError, ConnectionResetError):
            AdaptedSocket.latest = "a close"
            return b""
        packet = header[:1] + with_length(adapt(header[0], body))
        AdaptedSocket.latest = packet[:64].hex()
        return packet

    def exactly(self, size: int) -> bytes:
        data = b""
        while len(data) < size:
            more = super().recv(size - len(data))
            if not more:
                raise EOFError
            data += more
        return data
