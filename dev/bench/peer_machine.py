# SPDX-License-Identifier: Apache-2.0
"""What dev/bench/peer reads from Linux, and how it prepares the machine for a run."""

import collections
import contextlib
import os
import re
import time
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from peer_results import IS_SMOKE
from peer_systems import TICK

# The end of a segment stays cached, because the next append would otherwise have to read it.
CACHED_TAIL_BYTES = 64 << 10
THREAD_GROUPS = {"JIT": r"C[12] Compiler", "GC": r"GC Thread|G1 |VM Thread", "Raft": r"\d+_|null-|grpc-default|raft-"}


class Cpu(NamedTuple):
    name: str
    user: float
    kernel: float


def cpu_of(directory: Path) -> Cpu:
    head, tail = (directory / "stat").read_text(errors="replace").rsplit(")", 1)
    fields = tail.split()
    return Cpu(head.split("(", 1)[1], int(fields[11]) / TICK, int(fields[12]) / TICK)


def process_seconds(pids: Iterable[int]) -> float:
    return sum(cpu.user + cpu.kernel for cpu in (cpu_of(Path(f"/proc/{pid}")) for pid in pids))


def busy_seconds() -> float:
    """A counter of the machine's CPU time. Linux measures idle time exactly, but only samples busy time."""
    with open("/proc/stat", encoding="ascii") as stat:
        _, _, _, idle, waiting, _, _, stolen = map(int, stat.readline().split()[1:9])
    return time.monotonic() * os.cpu_count() - (idle + waiting + stolen) / TICK


def stolen_seconds() -> float:
    """A counter of the time for which this virtual machine was ready to run, but its host ran something else."""
    with open("/proc/stat", encoding="ascii") as stat:
        return int(stat.readline().split()[8]) / TICK


def bytes_from_disk() -> int:
    with open("/proc/vmstat", encoding="ascii") as lines:
        return next(int(line.split()[1]) << 10 for line in lines if line.startswith("pgpgin"))


def maps_class_cache(pid: int) -> bool:
    """Whether a node uses its AOT cache or CDS archive. Java silently ignores one that does not match the jars."""
    return re.search(r"/node[^/\n]*\.(aot|jsa)\b", Path(f"/proc/{pid}/maps").read_text()) is not None


def threads(pids: Iterable[int]) -> dict[int, Cpu]:
    found = {}
    for pid in pids:
        for task in Path(f"/proc/{pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended.
                found[int(task.name)] = cpu_of(task)
    return found


def thread_group(name: str) -> str:
    for group, pattern in THREAD_GROUPS.items():
        if re.match(pattern, name):
            return group
    return re.sub(r"[-#_ ]*\d+", "", name.split("|")[0]).strip("-@ ")


def thread_shares(before: dict[int, Cpu], after: dict[int, Cpu], names: dict[int, str]) -> dict[str, list[float]]:
    """Returns each thread group's percentage of the CPU time, in total and in the kernel, with the largest first."""
    total, kernel = collections.Counter(), collections.Counter()
    for thread, cpu in after.items():
        earlier = before.get(thread, Cpu("", 0, 0))
        group = thread_group(names.get(thread, cpu.name))
        total[group] += (cpu.user - earlier.user) + (cpu.kernel - earlier.kernel)
        kernel[group] += cpu.kernel - earlier.kernel
    return {
        group: [round(100 * part / total.total(), 1) for part in (seconds, kernel[group])]
        for group, seconds in total.most_common()
        if seconds > 0
    }


def await_quiet(timeout: float) -> None:
    """Waits until less than half a core is busy, so that a run does not pay for the previous one."""
    deadline = time.monotonic() + timeout
    while not IS_SMOKE and time.monotonic() < deadline:
        before = busy_seconds()
        time.sleep(0.2)
        if busy_seconds() - before < 0.1:
            return


def evict_segments(directory: str) -> None:
    """Removes the log segments under a directory from the page cache."""
    os.sync()
    for parent, _, names in os.walk(directory):
        for name in names:
            if name.endswith(".log"):
                with contextlib.suppress(FileNotFoundError), open(f"{parent}/{name}", "rb") as file:
                    length = os.fstat(file.fileno()).st_size - CACHED_TAIL_BYTES
                    if length > 0:
                        os.posix_fadvise(file.fileno(), 0, length, os.POSIX_FADV_DONTNEED)
