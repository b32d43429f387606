# SPDX-License-Identifier: Apache-2.0
"""Keeps a virtual machine's handling of free memory out of a benchmark.

With free page reporting, Linux returns free blocks of 2 MiB to the host every two seconds. That can stall the disk for
100 ms or more, and touching the memory again costs seconds of CPU time per GB. Smaller blocks are not reported."""

import contextlib
import ctypes
import fcntl
import mmap
import os

from peer_results import IS_SMOKE, say

BLOCK_BYTES = 2 << 20
PIPE_BYTES = 1 << 20  # the most that an unprivileged process may have in one pipe
MAX_PIPES = 48  # An unprivileged user may have 64 MiB in all pipes together.
UNTOUCHED_BYTES = 3 << 30


def free_bytes() -> int:
    with open("/proc/meminfo", encoding="ascii") as lines:
        return next(int(line.split()[1]) << 10 for line in lines if line.startswith("MemFree"))


def warm_memory() -> contextlib.ExitStack:
    """Touches the free memory, and frees all but one page of each block. The effect ends when the result is closed."""
    pipes = contextlib.ExitStack()
    if IS_SMOKE:
        return pipes
    region_bytes = PIPE_BYTES // mmap.PAGESIZE * BLOCK_BYTES
    regions = max(0, min(MAX_PIPES, (free_bytes() - UNTOUCHED_BYTES) // region_bytes))
    say(f"touching {regions * region_bytes >> 20} MiB of free memory")
    for _ in range(regions):
        reader, writer = os.pipe()
        pipes.callback(os.close, reader)
        fcntl.fcntl(writer, fcntl.F_SETPIPE_SZ, PIPE_BYTES)
        with mmap.mmap(-1, region_bytes, flags=mmap.MAP_PRIVATE) as region:
            region.madvise(mmap.MADV_HUGEPAGE)
            for start in range(0, region_bytes, BLOCK_BYTES):
                region[start] = 1
                # Freeing a part splits the huge page, which would otherwise stay allocated as a whole.
                region.madvise(mmap.MADV_FREE, start + mmap.PAGESIZE, BLOCK_BYTES - mmap.PAGESIZE)
                pin_page(writer, ctypes.addressof(ctypes.c_char.from_buffer(region, start)))
        os.close(writer)
    return pipes


def pin_page(pipe: int, address: int) -> None:
    """Linux's memory compaction cannot move a page that a pipe refers to, so the rest of its block stays split."""
    vector = (ctypes.c_size_t * 2)(address, mmap.PAGESIZE)
    if ctypes.CDLL(None, use_errno=True).vmsplice(pipe, vector, ctypes.c_size_t(1), 0) < 0:
        raise OSError(ctypes.get_errno(), "vmsplice could not pin a page")
