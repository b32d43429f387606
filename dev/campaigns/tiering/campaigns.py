# SPDX-License-Identifier: Apache-2.0
"""The scenarios of dev/campaigns/tiering-run."""

import argparse
import base64
import json
import random
import re
import signal
import time
import urllib.request

from cluster import HOME, HOST, VARVE
from manual import Procedure
from stores import MockS3, SeaweedFS, TieredVarve, directory_settings
from systems import Refused, Run, require, start

RUNBOOK = "docs/runbooks/restore-cluster.md"
LOCAL_KIB = 512  # A record has 1 KiB.
LOCAL_RETENTION = (f"local.retention.bytes={LOCAL_KIB << 10}", f"segment.bytes={LOCAL_KIB << 9}")
COMPACTION = ("cleanup.policy=compact", f"segment.bytes={LOCAL_KIB << 8}", "min.cleanable.dirty.ratio=0.1")
# The topics of AuditedLoad.java, with their partitions and configs.
TOPICS = {"orders": (3, *LOCAL_RETENTION), "payments": (2, *LOCAL_RETENTION), "customers": (1, *COMPACTION)}
TIERED = ("orders", "payments")
FOREVER_MS = 2**62


def create_topics(run: Run, varve: TieredVarve) -> None:
    for topic, arguments in TOPICS.items():
        run.ask("create", varve.bootstrap, topic, *arguments, "remote.storage.enable=true")


def await_offsets(run: Run, varve: TieredVarve, which: str, at_least: int) -> None:
    for topic in TIERED:
        run.wait(
            f"the {which} offsets of {topic} to reach {at_least}",
            lambda topic=topic: min(run.ask("offsets", varve.bootstrap, topic, which)) >= at_least,
        )


def await_uploads(run: Run, varve: TieredVarve, *topics: str) -> None:
    for topic in topics:
        ends = run.wait(f"the end of {topic}", lambda topic=topic: run.ask("offsets", varve.bootstrap, topic, "end"))
        run.wait(
            f"the upload of {topic}",
            lambda topic=topic, ends=ends: all(
                last + 1 >= end
                for last, end in zip(run.ask("offsets", varve.bootstrap, topic, "tiered"), ends, strict=True)
            ),
        )


def verify(run: Run, varve: TieredVarve, source: str, topic: str = "", until_ms: int = FOREVER_MS) -> None:
    topic = topic or source
    starts, ends = (run.ask("offsets", varve.bootstrap, topic, which) for which in ("local", "end"))
    counts = run.ask("verify", varve.bootstrap, varve.servers("grpc"), source, topic, until_ms)
    figures = f"{counts['all']} records, {counts['committed']} of them committed"
    run.say(f"{topic}: both consumers read {figures}; the local logs have the offsets {starts} to {ends}")


def kill_nodes_and_store(run: Run, options: argparse.Namespace) -> None:
    store, varve = SeaweedFS(run), TieredVarve(run, "Varve", 3)
    varve.launch(store.settings)
    store.await_ready()
    start(run, varve)
    create_topics(run, varve)
    run.ask("write", varve.bootstrap, options.rate, options.seed)
    await_offsets(run, varve, "local", 1)

    choices = random.Random(options.seed)
    for kill in range(options.kills):
        # An outage of the store includes a leader change, so the new leader cannot read its manifests.
        outage = {0: "paused", 2: "killed", 6: "paused"}.get(kill % 10)
        if outage == "paused":
            store.send(signal.SIGSTOP)
        elif outage == "killed":
            store.kill()
        time.sleep(choices.uniform(0, 3))
        topic = choices.choice(list(TOPICS))
        where = (topic, choices.randrange(TOPICS[topic][0]))
        node = run.wait("a leader", lambda where=where: max(0, run.ask("leader", varve.bootstrap, *where)))
        varve.kill(node)
        run.say(f"killed node {node}, the leader of {topic}-{where[1]}" + (f"; the store is {outage}" * bool(outage)))
        run.wait("new leaders", lambda node=node: run.ask("leads", varve.bootstrap, node) == 0)
        varve.start(node)
        goal = run.wait("the end of orders", lambda: run.ask("end", varve.bootstrap, "orders")) + options.rate
        run.wait("new records", lambda goal=goal: run.ask("end", varve.bootstrap, "orders") >= goal)
        varve.await_ready()
        run.wait("full ISRs", lambda: run.ask("in-sync", varve.bootstrap))
        if outage == "paused":
            store.send(signal.SIGCONT)
        elif outage == "killed":
            store.start()
        if outage:
            await_uploads(run, varve, *TOPICS)
            run.say("the uploads have caught up")

    await_offsets(run, varve, "end", options.fill * LOCAL_KIB)
    run.say(f"{run.ask('write-stop', varve.bootstrap)} records were acknowledged during {options.kills} kills")
    await_uploads(run, varve, *TOPICS)
    await_offsets(run, varve, "local", (options.fill - 2) * LOCAL_KIB)
    for topic in TOPICS:
        verify(run, varve, topic)
    varve.shell("varve topic describe orders")
    varve.shell("varve cluster health --watch=1s --exit-when-healthy", shown=False)
    varve.report_errors()


def restore_point_ms(varve: TieredVarve, selection: str) -> int:
    plan = varve.shell(f"varve remote restore {selection} -o json", shown=False)
    return int(json.JSONDecoder().raw_decode(plan[plan.index("{") :])[0]["restorePointMs"])


def wipe_and_restore(run: Run, options: argparse.Namespace) -> None:
    store, varve = SeaweedFS(run), TieredVarve(run, "Varve", options.nodes)
    varve.launcher = options.before or VARVE
    varve.launch(store.settings)
    store.await_ready()
    start(run, varve)
    for topic, arguments in TOPICS.items():
        run.ask("create", varve.bootstrap, topic, *arguments)
    run.ask("write", varve.bootstrap, options.rate, options.seed)
    await_offsets(run, varve, "end", 1)
    backup = Procedure("docs/operations/backup.md", "Back up topics to the store", varve, {})
    for topic in TOPICS:
        backup.run(2, names={"orders": topic})
    await_offsets(run, varve, "local", 2 * LOCAL_KIB)
    backup.run(3)
    backup.finish()

    wiped_ms = int(time.time() * 1000)
    varve.wipe()
    run.say(f"wiped all nodes after {run.ask('write-abandon', varve.bootstrap)} acknowledged records")
    varve.launcher = VARVE
    varve.launch(store.settings)
    varve.await_ready()
    if options.before:
        mentions(varve.shell("varve remote restore --all --consistent", succeeds=False), "NO_RESTORE_POINT")
    cluster = Procedure(RUNBOOK, "Restore only the topics", varve, {})
    cluster.run(2)
    old_id = re.search(r"[\w-]{22}\.0", cluster.run(4))[0]
    point_ms = restore_point_ms(varve, "--all")
    cluster.run(5, 6)
    run.say(f"the restore point was {(wiped_ms - point_ms) / 1000:.1f} s old at the wipe, with uploads every 2 s")
    for topic in TOPICS:
        verify(run, varve, topic, until_ms=point_ms)
    configs = varve.shell("varve topic describe customers --configs", shown=False)
    require(re.search(r"cleanup.policy\W+compact", configs), f"customers has lost its configs: {configs}")
    for topic in TOPICS:
        cluster.run(7, names={"orders": topic})
    resumed = run.ask("resume", varve.bootstrap)
    run.say(f"billing skipped no record, read {resumed['repeated']} again, and {resumed['new']} for the first time")
    refusal = cluster.run(9, succeeds=False, names={"PREFIX_ID": old_id})
    require("24 hours" in refusal, "the purge of a prefix that was just in use was refused for another reason")
    cluster.finish()

    # The restored cluster must be a backup of its own, also of what it has written since.
    run.ask("write", varve.bootstrap, options.rate, options.seed + 1)
    goal = run.ask("end", varve.bootstrap, "orders") + 5 * options.rate
    run.wait("new records", lambda: run.ask("end", varve.bootstrap, "orders") >= goal)
    run.say(f"{run.ask('write-stop', varve.bootstrap)} more records were acknowledged")
    await_uploads(run, varve, *TOPICS)
    ends = run.ask("offsets", varve.bootstrap, "orders", "end")
    varve.shell("varve topic delete orders -y")
    topic = Procedure("docs/runbooks/restore-topic.md", "Restore a deleted topic", varve, {})
    new_id = re.search(r"([\w-]{22}\.0) +orders +deleted", topic.run(1))[1]
    topic.run(2, 3, 4, names={"PREFIX_ID": new_id})
    topic.finish()
    require(run.ask("offsets", varve.bootstrap, "orders", "end") == ends, f"orders no longer ends at {ends}")
    verify(run, varve, "orders")
    varve.report_errors()


def read_with_every_client(run: Run, options: argparse.Namespace) -> None:
    varve = TieredVarve(run, "Varve", 3)
    varve.launch(directory_settings(run.directory / "store"), ("kafka", "mqtt"))
    start(run, varve)
    create_topics(run, varve)
    varve.shell("varve mqtt route add 'orders/#' orders --direction out")
    subscriber = f"mosquitto_sub -h {HOST} -p {varve.port(1, 'mqtt')} -i archive -c -q 1 -t 'orders/#'"
    run.wait("an MQTT session", lambda: not varve.shell(f"{subscriber} -E", succeeds=None, shown=False))
    run.ask("write", varve.bootstrap, 2 * options.rate, options.seed)
    await_offsets(run, varve, "local", 2 * LOCAL_KIB)
    run.say(f"{run.ask('write-stop', varve.bootstrap)} records were acknowledged")
    for topic in TOPICS:
        verify(run, varve, topic)
    run.say(
        f"both clients found the right offsets for {run.ask('look-up', varve.bootstrap, varve.servers('grpc'))} times"
    )

    written = [run.ask("written", varve.bootstrap, "orders", partition) for partition in range(3)]
    expected = sorted(number for records in written for _, number in records)

    def check(reader: str, output: str) -> None:
        numbers = sorted(int(found) for found in re.findall(r"(?m)^(?:\d+ \d+ \S+ )?(\d{15})\.", output))
        require(numbers == expected, f"{reader} read {len(numbers)} records of {len(expected)}: {output[-500:]}")
        run.say(f"{reader} read all {len(expected)} records of orders once")

    varve.shell("varve queue create shippers orders", shown=False)
    for reader, line in {
        "a queue's worker": f"varve consume orders --queue shippers -F -n {len(expected)}",
        "an MQTT session": f"{subscriber} -C {len(expected)}",
        "varve consume": "varve consume orders",
        "kcat": f"kcat -C -b {varve.bootstrap} -t orders -e -q",
        "kafka-python": f"/usr/bin/python3 {HOME}/dev/kafka/client_python.py {varve.bootstrap} read orders offset 0",
    }.items():
        check(reader, varve.shell(f"timeout 180 {line}", shown=False))
    check("the console", "\n".join(value for p in range(3) for value in read_in_console(varve, p, len(written[p]))))

    # Without local retention, the new replica keeps everything that it copies.
    run.ask("alter", varve.bootstrap, "orders", "local.retention.bytes=-2")
    local_start = run.ask("offsets", varve.bootstrap, "orders", "local")[0]
    topic_id = re.search(r'"topicId": *"(.*?)"', varve.shell("varve topic describe orders -o json", shown=False))[1]
    log = varve.directory / f"node-3/data/logs/{topic_id}-0"
    varve.shell("varve partition move orders:0 --to 1,2 --wait")
    run.wait("the deletion of the old replica", lambda: not log.exists())
    varve.shell("varve partition move orders:0 --to 3,1,2 --wait")
    first = min(int(segment.stem) for segment in log.glob("*.log"))
    require(first >= local_start - LOCAL_KIB // 2 > 0, f"the new replica begins at {first} instead of {local_start}")
    run.say(f"the new replica of orders-0 copied the offsets from {first}, of {len(written[0])}")
    if run.ask("leader", varve.bootstrap, "orders", 0) != 3:
        varve.shell("varve partition transfer-leader orders:0 --to 3")
    verify(run, varve, "orders")
    varve.report_errors()


def read_in_console(varve: TieredVarve, partition: int, end: int) -> list[str]:
    """Makes the calls of the console's record browser, at a node that forwards most of them."""
    values, offset = [], 0
    while offset < end:
        body = json.dumps({"topic": "orders", "partition": partition, "offset": offset}).encode()
        url = f"http://{varve.address(1, 'http')}/console/api/Read"
        request = urllib.request.Request(url, body, {"Content-Type": "application/json"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as response:
            page = json.load(response)
        require(page["records"], f"the console got no record at offset {offset} of orders-{partition}")
        values += [base64.b64decode(record["value"]).decode() for record in page["records"]]
        offset = int(page["nextOffset"])
    return values


def mentions(text: str, *words: str) -> None:
    """Each of the words is a regular expression."""
    for word in words:
        require(re.search(word, text, re.IGNORECASE), f'the message does not mention "{word}"')
    require("\tat " not in text and "-secret" not in text, "the message has a stack trace or a secret key")


def make_mistakes(run: Run, options: argparse.Namespace) -> None:
    store, careless, varve = SeaweedFS(run), MockS3(run), TieredVarve(run, "Varve", 1)
    careless.ignores_conditions = True
    varve.launch(store.settings | {"remote.url": "s3://no-such-bucket/tier"})
    store.await_ready()
    start(run, varve)
    for topic, arguments in TOPICS.items():
        run.ask("create", varve.bootstrap, topic, *arguments)
    enable = "varve topic alter orders --set remote.storage.enable=true"

    run.say("--- a wrong bucket")
    mentions(varve.shell(enable, succeeds=False), "no-such-bucket", "remote.url")
    run.say("--- wrong credentials")
    varve.restart_with(store.settings | {"remote.s3.secret.access.key": "a-wrong-secret"})
    mentions(varve.shell(enable, succeeds=False), "credentials|access.key")
    run.say("--- a store without conditional writes")
    varve.restart_with(careless.settings)
    mentions(varve.shell(enable, succeeds=False), "conditional|If-Match|If-None-Match")
    try:
        run.ask("alter", varve.bootstrap, "orders", "remote.storage.enable=true")
        require(False, "Kafka's admin client could enable tiering")
    except Refused as refusal:
        run.say(f"Kafka's admin client: {refusal}")
        mentions(str(refusal), "conditional|If-Match|If-None-Match")

    varve.restart_with(store.settings)
    varve.shell(enable)
    run.ask("write", varve.bootstrap, 2 * options.rate, options.seed)
    run.wait("local retention", lambda: min(run.ask("offsets", varve.bootstrap, "orders", "local")) > 2 * LOCAL_KIB)
    run.ask("write-stop", varve.bootstrap)
    varve.restart_with(store.settings)  # The node's caches could otherwise serve the records.

    # The second object of a partition is removed or damaged, so a reader must stop after the first.
    saved = {}
    for partition, fault in enumerate(("missing", "corrupt")):
        found = [re.search(rf"\.0/{partition}/(\d+)-", key) for key in store.keys()]
        offset, key = sorted((int(match[1]), match.string) for match in found if match)[1]
        saved[key] = store.call("GET", key)[1]
        run.say(f"--- a {fault} object at offset {offset} of orders-{partition}")
        if fault == "missing":
            store.call("DELETE", key)
        else:
            store.call("PUT", key, saved[key][:100] + bytes([saved[key][100] ^ 1]) + saved[key][101:])
        words = (key.rsplit("/", 1)[1], "missing|does not exist" if fault == "missing" else "corrupt|damaged")
        for line in (
            f"timeout 60 varve consume orders -p {partition} -f '%o\\n' --timeout 10s",
            f"timeout 5 kcat -C -b {varve.bootstrap} -t orders -p {partition} -e -u -f '%o\\n'",
        ):
            output = varve.shell(line, succeeds=False, shown=False)
            offsets = [int(number) for number in re.findall(r"(?m)^\d+$", output)]
            messages = re.sub(r"(?m)^\d+\n", "", output)
            run.say(f"$ {line}\n{len(offsets)} records\n{messages[:1000]}")
            require(offsets == list(range(offset)), f"it should have read exactly the offsets below {offset}")
            if "varve consume" in line:
                mentions(messages, *words)
        mentions(varve.shell(f"varve why orders:{partition}", succeeds=None), *words)

    run.say("--- a queue waits for the objects, and nothing is lost when they are back")
    varve.shell("varve queue create shippers orders --no-dead-letter-topic", shown=False)
    worker = "varve consume orders --queue shippers -f '%p %o\\n'"
    jobs = re.findall(r"(?m)^\d+ \d+$", varve.shell(f"timeout 20 {worker} -F", succeeds=None, shown=False))
    for key, content in saved.items():
        store.call("PUT", key, content)
    left = run.ask("end", varve.bootstrap, "orders") - len(jobs)
    require(left > 0, "the queue has delivered records of the objects that were gone")
    jobs += re.findall(r"(?m)^\d+ \d+$", varve.shell(f"timeout 120 {worker} -F -n {left}", shown=False))
    require(len(set(jobs)) == len(jobs), "the queue has repeated a record, and skipped another")
    run.say(f"the queue delivered {len(jobs) - left} records before the repair, and the other {left} after it")
    verify(run, varve, "orders")
    varve.report_errors()
