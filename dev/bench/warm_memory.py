# SPDX-License-Identifier: Apache-2.0
"""Memory that is free for some seconds goes back to the host of some virtual machines, and costs seconds of CPU per GB when it
is touched again. A log's page cache would measure that. Clean page cache in its place may be taken away as well; memory of a
process is not. So this process holds what a run will need, and frees it just before it is needed."""
import contextlib
import mmap
import threading

MADV_POPULATE_WRITE = 23
STEP = 32 << 20
AHEAD = 256 << 20


def free_bytes():
    with open("/proc/meminfo", encoding="ascii") as lines:
        return next(int(line.split()[1]) << 10 for line in lines if line.startswith("MemFree"))


class WarmMemory:
    def __init__(self, most_bytes):
        self.memory = mmap.mmap(-1, most_bytes, flags=mmap.MAP_PRIVATE)
        self.memory.madvise(mmap.MADV_HUGEPAGE)
        self.held = 0

    def hold(self, wanted_bytes):
        while self.held < min(wanted_bytes + AHEAD, len(self.memory)):
            self.memory.madvise(MADV_POPULATE_WRITE, self.held, STEP)
            self.held += STEP

    @contextlib.contextmanager
    def lent(self):
        """The kernel hands out first what was freed last."""
        over = threading.Event()
        least = free_bytes() + AHEAD

        def lend():
            while not over.wait(0.04):
                for _ in range(min(least - free_bytes(), self.held) // STEP):
                    self.held -= STEP
                    self.memory.madvise(mmap.MADV_DONTNEED, self.held, STEP)

        lender = threading.Thread(target=lend)
        lender.start()
        try:
            yield
        finally:
            over.set()
            lender.join()
