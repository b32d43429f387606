# SPDX-License-Identifier: Apache-2.0
"""Runs a load generator for the log rows of dev/bench/peer: LogLoad of dev/tools, or peer_librdkafka.py."""

import json
import subprocess

from peer_systems import HOME, JAVA_QUIET, LIB, tool

# Both clients get the same options, and none that tunes a library. The last two prevent warnings on Java 24 and later.
JAVA_OPTIONS = [
    "-Xms768m",
    "-Xmx768m",
    "-XX:+AlwaysPreTouch",
    "-XX:+UseParallelGC",
    "-XX:+ExitOnOutOfMemoryError",
    f"-Dlog4j2.configurationFile={LIB}/log4j2.properties",
    "-Dlog4j2.level=error",
    "-Dslf4j.internal.verbosity=ERROR",
    "--enable-native-access=ALL-UNNAMED",
    "-Dsun.misc.unsafe.memory.access=allow",
]


class Generator:
    def __init__(self, library: str, java_options: list[str]) -> None:
        self.library = library
        if library == "librdkafka":  # Only the system's Python sees Debian's python3-confluent-kafka.
            self.command = ["/usr/bin/python3", f"{HOME}/dev/bench/peer_librdkafka.py"]
        else:
            own_jars = ["--class-path", f"{LIB}/*"] if library == "kafka" else []  # Kafka keeps its lz4 and logging.
            java, *rest = tool(*own_jars, JAVA_QUIET, "LogLoad", library)
            self.command = [java, *JAVA_OPTIONS, *java_options, *rest]
        self.start()

    def start(self) -> None:
        self.process = subprocess.Popen(self.command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.unanswered = False

    def ask(self, command: str, **options: object) -> dict[str, float]:
        self.unanswered = True
        words = [f"{name}={value}" for name, value in options.items()]
        print(command, *words, sep="\t", file=self.process.stdin, flush=True)
        for line in self.process.stdout:
            # The JVM and its agents may also write to standard output.
            kind, _, answer = line.strip().partition("\t")
            if kind in ("result", "error"):
                self.unanswered = False
                if kind == "error":
                    raise RuntimeError(f"{command} failed in the {self.library} client: {answer}")
                return json.loads(answer)
        raise RuntimeError(f"the load generator of the {self.library} client has ended")

    def reset(self) -> bool:
        """Makes the generator usable after a failed row. Returns whether that took a new JVM."""
        if self.unanswered or self.process.poll() is not None:
            self.stop()
            self.start()
            return True
        self.ask("close")
        return False

    def stop(self) -> None:
        self.process.terminate()
        try:
            self.process.wait(5)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
