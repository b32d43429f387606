# SPDX-License-Identifier: Apache-2.0
"""The scenario `large` of dev/campaigns/damage-run."""

import argparse
import os
import re
import shutil
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from fill_clients import Kafka, batch
from replicas import CRC_FROM, flip
from systems import Run, Varve, require, start

TOPIC = "large"
VALUE = bytes(range(256)) * 62  # One record per batch, so that offsets count batches.
BATCHES_IN_FLIGHT = 250
MIB = 1 << 20
SECONDS_MAX, BYTES_MAX = 10, 16 * MIB


def moved_bytes(varve: Varve) -> int:
    """Returns what all nodes have read and written, including the page cache and sockets."""
    texts = [Path(f"/proc/{pid}/io").read_text() for pid in varve.pids()]
    return sum(int(count) for text in texts for count in re.findall(r"[rw]char: (\d+)", text))


def is_quiet(varve: Varve) -> bool:
    before = moved_bytes(varve)
    time.sleep(2)
    return moved_bytes(varve) - before < MIB


def fill(run: Run, varve: Varve, data: bytes, count: int) -> None:
    def attempt() -> bool:
        nonlocal count
        kafka = Kafka(varve.port(max(1, run.ask("leader", varve.bootstrap, TOPIC, 0)), "kafka"), "damage-run")
        with kafka.socket, kafka.stream:
            while count:
                errors = kafka.produce(TOPIC, [(data, [0])] * min(count, BATCHES_IN_FLIGHT))
                count -= errors.count({})
                if any(errors):
                    break
        return not count

    run.wait("the log to be written", attempt)


def write_until(stopped: threading.Event, port: int) -> list[str]:
    """Returns the error of each write. It never retries, so even a change of the leader is a failure."""
    kafka, errors = Kafka(port, "damage-run"), []
    with kafka.socket, kafka.stream:
        while not stopped.wait(0.1):  # Faster writes would keep the nodes from looking idle.
            errors.append(kafka.produce(TOPIC, [(batch([(b"during the repair", None)]), [0])])[0].get(0, ""))
    return errors


def repair_one_batch(run: Run, options: argparse.Namespace) -> None:
    needed = 3 * options.gigabytes + 5
    free = shutil.disk_usage(run.directory).free / 1e9
    require(
        free >= needed, f"{run.directory} has {free:.0f} GB free, but needs {needed:g}; set TMPDIR to a larger disk"
    )
    varve = Varve(run, "Varve", 3)
    run.callback(lambda: [shutil.rmtree(logs, ignore_errors=True) for logs in varve.directory.glob("*/data/logs")])
    varve.launch({"scrub.bytes.per.second": 0})  # A reader finds the damage, so that the time of that is known.
    start(run, varve)
    data = batch([(VALUE, None)])
    count, segment_bytes = int(options.gigabytes * 1e9 / len(data)), min(1 << 30, int(options.gigabytes * 1e9 / 4))
    run.ask("create", varve.bootstrap, TOPIC, 1, "min.insync.replicas=2", f"segment.bytes={segment_bytes}")
    fill(run, varve, data, count)
    run.wait("full ISRs", lambda: run.ask("in-sync", varve.bootstrap))
    run.wait("idle nodes", lambda: is_quiet(varve))
    leader = run.ask("leader", varve.bootstrap, TOPIC, 0)
    segments = sorted(varve.directory.glob(f"node-{leader}/data/logs/*/*.log"))
    run.say(f"the leader has {sum(one.stat().st_size for one in segments) / 1e9:.2f} GB in {len(segments)} segments")

    file, index = segments[1], segment_bytes // len(data) // 2
    offset, position = int(file.stem) + index, index * len(data)

    def stored() -> bytes:
        with file.open("rb") as opened:
            return os.pread(opened.fileno(), len(data), position)

    intact, reader, stopped = stored(), Kafka(varve.port(leader, "kafka"), "damage-run"), threading.Event()
    require(intact[CRC_FROM:] == data[CRC_FROM:], f"{file} has no batch at byte {position}")
    with ThreadPoolExecutor() as threads, reader.socket, reader.stream:
        writes = threads.submit(write_until, stopped, varve.port(leader, "kafka"))
        try:
            time.sleep(1)
            flip(file, position + len(data) // 2, 0)
            before, found = moved_bytes(varve), time.monotonic()
            require(len(reader.fetch(TOPIC, offset)) < len(data) or stored() == intact, "the damaged batch was served")
            run.wait("the repair", lambda: stored() == intact and intact in reader.fetch(TOPIC, offset), 0.05)
            seconds = time.monotonic() - found
            run.wait("idle nodes", lambda: is_quiet(varve))
            moved = moved_bytes(varve) - before
        finally:
            stopped.set()
    failed = [error for error in writes.result() if error]
    run.say(f"the batch was repaired and served {seconds:.2f} s after the read that found it")
    run.say(f"all nodes together read and wrote {moved / MIB:.2f} MiB, which includes {len(writes.result())} writes")
    require(not failed, f"{len(failed)} writes failed: {failed[:1]}")
    require(moved <= BYTES_MAX, f"the nodes moved more than {BYTES_MAX // MIB} MiB")
    require(options.smoke or seconds <= SECONDS_MAX, f"the repair took more than {SECONDS_MAX} s")
