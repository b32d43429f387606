# SPDX-License-Identifier: Apache-2.0
"""Saves the results of dev/bench/peer as they arrive, one JSON object per line, and confines a failure to its row."""

import contextlib
import json
import os
import signal
import sys
import time
from collections.abc import Iterator
from typing import TextIO

# dev/checks/smoke-bench sets this. The figures then mean nothing, so the machine is not prepared for them.
IS_SMOKE = bool(os.environ.get("VARVE_BENCH_SMOKE"))


def say(text: str) -> None:
    print(time.strftime("%T"), text, file=sys.stderr, flush=True)


class Results:
    def __init__(self, out: TextIO) -> None:
        self.out = out
        self.failures = 0

    def write(self, **entry: object) -> None:
        print(json.dumps(entry), file=self.out, flush=True)

    def put(self, row: str, client: str, number: int, figures: dict[str, float]) -> None:
        """Shows the figures of a run, and saves them unless its number is below 1."""
        say(f"{row} {client} {number}: " + ", ".join(f"{name} {value:.4g}" for name, value in figures.items()))
        if number > 0:
            self.write(row=row, system=client, run=number, **figures)

    def note(self, text: str) -> None:
        """Adds a sentence to the report."""
        say(text)
        self.write(note=text)

    @contextlib.contextmanager
    def guarded(self, step: str, timeout: int = 0) -> Iterator[None]:
        """Notes a failure instead of ending the benchmark. A timeout of 0 means no limit."""

        def expire(*_: object) -> None:
            raise TimeoutError(f"it took more than {timeout} s")

        signal.signal(signal.SIGALRM, expire)
        signal.alarm(timeout)
        try:
            yield
        except (Exception, SystemExit) as error:
            if isinstance(error, SystemExit) and isinstance(error.code, int):
                raise  # This is SIGTERM; a failed command exits with a message.
            self.failures += 1
            self.note(f"**`{step}` failed**: {' '.join(str(error).split())} ({type(error).__name__}).")
        finally:
            signal.alarm(0)
