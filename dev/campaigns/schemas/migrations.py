# SPDX-License-Identifier: Apache-2.0
"""The scenarios `migrate` and `restore` of dev/campaigns/schemas-run."""

import argparse
import json
import re
import shlex
import time

from campaigns import RUNBOOK
from manual import Procedure
from registries import FORMATS, TOPIC, Json, Peer, Rest, SchemaVarve, quoted, sample
from stores import SeaweedFS
from systems import RELEASES, Kafka, Refused, Run, require, start

GUIDE = "docs/guides/migrate-schemas.md"
WAYS = {"in-place": "Take over a registry's topic", "mirror": "Migrate with a mirror", "import": "Migrate over REST"}
# For each format, the name of a reference to the sample Part, and a schema that uses it.
REFERRING = {
    "AVRO": ("Part", '{"type": "record", "name": "Whole", "doc": "€", "fields": [{"name": "part", "type": "Part"}]}'),
    "PROTOBUF": (
        "part.proto",
        'syntax = "proto3";\npackage shop;\nimport "part.proto";\n// A comment\nmessage Whole { Part part = 1; }',
    ),
    "JSON": ("part.json", '{"type": "object", "title": "Größe", "properties": {"part": {"$ref": "part.json"}}}'),
}


class Contents:
    """Fills a registry, and compares another one with it."""

    def __init__(self, run: Run, source: Rest) -> None:
        self.run, self.source = run, source
        self.live: list[tuple[str, Json, int]] = []  # the subject, the request and the id
        self.ids: set[int] = set()
        for kind in FORMATS:
            self.add_subjects(kind)
        source.call("PUT", "/config", {"compatibility": "BACKWARD_TRANSITIVE"})
        self.add_latest("early")

    def add(self, subject: str, schema: Json, *deletions: str) -> None:
        self.ids.add(given := self.source.register(subject, schema))
        for suffix in deletions:
            self.source.call("DELETE", f"/subjects/{subject}{suffix}")
        if not deletions:
            self.live.append((subject, schema, given))

    def add_subjects(self, kind: str) -> None:
        for fields in range(1, 5):
            self.add(f"{kind}-value", sample(kind, "Order", fields))
        for suffix in ("2", "3", "3?permanent=true"):
            self.source.call("DELETE", f"/subjects/{kind}-value/versions/{suffix}")
        del self.live[-3:-1]
        self.add(f"{kind}/shared", sample(kind, "Order"))
        self.add(f"{kind}-deleted", sample(kind, "Deleted"), "")
        self.add(f"{kind}-part", sample(kind, "Part"))
        name, text = REFERRING[kind]
        references = [{"name": name, "subject": f"{kind}-part", "version": 1}]
        try:
            self.add(f"{kind}-nested-value", {"schemaType": kind, "schema": text, "references": references})
        except Refused as refusal:
            require("references are not supported" in str(refusal), str(refusal))
            self.run.say(f"the source does not support references in {kind}")
        # These versions are incompatible under the level that their subject ends with.
        self.source.call("PUT", f"/config/{kind}-changed", {"compatibility": "NONE"})
        self.add(f"{kind}-changed", sample(kind, "Before", 2))
        self.add(f"{kind}-changed", sample(kind, "After"))
        self.source.call("PUT", f"/config/{kind}-changed", {"compatibility": "FULL"})

    def add_latest(self, name: str) -> None:
        """Leaves the highest id permanently deleted, and takes the snapshot that `compare` expects."""
        self.source.connection.close()
        self.add(name, sample("AVRO", name))
        self.add(f"{name}-purged", sample("AVRO", f"{name}_purged"), "", "?permanent=true")
        self.expected = snapshot(self.source)

    def compare(self, varve: SchemaVarve) -> None:
        for node in varve.nodes:
            rest = varve.rest(node)
            found = snapshot(rest)
            for path, value in self.expected.items():
                require(found.get(path) == value, f"node {node} has {found.get(path)} at {path}, instead of {value}")
            for subject, schema, old in self.live:
                given = rest.register(subject, schema)
                require(given == old, f"node {node} gave the id {given} instead of {old} to {schema} in {subject}")
            require(snapshot(rest) == found, "registering the old schemas again has changed the registry")
        self.run.say(f"every node has the same {len(found)} answers, and the old ids for {len(self.live)} requests")

    def finish(self, varve: SchemaVarve) -> None:
        self.compare(varve)
        ids = [varve.rest(n).register(f"{k}-value", sample(k, "Order", 5)) for n, k in enumerate(FORMATS, 1)]
        require(len(set(ids) - self.ids) == len(ids), f"the new ids {ids} collide with those up to {max(self.ids)}")
        self.run.say(f"new versions got the ids {ids}; the highest old one is {max(self.ids)}")
        varve.report_errors()


def snapshot(rest: Rest) -> dict[str, Json]:
    """Returns a registry's answers by path, without the layout of the schemas."""
    answers = {}

    def get(path: str) -> Json:
        answer = rest.call("GET", path)
        if isinstance(answer, list):
            answer.sort()
        elif "schema" in answer:
            kind, text = answer.get("schemaType", "AVRO"), answer["schema"]
            lines = [line.partition("//")[0] for line in text.splitlines()]
            content = " ".join(lines).split() if kind == "PROTOBUF" else json.loads(text)
            answer = [answer["id"] if "/subjects" in path else None, kind, answer.get("references") or [], content]
        else:
            answer = answer["compatibilityLevel"]
        return answers.setdefault(path, answer)

    get("/config")
    for subject in map(quoted, get("/subjects")):
        get(f"/subjects/{subject}/versions")
        get(f"/config/{subject}?defaultToGlobal=true")
    for subject in map(quoted, get("/subjects?deleted=true")):
        for version in get(f"/subjects/{subject}/versions?deleted=true"):
            get(f"/schemas/ids/{get(f'/subjects/{subject}/versions/{version}?deleted=true')[0]}")
    return answers


def migrate_one_way(run: Run, way: str, command: str) -> None:
    varve = SchemaVarve(run, f"Varve-{way}", 3)
    systems = [varve] if way == "in-place" else [Kafka(run, RELEASES[0], 1), varve]
    for system in systems:
        system.launch()
    start(run, *systems)
    peer = Peer(run, command, systems[0].bootstrap)
    contents = Contents(run, peer.rest())
    if way == "mirror":
        varve.add_source("old", {"bootstrap.servers": systems[0].bootstrap})
    guide = Procedure(GUIDE, WAYS[way], varve, {"http://registry.example:8081": peer.rest().url})
    for number, text in guide.steps.items():
        if "$ varve schema follow" in text:
            end = run.ask("end", varve.bootstrap, TOPIC)
            varve.require_unchosen()
            guide.run(number)
            contents.compare(varve)
            require(run.ask("end", varve.bootstrap, TOPIC) == end, f"Varve wrote to {TOPIC} before the adoption")
            contents.add_latest("late")
            continue
        if text.startswith("Stop the old registry"):
            peer.stop()
        if number in guide.pending:
            guide.run(number)
    contents.finish(varve)


def migrate(run: Run, options: argparse.Namespace) -> None:
    for way in options.way or WAYS:
        (run.directory / way).mkdir()
        with Run(run.directory / way, options.port) as part:
            migrate_one_way(part, way, options.peer)


def wipe_and_restore(run: Run, _: argparse.Namespace) -> None:
    store, varve = SeaweedFS(run), SchemaVarve(run, "Varve", 3)
    varve.launch(store.settings)
    store.await_ready()
    start(run, varve)
    contents = Contents(run, varve.rest(1))
    values = [{"part": {"column1": f"Größe {number}"}} for number in range(100)]
    lines, topics = shlex.quote("\n".join(map(json.dumps, values))), [f"{kind}-nested" for kind in FORMATS]
    for topic in topics:
        run.ask(
            "create", varve.bootstrap, topic, 1, "remote.storage.enable=true", "confluent.value.schema.validation=true"
        )
        varve.shell(f"echo {lines} | varve produce {topic} --schema {topic}-value", shown=False)
    varve.shell("varve cluster health", succeeds=None)
    varve.shell(f"varve topic alter {TOPIC} --set remote.storage.enable=true")
    written_ms = time.time() * 1000

    def is_backed_up() -> bool:
        points = re.findall(r'"restorePointMs": *"(\d+)', varve.shell("varve remote list -o json", shown=False))
        return sum(int(point) > written_ms for point in points) == len([*topics, TOPIC])

    run.wait("a restore point of every topic", is_backed_up, interval=3)
    varve.wipe()
    run.say("wiped all nodes")

    varve.launch(store.settings)
    varve.await_ready()
    output = Procedure(RUNBOOK, "Restore only the topics", varve, {}).run(2, 4, 5, 6)
    require("varve schema adopt" in output, "the restore does not say that the registry must be adopted")
    varve.require_unchosen()
    varve.shell(f"varve schema adopt {TOPIC} -y")
    for topic in topics:
        output = varve.shell(f"varve consume {topic} --decode", shown=False)
        decoded = [json.loads(line) for line in output.splitlines() if line.startswith("{")]
        require(decoded == values, f"{topic} was decoded as {output[:500]}")
        varve.shell(f"varve produce {topic} 'no id'", succeeds=False, shown=False)
        run.say(f"{topic}: all {len(decoded)} old records are decoded, and new ones are still validated")
    contents.finish(varve)
