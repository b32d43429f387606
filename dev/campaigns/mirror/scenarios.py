# SPDX-License-Identifier: Apache-2.0
"""The scenarios of dev/campaigns/mirror-run in which mirroring is expected to succeed."""

import argparse
import json
import random
import secrets
import time

from manual import Procedure
from systems import RELEASES, Kafka, MirrorMaker, Run, Varve, compare, require, start, write_properties

GUIDE = "docs/guides/migrate-from-kafka.md"
STANDBY, RUNBOOK = "docs/operations/standby.md", "docs/runbooks/failover.md"
LOAD_TOPICS = ("plain", "compressed", "compacted", "trimmed", "transactional", "compacted-transactional")


def topic_states(cluster: Varve, link: str) -> dict[str, str]:
    """Returns the reason why each topic is paused, or else its state."""
    output = cluster.mirror("status", link, "-o", "json", succeeds=None, shown=False)
    require("{" in output, f"varve mirror status printed: {output}")
    topics = json.JSONDecoder().raw_decode(output[output.index("{") :])[0]["links"][0].get("topics", [])
    return {one["name"]: one.get("pauseReason") or one["state"].removeprefix("MIRROR_TOPIC_STATE_") for one in topics}


def await_offsets(run: Run, source: Kafka | Varve, mirror: Varve, group: str) -> None:
    expected = run.ask("committed", source.bootstrap, group)
    require(expected, f"the group {group} has no offsets on {source.name}")
    run.wait(f"the offsets of {group}", lambda: run.ask("committed", mirror.bootstrap, group) == expected)
    run.say(f"{group}: equal committed offsets, {expected}")


def await_progress(run: Run, cluster: Kafka | Varve, topic: str, offsets: int) -> None:
    goal = run.wait(f"the end of {topic}", lambda: [run.ask("end", cluster.bootstrap, topic)])[0] + offsets
    run.wait(f"new records in {topic} on {cluster.name}", lambda: run.ask("end", cluster.bootstrap, topic) >= goal)


def kill_leader(run: Run, cluster: Kafka | Varve, choices: random.Random) -> int:
    topic, partition = choices.choice(LOAD_TOPICS), choices.randrange(3)
    node = run.wait("a leader", lambda: max(0, run.ask("leader", cluster.bootstrap, topic, partition)))
    cluster.kill(node)
    run.say(f"killed node {node} of {cluster.name}, the leader of {topic}-{partition}")
    return node


def copy_under_kills(run: Run, options: argparse.Namespace) -> None:
    kafka, varve = Kafka(run, options.release, 3), Varve(run, "Varve", 3)
    kafka.launch()
    start(run, kafka)
    run.ask("load-topics", kafka.bootstrap)
    run.ask("load", kafka.bootstrap, options.rate, options.seed)
    varve.launch()
    start(run, varve)

    def has_compacted() -> bool:
        checkpoints = kafka.directory.glob("*/data/cleaner-offset-checkpoint")
        return sum(path.read_text().count("compacted") for path in checkpoints) >= 12  # of 18 replicas

    run.wait("Kafka's first compaction", has_compacted)
    run.wait("Kafka's first trim", lambda: run.ask("committed", kafka.bootstrap, "billing"))
    varve.add_source("old", {"bootstrap.servers": kafka.bootstrap})
    varve.mirror("create", "old", "--topics", "*")
    run.ask("create", kafka.bootstrap, "later", 1, "retention.ms=987654321")
    run.ask("grow", kafka.bootstrap, "compressed", 4)
    run.ask("send", kafka.bootstrap, "later", 100)
    run.ask("send", kafka.bootstrap, "compressed", 100)

    choices = random.Random(options.seed)
    for left in range(options.kills, 0, -2):
        # The second kill comes before the first node's partitions have new leaders.
        sides = choices.sample([kafka, varve], min(2, left))
        killed = []
        for side in sides:
            killed.append((side, kill_leader(run, side, choices)))
            time.sleep(choices.uniform(0, 3))
        for side, node in killed:
            run.wait("new leaders", lambda side=side, node=node: run.ask("leads", side.bootstrap, node) == 0)
        await_progress(run, varve, "transactional", options.rate // 2)
        for side, node in killed:
            side.start(node)
        for side in sides:
            side.await_ready()
            run.wait(f"the ISRs of {side.name}", lambda side=side: run.ask("in-sync", side.bootstrap))

    run.say(f"{run.ask('load-stop', kafka.bootstrap)} records were acknowledged during {options.kills} kills")
    compare(run, kafka, varve, *LOAD_TOPICS, "later")
    await_offsets(run, kafka, varve, "billing")
    varve.mirror("verify", "old", "--full")
    varve.mirror("status", "old")
    varve.mirror("promote", "old")
    for topic in LOAD_TOPICS[:2]:
        run.ask("send", varve.bootstrap, topic, 10)
    varve.report_errors()


def copy_remote_records(run: Run, options: argparse.Namespace) -> None:
    kafka, varve = Kafka(run, RELEASES[0], 1), Varve(run, "Varve", 1)
    # After its first remote read, Kafka answers fetches without records and without an error, as for a slow one.
    quota = {"remote.log.manager.fetch.max.bytes.per.second": 1, "remote.log.manager.fetch.quota.window.num": 3600}
    kafka.launch(kafka.tiered_storage() | quota)
    varve.launch()
    start(run, kafka, varve)
    configs = ("remote.storage.enable=true", "local.retention.bytes=1", f"segment.bytes={1 << 20}")
    run.ask("create", kafka.bootstrap, "orders", 2, *configs)
    run.ask("send", kafka.bootstrap, "orders", 20_000)
    run.wait("Kafka's uploads", lambda: len(list(kafka.directory.glob("1/data/orders-*/*.log"))) == 2)
    varve.add_source("old", {"bootstrap.servers": kafka.bootstrap})
    varve.mirror("create", "old", "--topics", "*", "--no-wait")

    def is_waiting() -> bool:
        status = varve.mirror("status", "old", "--partitions", succeeds=None, shown=False)
        require("MISSING_TAIL" not in status, f"the link takes remote records for missing: {status}")
        return "remote.fetch.max.wait.ms" in status

    run.wait("the link to name the remote store", is_waiting, interval=5)
    varve.mirror("status", "old", "--partitions", succeeds=None)
    kafka.stop()
    write_properties(kafka.directory / "1/server.properties", kafka.settings(1) | kafka.tiered_storage())
    kafka.start()
    kafka.await_ready()
    compare(run, kafka, varve, "orders")
    varve.mirror("verify", "old", "--full")
    varve.mirror("promote", "old")
    varve.report_errors()


def migrate(run: Run, options: argparse.Namespace) -> None:
    """One set of applications stops on Kafka, and continues on the link's copy and on MirrorMaker's."""
    kafka, varve, other = Kafka(run, RELEASES[0], 1), Varve(run, "Varve", 1), Varve(run, "Varve-for-MM2", 1)
    kafka.launch(kafka.secure_listener())
    varve.launch()
    other.launch()
    start(run, kafka, varve, other)
    run.ask("user", kafka.bootstrap, "mirror", "change-me")
    allow_mirroring(run, kafka, "mirror")
    maker = MirrorMaker(run, other)
    run.ask("applications", kafka.bootstrap, run.directory / "state")
    await_progress(run, kafka, "totals", 100)

    # Streams' internal topics exist by now. The intervals are shorter than MirrorMaker's defaults of 60 s.
    maker.add("records", "MirrorSourceConnector", kafka.bootstrap, {"consumer.isolation.level": "read_committed"})
    intervals = ("emit.checkpoints", "sync.group.offsets", "refresh.groups")
    checkpoints = {f"{name}.interval.seconds": 5 for name in intervals} | {"sync.group.offsets.enabled": "true"}
    maker.add("offsets", "MirrorCheckpointConnector", kafka.bootstrap, checkpoints)

    names = {"kafka-1.example:9093": kafka.address(1, 2), "kafka-ca.crt": f"{run.directory}/kafka.crt"}
    guide = Procedure(GUIDE, "Steps", varve, names)
    varve.add_source("old", dict(line.split("=", 1) for line in guide.block(1)))
    guide.run(2, 3, 4, 5)
    run.wait("MirrorMaker's offsets", lambda: run.ask("committed", other.bootstrap, "billing"))
    run.say(f"stopped the applications: {run.ask('applications-stop', kafka.bootstrap)}")
    stopped = time.monotonic()
    guide.run(7)
    counts = {"link": run.ask("applications-finish", varve.bootstrap, run.directory / "state")}
    guide.run(9)
    guide.finish()

    end = run.ask("end", kafka.bootstrap, "orders")
    run.wait("MirrorMaker's copy", lambda: run.ask("end", other.bootstrap, "orders") >= end)
    time.sleep(max(15, stopped + 60 - time.monotonic()))  # Nothing shows that MirrorMaker's offsets are final.
    maker.stop()
    # The old state directory has Kafka's changelog offsets, which mean nothing in this copy.
    counts["MirrorMaker 2"] = run.ask("applications-finish", other.bootstrap, run.directory / "new-state")

    rows = {"orders": "input records", "unread": "never read by the group", "readTwice": "read twice by the group"}
    rows |= {"missingOutputs": "without an output", "duplicateOutputs": "duplicate outputs"}
    rows["wrongTotals"] = "outputs with a wrong count"
    print(f"{'':28}" + "".join(f"{tool:>15}" for tool in counts))
    for key, title in rows.items():
        print(f"{title:28}" + "".join(f"{figures[key]:15}" for figures in counts.values()))
    varve.report_errors()
    require(not any(counts["link"][key] for key in rows if key != "orders"), "the link lost or repeated records")


def allow_mirroring(run: Run, kafka: Kafka, user: str) -> None:
    """Grants the permissions that docs/operations/mirroring.md#permissions-on-the-source lists."""
    for acl in ("read topic *", "describe_configs topic *", "describe group *", "describe_configs group *"):
        run.ask("allow", kafka.bootstrap, user, acl)
    for operation in ("describe", "describe_configs"):
        run.ask("allow", kafka.bootstrap, user, operation, "cluster kafka-cluster")


def fail_over_and_back(run: Run, options: argparse.Namespace) -> None:
    east, west = Varve(run, "east", options.nodes), Varve(run, "west", options.nodes)
    key = run.directory / "backup.key"
    key.write_text(secrets.token_urlsafe(32))
    for cluster, source in ((east, west), (west, east)):
        cluster.launch({"backup.key.file": str(key)})
        cluster.add_source(source.name, {"bootstrap.servers": source.bootstrap})
    start(run, east, west)
    names = {"east-1:7171": east.servers("grpc"), "west-1:7171": west.servers("grpc")}
    run.ask("load-topics", east.bootstrap)
    for topic in ("orders", "quiet"):
        run.ask("create", east.bootstrap, topic, 2)
        run.ask("send", east.bootstrap, topic, 100)
    run.ask("load", east.bootstrap, options.rate, options.seed)
    topics = (*LOAD_TOPICS, "orders", "quiet")

    setup = Procedure(STANDBY, "Set up a standby", west, names)
    setup.run(2)
    run.wait("a checkpoint", lambda: run.ask("committed", west.bootstrap, "billing"))
    setup.run(3)
    setup.finish()

    # Whether the other topics lose records depends on the moment of the kill. This one loses exactly 40.
    west.mirror("pause", "east", "--topics", "orders")
    time.sleep(3)
    run.ask("send", east.bootstrap, "orders", 40)
    east.kill()
    run.say(f"killed all nodes of east after {run.ask('load-abandon', east.bootstrap)} acknowledged records")

    failover = Procedure(RUNBOOK, "Fail over", west, names)
    failover.run(2, 3)
    failover.finish()
    require(run.ask("end", west.bootstrap, "orders") == 100, "west has other records of orders than it had copied")
    for partition, offset in run.ask("committed", west.bootstrap, "billing").items():
        require(offset <= run.ask("ends", west.bootstrap, "plain")[partition], f"billing is ahead of {partition}")
    run.ask("load", west.bootstrap, options.rate, options.seed + 1)
    run.ask("send", west.bootstrap, "orders", 60)
    await_progress(run, west, "transactional", options.rate)

    east.start()
    start(run, east)
    failback = Procedure(RUNBOOK, "Fail back", east, names)
    failback.run(1, 2)

    def settled() -> dict[str, str] | None:
        states = topic_states(east, "west")
        return states if len(states) == len(topics) and "COPYING" not in states.values() else None

    states = run.wait("the adoption", settled, interval=5)
    failback.run(3, succeeds=False)
    require(states["orders"] == "DIVERGED" and states["quiet"] == "FOLLOWING", f"the topics are {states}")
    for topic in (topic for topic in topics if states[topic] == "DIVERGED"):
        failback.run(4, names={"orders": topic})
    exported = len((run.directory / "orders.jsonl").read_text().splitlines())
    require(exported == 140, f"the export of orders has {exported} records instead of 140")
    run.wait("the new copies", lambda: set((settled() or {}).values()) == {"FOLLOWING"}, interval=5)
    failback.run(5)
    failback.finish()

    exchanged = {"east-1:7171": names["west-1:7171"], "west-1:7171": names["east-1:7171"]}
    switch = Procedure(STANDBY, "Switch over as planned", east, exchanged | {"east": "west", "west": "east"})
    run.say(f"stopped the clients after {run.ask('load-stop', west.bootstrap)} acknowledged records on west")
    switch.run(2, 3)
    compare(run, west, east, *topics)
    await_offsets(run, west, east, "billing")
    switch.run(4)
    run.ask("load", east.bootstrap, options.rate, options.seed + 2)
    await_progress(run, east, "transactional", options.rate)
    switch.finish()
    run.say(f"stopped the clients after {run.ask('load-stop', east.bootstrap)} acknowledged records on east")
    compare(run, east, west, *topics)
    await_offsets(run, east, west, "billing")
    west.mirror("verify", "east", "--full")
    east.report_errors()
    west.report_errors()
