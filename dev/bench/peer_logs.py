# SPDX-License-Identifier: Apache-2.0
"""The schedule of the log rows of dev/bench/peer: the cold start, the warm-up, and alternated runs in a time budget."""

import argparse
import time

import peer_machine as machine
from peer_log_rows import ROWS, WARM_UP, Row
from peer_log_runs import Runner
from peer_results import Results, say
from peer_systems import KafkaClient, reset_attendant

MIN_RUN_SECONDS, MAX_RUN_SECONDS = 2, 6
# This part of the mixed load is still a minute for each system.
QUICK_WARM_UP_SHARE = 0.85
PROFILE_SECONDS = 2
# On some virtual machines, flushes stall for this long after the page cache has been filled.
STALL_SECONDS = 60
SHUTDOWN_SECONDS = 10


class Schedule:
    def __init__(self, runner: Runner, clients: list[KafkaClient], results: Results, asked: argparse.Namespace) -> None:
        self.runner, self.clients, self.results, self.asked = runner, clients, results, asked
        self.numbers = range(1, asked.runs + 1)
        # Rows that move the same bytes share their baseline, by mode and run number.
        self.baselines: dict[tuple[str, int], dict[str, float]] = {}

    def pair(self, row: Row) -> list[KafkaClient]:
        """Returns one client for each system: the row's, or the other one if --clients excludes that."""
        on_varve = sorted((c for c in self.clients if c.name != "kafka"), key=lambda c: c.name != row.client)
        return on_varve[:1] + [client for client in self.clients if client.name == "kafka"]

    def participants(self, row: Row) -> list[KafkaClient]:
        return self.clients if self.asked.every_client else self.pair(row)

    def scaled(self, seconds: float) -> float:
        return max(0.3, seconds * self.asked.scale)

    def run(self, names: list[str]) -> None:
        steady = [name for name in ROWS if name in names and name != "restart"]
        if "lz4" in steady and not self.asked.lines:
            self.results.note("`lz4` was left out, because it needs log lines; name them with `--lines`.")
            steady.remove("lz4")
        try:
            if "restart" in names:
                with self.results.guarded("restart", 60 + 120 * self.asked.runs):
                    self.cold_start()
                self.clean_up([])
            if steady:
                self.warm_up(steady)
            for index, name in enumerate(steady):
                if self.affordable_seconds([name]) < 0:
                    self.results.note(f"`{name}` was left out, because the time of `--minutes` had run out.")
                    continue
                longest = MIN_RUN_SECONDS if self.asked.quick else MAX_RUN_SECONDS
                seconds = self.scaled(min(longest, max(MIN_RUN_SECONDS, self.affordable_seconds(steady[index:]))))
                with self.results.guarded(name, round(60 + 3 * ROWS[name].overhead + 4 * self.asked.runs * seconds)):
                    self.steady_row(name, seconds)
                self.clean_up(steady[index + 1 :])
        finally:
            for generator in self.runner.generators.values():
                generator.stop()

    def affordable_seconds(self, names: list[str]) -> float:
        """Returns how long a run may take if these rows are to end in time."""
        turns = sum(len(self.participants(ROWS[name])) for name in names)
        fixed = sum(ROWS[name].overhead + 2 * PROFILE_SECONDS * self.asked.profile for name in names)
        fixed += self.asked.warmups * sum(len(self.participants(ROWS[name])) * ROWS[name].warm_up for name in names)
        return (self.asked.deadline - time.monotonic() - fixed - SHUTDOWN_SECONDS) / (turns * self.asked.runs)

    def clean_up(self, remaining: list[str]) -> None:
        """Replaces the processes that a failure has left unusable, and deletes the topics that no row needs."""
        with self.results.guarded("clean-up", 90):
            if self.results.failures:
                reset_attendant()
            restarted = [cluster.revive() for cluster in self.runner.clusters]
            restarted += [generator.reset() for generator in self.runner.generators.values()]
            if any(restarted):
                self.results.note("A node or a client had to be restarted, so later rows are not in a steady state.")
            if not any(ROWS[name].reads_backlog for name in remaining):
                self.runner.backlogs.clear()
            many = any(topic.row.keeps_topic for topic in self.runner.topics)
            self.runner.delete_unused()
            if many and remaining:
                machine.await_quiet(self.scaled(15))

    def uncounted(self, row: Row, seconds: float) -> None:
        topics = {client: self.runner.create(client, row) if row.writes else None for client in self.pair(row)}
        for client, topic in topics.items():
            figures = self.runner.run(client, row, topic, self.scaled(seconds)).figures
            self.results.put(f"warm-up ({row.workload})", client.name, 0, figures)
            if topic:
                self.runner.delete(topic)

    def cold_start(self) -> None:
        if self.asked.warmups:
            self.uncounted(ROWS["default"], 1)  # Otherwise only the first run would have a cold client.
        numbers = [1] if self.asked.quick else self.numbers
        for number in numbers:
            for client in self.pair(ROWS["restart"]):
                measurement = self.runner.restart(client)
                self.results.put("restart", client.name, number, measurement.figures)
                if self.asked.profile and client.name != "kafka" and number == numbers[-1]:
                    self.results.write(row="restart", profile=measurement.profile)

    def warm_up(self, names: list[str]) -> None:
        steps = WARM_UP * self.asked.warmups
        with self.results.guarded("warm-up", round(240 + 3 * sum(self.scaled(seconds) for _, seconds in steps))):
            if steps or any(ROWS[name].reads_backlog for name in names):
                say("writing the backlogs")
                for client in self.pair(ROWS["consume"]):
                    self.runner.write_backlog(client)
            for cluster in {client.cluster for client in self.clients if client.name != "kafka"}:
                if steps and not machine.maps_class_cache(cluster.pids()[0]):
                    self.results.note("Varve's nodes ran without their AOT cache or CDS archive.")
            for row, seconds in steps:
                self.uncounted(row, seconds * (QUICK_WARM_UP_SHARE if self.asked.quick else 1))
        self.clean_up(names)

    def steady_row(self, name: str, seconds: float) -> None:
        row, runner = ROWS[name], self.runner
        say(f"{name}: runs of {seconds:.1f} s")
        if row.workload == "idle":
            self.idle(2 * seconds)
            return
        if "p99" in row.figures:
            time.sleep(max(0, runner.filled_at + STALL_SECONDS * min(self.asked.scale, 1) - time.monotonic()))
        if row.workload == "consume":
            for client in self.pair(row):
                runner.preload_backlog(client)
        clients = self.participants(row)
        turns = [
            (client, number) for number in range(1 - self.asked.warmups, self.asked.runs + 1) for client in clients
        ]
        if self.asked.profile:
            turns += [(client, None) for client in self.pair(row) if client.name != "kafka"]
        # The topics are created in advance, because Kafka's followers take up to a second to begin fetching one.
        kept = {client: runner.create(client, row) for client in clients if row.keeps_topic}
        topics = [kept.get(client) or (runner.create(client, row) if row.writes else None) for client, _ in turns]
        for (client, number), topic in zip(turns, topics, strict=True):
            if number is None:
                measurement = runner.run(client, row, topic, self.scaled(PROFILE_SECONDS), profile=True)
                self.results.write(row=name, profile=measurement.profile)
            else:
                length = seconds if number > 0 else self.scaled(row.warm_up)
                self.results.put(name, client.name, number, runner.run(client, row, topic, length).figures)
            if row.workload == "produce" and not kept:
                runner.delete(topic)
            if row.bare and number in self.numbers[: 1 if self.asked.quick else None] and client is clients[-1]:
                if (row.bare, number) not in self.baselines:
                    self.baselines[row.bare, number] = runner.bare(row.bare)
                self.results.put(name, "bare", number, self.baselines[row.bare, number])

    def idle(self, seconds: float) -> None:
        """Idle systems do not compete, so both are measured at once."""
        time.sleep(self.scaled(ROWS["idle"].warm_up))
        for number in self.numbers:
            before = {client: client.cluster.cpu_seconds() for client in self.pair(ROWS["idle"])}
            time.sleep(seconds)
            for client, earlier in before.items():
                percent = 100 * (client.cluster.cpu_seconds() - earlier) / seconds
                self.results.put(
                    "idle", client.name, number, {"percent": percent, "memory": client.cluster.memory_mib()}
                )
