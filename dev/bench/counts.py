# SPDX-License-Identifier: Apache-2.0
"""Counts what server processes do, for the option --counts. At a fixed rate, counts vary much less than times.

instructions       in user and kernel mode, if the processor's counters are available
context switches   voluntary and involuntary
system calls       those that returned during the run
copied bytes       what read and write calls moved between a process and the kernel, for both files and sockets
spliced bytes      what calls such as sendfile moved within the kernel
heap bytes         what all threads of a JVM allocated

Access to mapped files is not counted. Tracing slows every system call, so the counts come from an additional run."""

import argparse
import collections
import contextlib
import functools
import os
import re
import shutil
import signal
import socket
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterable
from pathlib import Path
from typing import TypedDict

from peer_systems import tool

HELP = "also count the servers' instructions, system calls, context switches, copies and allocations, at a fixed rate"
TRACEPOINT = "raw_syscalls:sys_exit"
EVENTS = {"instructions": "instructions", "context-switches": "context switches"}
TRANSFERS = {
    "copied bytes": r"p?(read|write)(64|v|v2)?|recvfrom|sendto|(recv|send)msg",
    "spliced bytes": r"sendfile|splice|copy_file_range",
}
COMMONEST = 8
# The number of the additional run that is traced. It is above that of any timed run.
RUN = 1_000_000
ATTACH_RETRIES = 20


class Counts(TypedDict):
    """One run. The rate is in records per second, and the other numbers are per unit."""

    unit: str
    rate: float
    totals: dict[str, float]
    calls: dict[str, float]


def require_tools(parser: argparse.ArgumentParser) -> None:
    """Fails before any server starts if perf cannot trace system calls."""
    probe = ["perf", "stat", "-e", TRACEPOINT, "true"]
    if not shutil.which("perf") or not call_names() or subprocess.run(probe, capture_output=True).returncode:
        parser.error(f"--counts must trace {TRACEPOINT}; install linux-perf and linux-libc-dev, and run it as root")
    heap_reader()


@functools.cache
def call_names() -> dict[str, str]:
    include = Path("/usr/include")
    patterns = (f"{os.uname().machine}-*/asm/unistd_64.h", "asm/unistd_64.h", "asm-generic/unistd.h")
    header = next((path.read_text() for pattern in patterns for path in include.glob(pattern)), "")
    return {number: name for name, number in re.findall(r"#define __NR(?:3264)?_(\w+)\s+(\d+)", header)}


@functools.cache
def heap_reader() -> subprocess.Popen[str]:
    """Starts a JVM that exits when this process does."""
    command = tool("-Xmx64m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "AllocatedBytes")
    return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)


class Counter(contextlib.ExitStack):
    """Counts once, from `start` to `stop`, in all threads of some processes. Only those two methods are quick."""

    def __init__(self, pids: list[int]) -> None:
        super().__init__()
        self.pids = pids
        # Attaching sends SIGQUIT, which would end any other process.
        self.jvms = [pid for pid in pids if "/libjvm.so" in Path(f"/proc/{pid}/maps").read_text()]
        self.perfs: dict[subprocess.Popen[bytes], socket.socket] = {}
        self.heap_bytes, self.seconds = 0, 0.0

    def __enter__(self) -> "Counter":
        for _ in range(ATTACH_RETRIES):  # perf exits if a thread ends while it attaches.
            with contextlib.suppress(RuntimeError):
                return self.prepare()
        return self.prepare()

    def prepare(self) -> "Counter":
        self.perfs.clear()
        try:
            # The trace stays in memory, because it would delay the servers' flushes.
            self.directory = Path(self.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm")))
            self.allocated()  # The first reading loads classes in the servers.
            self.attach("stat", "-x,", "-e", ",".join(EVENTS))
            self.attach("record", "-e", TRACEPOINT, "-m", "16M", "--no-buildid", "--no-bpf-event", "--synth=no")
            self.control("disable")  # The answer shows that perf has attached.
        except BaseException:
            self.close()
            raise
        return self

    def attach(self, mode: str, *options: str) -> None:
        ours, theirs = socket.socketpair()
        self.enter_context(ours)
        with theirs, (self.directory / "log").open("a") as log:
            command = ["perf", mode, *options, "-o", self.directory / mode, "-p", ",".join(map(str, self.pids))]
            command += ["--delay=-1", f"--control=fd:{theirs.fileno()},{theirs.fileno()}"]
            perf = self.enter_context(subprocess.Popen(command, pass_fds=[theirs.fileno()], stderr=log))
        self.callback(perf.kill)
        self.perfs[perf] = ours

    def control(self, command: str) -> None:
        with contextlib.suppress(ConnectionError):
            for channel in self.perfs.values():
                channel.sendall(f"{command}\n".encode())
            if all(channel.recv(16) for channel in self.perfs.values()):
                return
        raise RuntimeError(f"perf has exited: {' '.join((self.directory / 'log').read_text().split())}")

    def allocated(self) -> int:
        if not self.jvms:
            return 0
        print(*self.jvms, file=heap_reader().stdin, flush=True)
        answer = heap_reader().stdout.readline().strip()
        if not answer.isdigit():
            heap_reader.cache_clear()
            raise RuntimeError(f"could not read the allocated bytes of the processes {self.jvms}: {answer}")
        return int(answer)

    def start(self) -> None:
        self.heap_bytes -= self.allocated()
        self.control("enable")
        self.seconds -= time.monotonic()

    def stop(self) -> None:
        self.seconds += time.monotonic()
        self.control("disable")
        self.heap_bytes += self.allocated()

    def result(self, records: float, size_bytes: float = 0) -> Counts:
        """Returns the counts per GB if the records' total size is given, and otherwise per record."""
        for perf in self.perfs:
            perf.send_signal(signal.SIGINT)
            perf.wait()
        events = re.findall(r"(?m)^(\d+),[^,]*,([^,]+)", (self.directory / "stat").read_text())
        totals, calls = collections.Counter(), collections.Counter()
        for value, event in events:  # A hybrid processor has one event for each kind of core.
            totals.update({title: int(value) for name, title in EVENTS.items() if name in event})
        script = ["perf", "script", "-i", self.directory / "record", "-F", "trace:trace", "--show-lost-events"]
        for line, times in collections.Counter(subprocess.check_output(script, text=True).splitlines()).items():
            if not (call := re.search(r"NR (-?\d+) = (-?\d+)", line)):
                raise RuntimeError(f"the trace of system calls is incomplete ({line.strip()}); lower the rate")
            name = call_names().get(call[1], call[1])
            calls[name] += times
            totals["system calls"] += times
            for title, pattern in TRANSFERS.items():
                totals[title] += times * max(0, int(call[2])) if re.fullmatch(pattern, name) else 0
        if self.jvms:
            totals["heap bytes"] = self.heap_bytes
        unit, units = ("GB", size_bytes / 1e9) if size_bytes else ("record", records)
        totals, calls = ({name: value / units for name, value in part.items()} for part in (totals, calls))
        return Counts(unit=unit, rate=records / self.seconds, totals=totals, calls=calls)


def number(value: float) -> str:
    scale, suffix = (1e9, " G") if value >= 1e9 else (1e6, " M") if value >= 1e6 else (1, "")
    return f"{float(f'{value / scale:.3g}'):,g}{suffix}"


def cell(values: list[float]) -> str:
    spread = f" ({number(min(values))}–{number(max(values))})" if len(set(map(number, values))) > 1 else ""
    return number(statistics.median(values)) + spread if values else ""


def table(runs: Iterable[tuple[str, str, Counts]]) -> str:
    """Takes the row, system and counts of each run, and returns their medians and ranges in Markdown."""
    groups, titles = collections.defaultdict(list), {}
    for row, system, counts in runs:
        groups[row, system, counts["unit"]].append(counts)
        titles |= counts["totals"]
    lines = [["row", "system", "per", "records/s", *titles, "commonest system calls"], ["---"] * (len(titles) + 5)]
    for key, group in groups.items():
        totals = [cell([run["totals"][title] for run in group if title in run["totals"]]) for title in titles]
        names = sorted({name for run in group for name in run["calls"]})
        calls = {name: statistics.median(run["calls"].get(name, 0) for run in group) for name in names}
        commonest = [f"{name} {number(value)}" for name, value in collections.Counter(calls).most_common(COMMONEST)]
        lines.append([*key, cell([run["rate"] for run in group]), *totals, ", ".join(commonest)])
    return "\n".join(["### Counts of the servers\n", *(f"| {' | '.join(line)} |" for line in lines)])
