# SPDX-License-Identifier: Apache-2.0
"""Reads and damages the segments of replicas for damage-run. It shares no code with the nodes that it judges."""

import functools
import math
import os
import random
from collections.abc import Iterator
from pathlib import Path
from struct import unpack_from
from typing import NamedTuple

from fill_clients import CRC32C

BLOCK_BYTES = 4096
LENGTH_END, MAGIC_AT, CRC_AT, CRC_FROM, HEADER_BYTES = 12, 16, 17, 21, 61
PAYLOAD, HEADER, ZEROS, TRUNCATION, DELETION, EIO = KINDS = (
    "payload bit",
    "header bit",
    "zeroed block",
    "truncated file",
    "deleted file",
    "EIO",
)


class Batch(NamedTuple):
    file: Path
    position: int
    base_offset: int
    end_offset: int
    epoch: int
    data: bytes

    def records(self) -> Iterator[tuple[bytes | None, bytes | None]]:
        """Yields the keys and values of an uncompressed batch."""
        at = HEADER_BYTES

        def number() -> int:
            nonlocal at
            value = shift = 0
            while True:
                value, shift, at = value | (self.data[at] & 127) << shift, shift + 7, at + 1
                if self.data[at - 1] < 128:
                    return value >> 1 ^ -(value & 1)

        def field() -> bytes | None:
            nonlocal at
            length = number()
            at += max(0, length)
            return None if length < 0 else self.data[at - length : at]

        while at < len(self.data):
            end = number() + at
            at += 1  # The attributes, and then the deltas of the timestamp and the offset.
            number(), number()
            yield field(), field()
            at = end


class NotWhole(Exception):
    """A replica differs from what it must be."""


@functools.cache
def is_intact(batch: bytes) -> bool:
    crc = 0xFFFFFFFF
    for byte in batch[CRC_FROM:]:
        crc = CRC32C[(crc ^ byte) & 255] ^ crc >> 8
    return batch[MAGIC_AT] == 2 and crc ^ 0xFFFFFFFF == unpack_from(">I", batch, CRC_AT)[0]


def flip(file: Path, position: int, bit: int) -> None:
    with file.open("r+b", buffering=0) as opened:
        byte = os.pread(opened.fileno(), 1, position)
        os.pwrite(opened.fileno(), bytes([byte[0] ^ 1 << bit]), position)


class Disks:
    """The files of all nodes. `bad_blocks` is the directory that bad_blocks.c reads."""

    def __init__(self, bad_blocks: Path) -> None:
        self.bad_blocks = bad_blocks

    def marker(self, file: Path) -> Path:
        status = file.stat()
        return self.bad_blocks / f"{status.st_dev}-{status.st_ino}"

    def read(self, log: Path, end_offset: int, from_zero: bool) -> list[Batch]:
        """Returns the batches below an offset. Raises NotWhole unless all of them are there, intact and readable."""
        batches: list[Batch] = []
        files = sorted(log.glob("*.log"))
        offset = int(files[0].stem) if files and not from_zero else 0
        for file in files:
            if offset >= end_offset:
                break
            if self.marker(file).is_symlink():
                raise NotWhole(f"{file} has an unreadable block")
            data, at = file.read_bytes(), 0
            while offset < end_offset and data[at : at + LENGTH_END].strip(b"\0"):
                where = f"{file} at byte {at}"
                if at + HEADER_BYTES > len(data):
                    raise NotWhole(f"{where} has an incomplete header")
                base_offset, length, epoch, last_delta = unpack_from(">qii7xi", data, at)
                batch = data[at : at + LENGTH_END + max(0, length)]
                if base_offset != offset:
                    raise NotWhole(f"{where} has offset {base_offset} instead of {offset}")
                if len(batch) != LENGTH_END + length or len(batch) < HEADER_BYTES or not is_intact(batch):
                    raise NotWhole(f"{where} has a damaged batch")
                batches.append(Batch(file, at, offset, offset + last_delta + 1, epoch, batch))
                offset, at = batches[-1].end_offset, at + len(batch)
        if offset < end_offset:
            raise NotWhole(f"{log} ends at offset {offset} instead of {end_offset}")
        return batches

    def damage(self, kind: str, batch: Batch, choices: random.Random) -> None:
        file, position = batch.file, batch.position + choices.randrange(len(batch.data))
        block = position - position % BLOCK_BYTES
        if kind == PAYLOAD:
            flip(file, batch.position + choices.randrange(HEADER_BYTES, len(batch.data)), choices.randrange(8))
        elif kind == HEADER:
            flip(file, batch.position + choices.randrange(HEADER_BYTES), choices.randrange(8))
        elif kind == ZEROS:
            with file.open("r+b", buffering=0) as opened:
                os.pwrite(opened.fileno(), bytes(len(os.pread(opened.fileno(), BLOCK_BYTES, block))), block)
        elif kind == TRUNCATION:
            os.truncate(file, min(file.stat().st_size, choices.choice((position, batch.position))))
        elif kind == DELETION:
            file.unlink()
        else:
            marker = self.marker(file)
            os.link(file, f"{marker}.file")  # Otherwise a new file could get the same inode.
            marker.symlink_to(str(block))


def offsets_at_risk(kind: str, batch: Batch, log: list[Batch], is_sealed: bool) -> tuple[int, float]:
    """Returns the range of offsets that a replica may be unable to donate after a fault."""
    segment = [one for one in log if one.file == batch.file]
    if not is_sealed:  # After a kill, the damage can look like a torn tail (H9).
        return segment[0].base_offset, math.inf
    if kind == PAYLOAD:
        return batch.base_offset, batch.end_offset
    return segment[0].base_offset, segment[-1].end_offset if segment[-1] is not log[-1] else math.inf


def require_equal(logs: dict[int, list[Batch]], is_compacted: bool) -> None:
    """Replicas compact independently, so only the epochs of their batches must agree then."""
    seen: dict[int, Batch] = {}
    for batch in (batch for log in logs.values() for batch in log):
        other = seen.setdefault(batch.base_offset, batch)
        if batch.epoch != other.epoch or not (is_compacted or batch.data == other.data):
            raise NotWhole(f"{batch.file} and {other.file} differ at offset {batch.base_offset}")
