# SPDX-License-Identifier: Apache-2.0
"""The scenario `kills` of dev/campaigns/schemas-run."""

import argparse
import collections
import random
import re
import signal
import statistics
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from registries import FORMATS, TOPIC, Json, SchemaVarve, sample
from systems import Run, require, start

CLIENTS = 50
Content = tuple[str, str, int]  # the arguments of `sample`


def content_of(answer: Json) -> Content:
    """Recognizes a sample, however the registry has printed it."""
    text = answer["schema"]
    return answer.get("schemaType", "AVRO"), re.search(r"(Own|Shared|Probe)\w+", text)[0], text.count("column")


@dataclass
class Ledger:
    """What the registry has acknowledged to all clients."""

    contents: dict[int, Content] = field(default_factory=dict)
    ids: dict[Content, int] = field(default_factory=dict)
    versions: dict[str, list[int]] = field(default_factory=dict)  # the ids of each subject that is not deleted
    purged: set[int] = field(default_factory=set)
    events: list[str] = field(default_factory=list)
    ended: threading.Event = field(default_factory=threading.Event)


class Client:
    """Works on subjects of its own, and repeats each request until it knows the outcome."""

    def __init__(self, varve: SchemaVarve, ledger: Ledger, number: int, options: argparse.Namespace) -> None:
        self.ledger, self.number, self.pause_seconds = ledger, number, CLIENTS / options.rate
        self.choices = random.Random(f"{options.seed}/{number}")
        self.nodes = {node: varve.rest(node) for node in varve.nodes}

    def request(self, method: str, path: str, body: Json = None, avoid: int = 0, done: int = 0) -> tuple[int, Json]:
        """Returns the node and its answer. The error code `done` shows that an earlier attempt has succeeded."""
        deadline, is_retry = time.monotonic() + 120, False
        while True:
            node = self.choices.choice([node for node in self.nodes if node != avoid])
            status, answer = self.nodes[node].send(method, path, body)
            if status == 200 or (is_retry and status == 404 and answer["error_code"] == done):
                return node, answer
            may_retry = (status == 0 or status >= 500) and time.monotonic() < deadline
            require(may_retry, f"node {node} answered {method} {path} with {status}: {answer}")
            self.ledger.events.append(f"retries after {answer['error_code'] if status else 'no response'}")
            is_retry = True
            time.sleep(0.2 if status else 0.02)

    def register(self, subject: str, content: Content, event: str) -> int:
        self.ledger.ended.wait(self.choices.expovariate(1 / self.pause_seconds))
        node, answer = self.request("POST", f"/subjects/{subject}/versions", sample(*content))
        given = answer["id"]
        owner, earlier = self.ledger.contents.setdefault(given, content), self.ledger.ids.setdefault(content, given)
        require(owner == content, f"the id {given} was given to {owner} and to {content}")
        require(earlier == given, f"{content} had the id {earlier}, and node {node} gave it {given}")
        reader, answer = self.request("GET", f"/schemas/ids/{given}", avoid=node)
        require(content_of(answer) == content, f"node {reader} has {answer} as {given}, instead of {content}")
        self.ledger.events.append(f"registrations of {event} schemas")
        return given

    def fill_subject(self, subject: str) -> None:
        kind, is_shared = self.choices.choice(FORMATS), self.choices.random() < 0.3
        # The shared name keeps changing, so that clients race to register it first.
        name = f"Shared{len(self.ledger.versions) // 20}" if is_shared else f"Own{subject}"
        contents = [(kind, name, fields) for fields in range(1, self.choices.randint(2, 4))]
        ids = [self.register(subject, content, "shared" if is_shared else "new") for content in contents]
        if self.choices.random() < 0.75:
            self.ledger.versions[subject] = ids
            return
        self.request("DELETE", f"/subjects/{subject}", done=40404)
        self.ledger.events.append("soft deletions")
        if not is_shared and self.choices.random() < 0.6:  # This often deletes the highest id (R8).
            self.request("DELETE", f"/subjects/{subject}?permanent=true", done=40401)
            self.ledger.purged.update(ids)
            self.ledger.events.append("permanent deletions")

    def work(self) -> None:
        subjects: list[str] = []
        while not self.ledger.ended.is_set():
            subjects.append(f"c{self.number}_{len(subjects)}")
            self.fill_subject(subjects[-1])
            if ids := self.ledger.versions.get(old := self.choices.choice(subjects)):
                self.register(old, self.ledger.contents[self.choices.choice(ids)], "repeated")


def verify(run: Run, varve: SchemaVarve, ledger: Ledger) -> None:
    for node in varve.nodes:
        rest = varve.rest(node)
        listed = collections.defaultdict(list)
        for version in run.wait("the list of schemas", lambda rest=rest: rest.call("GET", "/schemas")):
            if not version["subject"].startswith("Probe"):
                listed[version["subject"]].append((version["version"], version["id"]))
        for subject in {*listed, *ledger.versions}:
            expected = list(enumerate(ledger.versions.get(subject, []), 1))
            require(listed[subject] == expected, f"node {node} has {listed[subject]} in {subject}, not {expected}")
        for given, content in ledger.contents.items():
            status, answer = rest.send("GET", f"/schemas/ids/{given}")
            is_right = status == 404 if given in ledger.purged else status == 200 and content_of(answer) == content
            require(is_right, f"node {node} answered {status} for the id {given} of {content}: {answer}")
    kept = f"{len(ledger.contents) - len(ledger.purged)} ids and {len(ledger.versions)} subjects"
    run.say(f"every node has all {kept}, and none of the {len(ledger.purged)} permanently deleted ids")


def inject(run: Run, varve: SchemaVarve, fault: str) -> float:
    """Returns the seconds until a registration succeeded, once the node is back."""
    node = varve.other(varve.leader()) if fault == "killed follower" else varve.leader()
    began = time.monotonic()
    varve.send(signal.SIGSTOP, node) if fault == "paused leader" else varve.kill(node)
    seconds = varve.seconds_to_resume(node, began)
    run.say(f"{fault} {node}; a registration succeeded after {seconds:.1f} s")
    varve.send(signal.SIGCONT, node) if fault == "paused leader" else varve.start(node)
    varve.await_in_sync()
    return seconds


def verify_compacted(run: Run, varve: SchemaVarve, ledger: Ledger) -> None:
    """Deletes the highest id, and restarts all nodes on a log that has lost its records and tombstones (R8)."""
    rest = varve.rest(1)
    highest = rest.register("ProbeHighest", sample("AVRO", "ProbeHighest"))
    for query in ("", "?permanent=true"):
        rest.call("DELETE", f"/subjects/ProbeHighest{query}")

    def is_compacted() -> bool:
        """Reads the files, because a node's tail cache still serves the batches as they were appended."""
        for node in varve.nodes:
            stored = b"".join(path.read_bytes() for path in varve.directory.glob(f"node-{node}/data/logs/*/*.log"))
            if b'{"maxId":%d}' % highest not in stored or b"ProbeHighest" in stored:
                return False
        return True

    run.wait("the compaction", is_compacted)
    verify(run, varve, ledger)
    varve.restart_with({})
    verify(run, varve, ledger)
    keys = varve.shell(f"kcat -b {varve.bootstrap} -C -t {TOPIC} -e -q -f '%k\\n'", shown=False).splitlines()
    require(not any("ProbeHighest" in key for key in keys), "the compacted log still has the deleted subject")
    run.say(f"all nodes have restarted on {len(keys)} of {run.ask('end', varve.bootstrap, TOPIC)} records")
    following = run.wait("a registration", lambda: rest.register("ProbeLast", sample("AVRO", "ProbeLast")))
    require(following > highest, f"a new schema got the id {following}, although {highest} had been used")


def register_under_kills(run: Run, options: argparse.Namespace) -> None:
    varve, ledger = SchemaVarve(run, "Varve", 3), Ledger()
    varve.launch({"compaction.check.interval.ms": 2000})
    start(run, varve)
    faults = ["killed follower" if kill % 5 == 4 else "killed leader" for kill in range(options.kills)]
    faults += ["paused leader"] * (1 + options.kills // 7)
    choices, times = random.Random(options.seed), collections.defaultdict(list)
    choices.shuffle(faults)
    with ThreadPoolExecutor(CLIENTS) as pool:
        clients = [pool.submit(Client(varve, ledger, number, options).work) for number in range(CLIENTS)]
        try:
            varve.leader()  # The clients' first writes race to create the topic.
            varve.shell(f"varve topic alter {TOPIC} --set max.compaction.lag.ms=10000 --set delete.retention.ms=10000")
            for fault in faults:
                time.sleep(choices.uniform(1, 3))
                if any(client.done() for client in clients):
                    break
                times[fault].append(inject(run, varve, fault))
        finally:
            ledger.ended.set()
        for client in clients:
            client.result()
    for event, count in sorted(collections.Counter(ledger.events).items()):
        run.say(f"{count} {event}")
    for fault, seconds in times.items():
        figures = f"{statistics.median(seconds):.1f} s at the median, and {max(seconds):.1f} s at most"
        run.say(f"{fault}, {len(seconds)} times: registration resumed after {figures}")
    verify_compacted(run, varve, ledger)
    varve.report_errors()
