# SPDX-License-Identifier: Apache-2.0
"""The schedule of the log rows of dev/bench/peer: the cold start, the warm-up, and alternated runs in a time budget."""

import argparse
import contextlib
import time

import counts
import peer_machine as machine
from peer_log_rows import CONDITIONS, ROWS, WARM_UP, WITHOUT_COMPACTION, Row
from peer_log_runs import Measurement, Runner
from peer_results import Results, say
from peer_systems import KafkaClient, reset_attendant

MIN_RUN_SECONDS, MAX_RUN_SECONDS = 2, 4
# The part of the mixed load that --quick keeps, by the number of clients. Together they take about two minutes.
QUICK_WARM_UP_SHARES = {1: 0.85, 2: 0.85, 3: 0.5, 4: 0.4, 5: 0.3}
PROFILE_SECONDS = 2
UNLIMITED_BYTES = 1 << 40
SHUTDOWN_SECONDS = 10
# The time allowed for attaching perf and reading its trace, in one run of all systems.
COUNTS_SECONDS = 60

# A run is repeated if the host of a virtual machine took more than this, whatever its result was.
STOLEN_CORES_MAX, ATTEMPTS_MAX = 0.05, 3


def stolen(measurement: Measurement) -> float:
    return measurement.figures["stolen_cores"]


class Schedule:
    def __init__(self, runner: Runner, clients: list[KafkaClient], results: Results, asked: argparse.Namespace) -> None:
        self.runner, self.clients, self.results, self.asked = runner, clients, results, asked
        self.numbers = range(1, asked.runs + 1)
        # Rows that move the same bytes share their baseline, by mode and run number.
        self.baselines: dict[tuple[str, int], dict[str, float]] = {}

    def pair(self, row: Row) -> list[KafkaClient]:
        """Returns one client for each cluster: the row's, or the other one if --clients excludes that."""
        chosen = {client.cluster: client for client in self.clients}
        chosen |= {client.cluster: client for client in self.clients if client.name == row.client}
        return list(chosen.values())

    def participants(self, row: Row) -> list[KafkaClient]:
        clients = self.clients if self.asked.every_client and not row.library else self.pair(row)
        return [one for one in clients if CONDITIONS not in row.configs or not (one.is_before or one.name == "kafka")]

    def turns(self, row: Row) -> list[tuple[KafkaClient, int | None]]:
        """Returns the client and number of each run. Numbers below 1 do not count, and None is the profiled run."""
        numbers = range(1 - self.asked.warmups, self.asked.runs + 1)
        profiled = [(client, None) for client in self.pair(row) if self.asked.profile and client.name != "kafka"]
        return [(client, number) for number in numbers for client in self.participants(row)] + profiled

    def save(self, name: str, client: KafkaClient, number: int | None, measurement: Measurement) -> None:
        if number is None:
            self.results.write(row=name, system=client.label, profile=measurement.profile)
        elif measurement.counts:
            self.results.write(row=name, system=client.label, counts=measurement.counts)
        else:
            self.results.put(name, client.label, number, measurement.figures)

    def scaled(self, seconds: float) -> float:
        return max(0.3, seconds * self.asked.scale)

    def run(self, names: list[str]) -> None:
        steady = [name for name in ROWS if name in names and name != "restart"]
        if "lz4" in steady and not self.asked.lines:
            self.results.note("`lz4` was left out, because it needs log lines; name them with `--lines`.")
            steady.remove("lz4")
        try:
            if "restart" in names:
                with self.results.guarded("restart", 60 + 90 * len(self.runner.clusters) * self.asked.runs):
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
                seconds = self.asked.seconds or seconds * ROWS[name].stretch
                per_run = 4 * ATTEMPTS_MAX * seconds + COUNTS_SECONDS * self.asked.counts
                with self.results.guarded(name, round(120 + 3 * ROWS[name].overhead + self.asked.runs * per_run)):
                    self.steady_row(name, seconds)
                self.clean_up(steady[index + 1 :])
        finally:
            for generator in self.runner.generators.values():
                generator.stop()

    def affordable_seconds(self, names: list[str]) -> float:
        """Returns how long a run may take if these rows are to end in time."""
        turns = sum(len(self.participants(ROWS[name])) * ROWS[name].stretch for name in names)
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

    def uncounted(self, row: Row, seconds: float, clients: list[KafkaClient]) -> None:
        topics = {client: self.runner.create(client, row) if row.writes else None for client in clients}
        for client, topic in topics.items():
            figures = self.runner.run(client, row, topic, self.scaled(seconds)).figures
            self.results.put(f"warm-up ({row.workload})", client.label, 0, figures)
            if topic:
                self.runner.delete(topic)

    def cold_start(self) -> None:
        if self.asked.warmups:
            # Otherwise only the first run would have a cold client.
            self.uncounted(ROWS["default"], 1, self.pair(ROWS["restart"]))
        numbers = [1] if self.asked.quick else self.numbers
        for number in numbers:
            for client in self.pair(ROWS["restart"]):
                measurement = self.runner.restart(client)
                self.results.put("restart", client.label, number, measurement.figures)
                if self.asked.profile and client.name != "kafka" and number == numbers[-1]:
                    self.save("restart", client, None, measurement)

    def warm_up(self, names: list[str]) -> None:
        steps = WARM_UP * self.asked.warmups
        clients = [client for client in self.clients if any(client in self.participants(ROWS[name]) for name in names)]
        share = QUICK_WARM_UP_SHARES[len(clients)] if self.asked.quick else 1
        with self.results.guarded("warm-up", round(300 + 8 * sum(self.scaled(seconds) for _, seconds in steps))):
            if steps or any(ROWS[name].reads_backlog for name in names):
                say("writing the backlogs")
                for client in self.pair(ROWS["consume"]):
                    self.runner.write_backlog(client)
            for cluster in {client.cluster for client in self.clients if client.name != "kafka"}:
                if steps and not machine.maps_class_cache(cluster.pids()[0]):
                    self.results.note("Varve's nodes ran without their AOT cache or CDS archive.")
            for row, seconds in steps:
                self.uncounted(row, seconds * share, clients)
        self.clean_up(names)

    def steady_row(self, name: str, seconds: float) -> None:
        row, runner = ROWS[name], self.runner
        say(f"{name}: runs of {seconds:.1f} s")
        if row.workload == "idle":
            self.idle(2 * seconds)
            return
        if row.workload == "compaction":
            self.compaction(seconds)
            return
        if row.workload == "consume":
            for client in self.pair(row):
                runner.preload_backlog(client)
        clients, turns = self.participants(row), self.turns(row)
        turns += [(client, counts.RUN) for client in clients if self.asked.counts]
        # The topics are created in advance, because Kafka's followers take up to a second to begin fetching one.
        kept = {client: runner.create(client, row) for client in clients if row.keeps_topic}
        topics = [kept.get(client) or (runner.create(client, row) if row.writes else None) for client, _ in turns]
        last_topics = {client: topic for (client, _), topic in zip(turns, topics, strict=True) if topic}
        with runner.node_down(kept.values()) if row.node_down else contextlib.nullcontext():
            for (client, number), topic in zip(turns, topics, strict=True):
                if number is None:
                    length = self.scaled(PROFILE_SECONDS)
                else:
                    length = seconds if number > 0 else self.scaled(row.warm_up)
                load = row.with_counts(self.asked.rate) if number == counts.RUN else row
                max_bytes = UNLIMITED_BYTES if self.asked.seconds else None
                attempts = [runner.run(client, load, topic, length, number is None, max_bytes)]
                while (
                    number in self.numbers and len(attempts) < ATTEMPTS_MAX and stolen(attempts[-1]) > STOLEN_CORES_MAX
                ):
                    is_new = row.writes and not kept
                    other = runner.create(client, row) if is_new else topic
                    time.sleep(1)  # Kafka's followers begin to fetch.
                    attempts.append(runner.run(client, load, other, length, False, max_bytes))
                    if is_new:
                        runner.delete(other)
                self.save(name, client, number, min(attempts, key=stolen))
                if row.workload == "produce" and not kept:
                    if topic is last_topics[client]:
                        last_topics.pop(client).read_back()
                    runner.delete(topic)
                if row.bare and number in self.numbers[: 1 if self.asked.quick else None] and client is clients[-1]:
                    if (row.bare, number) not in self.baselines:
                        self.baselines[row.bare, number] = runner.bare(row.bare)
                    self.results.put(name, "bare", number, self.baselines[row.bare, number])
            for topic in [*last_topics.values(), *(runner.backlogs.values() if row.reads_backlog else [])]:
                topic.read_back()

    def compaction(self, seconds: float) -> None:
        """All latencies without compaction are measured first, because deleting a log can stall flushes."""
        row, runner = ROWS["compaction"], self.runner
        turns = self.turns(row)
        logs = [runner.write_dirty_log(client) for client, _ in turns]
        topics = {client: runner.create(client, row) for client in self.pair(row)}
        alone = [runner.run(client, WITHOUT_COMPACTION, topics[client], seconds).figures["p99"] for client, _ in turns]
        for (client, number), log, p99 in zip(turns, logs, alone, strict=True):
            measurement = runner.compact(log, topics[client], profile=number is None)
            measurement.figures |= {"p99_alone": p99, "p99_factor": measurement.figures["p99"] / p99}
            self.save("compaction", client, number, measurement)
        for topic in topics.values():
            topic.read_back()

    def idle(self, seconds: float) -> None:
        """Idle systems do not compete, so all are measured at once."""
        time.sleep(self.scaled(ROWS["idle"].warm_up))
        for number in self.numbers:
            before = {client: client.cluster.cpu_seconds() for client in self.pair(ROWS["idle"])}
            time.sleep(seconds)
            for client, earlier in before.items():
                percent = 100 * (client.cluster.cpu_seconds() - earlier) / seconds
                self.results.put(
                    "idle", client.label, number, {"percent": percent, "memory": client.cluster.memory_mib()}
                )
