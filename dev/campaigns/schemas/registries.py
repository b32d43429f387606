# SPDX-License-Identifier: Apache-2.0
"""The schema registries, the REST client and the sample schemas of dev/campaigns/schemas-run and dev/bench/schemas."""

import http.client
import json
import shlex
import time
import urllib.parse
from typing import Any

from cluster import HOST, OFFSETS, Cluster
from stores import Settings, TieredVarve
from systems import Refused, Run, require

TOPIC = "_schemas"
FORMATS = ("AVRO", "PROTOBUF", "JSON")
PEER_HELP = "runs another registry on loopback, in the foreground; it gets a Kafka bootstrap address and a port"
Json = Any


def sample(kind: str, name: str, fields: int = 1) -> Json:
    """Returns the body of a registration. A schema with more fields is backward compatible."""
    names = [f"column{number}" for number in range(1, fields + 1)]
    if kind == "AVRO":
        members = [{"name": field, "type": "string", "default": ""} for field in names]
        text = json.dumps({"type": "record", "name": name, "fields": members}, separators=(",", ":"))
    elif kind == "PROTOBUF":
        lines = "".join(f"  string {field} = {number};\n" for number, field in enumerate(names, 1))
        text = f'syntax = "proto3";\npackage shop;\n\nmessage {name} {{\n{lines}}}\n'
    else:
        properties = {field: {"type": "string"} for field in names}
        text = json.dumps({"title": name, "type": "object", "properties": properties, "additionalProperties": False})
    return {"schemaType": kind, "schema": text}


def quoted(subject: str) -> str:
    return urllib.parse.quote(subject, safe="")


class Rest:
    """One connection to a registry, for one thread."""

    def __init__(self, port: int, seconds: float = 30) -> None:
        self.url, self.connection = f"http://{HOST}:{port}", http.client.HTTPConnection(HOST, port, timeout=seconds)

    def send(self, method: str, path: str, body: Json = None) -> tuple[int, Json]:
        """Returns the status and the body. The status is 0 if there was no response."""
        data = None if body is None else json.dumps(body).encode()
        try:
            self.connection.request(method, path, data, {"Content-Type": "application/vnd.schemaregistry.v1+json"})
            response = self.connection.getresponse()
            return response.status, json.loads(response.read())
        except (OSError, http.client.HTTPException) as failure:
            self.connection.close()
            return 0, repr(failure)

    def call(self, method: str, path: str, body: Json = None) -> Json:
        status, answer = self.send(method, path, body)
        if status != 200:
            raise Refused(f"{self.url} answered {method} {path} with {status}: {answer}")
        return answer

    def register(self, subject: str, schema: Json) -> int:
        return self.call("POST", f"/subjects/{quoted(subject)}/versions", schema)["id"]


class SchemaVarve(TieredVarve):
    """Nodes that also serve the registry's REST API."""

    def port(self, node: int, name: str) -> int:
        return super().port(node, "grpc") + len(OFFSETS) if name == "schemas" else super().port(node, name)

    def listener(self, node: int, protocol: str) -> dict[str, str]:
        return super().listener(node, protocol) | ({"protocol": "schema-registry"} if protocol == "schemas" else {})

    def launch(self, settings: Settings | None = None, protocols: tuple[str, ...] = ("kafka", "schemas")) -> None:
        self.sources.mkdir(parents=True, exist_ok=True)
        super().launch({"mirror.sources.dir": str(self.sources), **(settings or {})}, protocols)

    def rest(self, node: int, seconds: float = 30) -> Rest:
        return Rest(self.port(node, "schemas"), seconds)

    def other(self, node: int) -> int:
        return node % len(self.nodes) + 1

    def leader(self, topic: str = TOPIC) -> int:
        return self.run.wait("a leader", lambda: max(0, self.run.ask("leader", self.bootstrap, topic, 0)))

    def await_in_sync(self) -> None:
        self.await_ready()
        self.run.wait("full ISRs", lambda: self.run.ask("in-sync", self.bootstrap), interval=0.5)

    def require_unchosen(self) -> None:
        """R1: the registry answers nothing until an operator has chosen its topic."""
        requests = [("GET", "/subjects"), ("GET", "/schemas/ids/1")]
        for node in self.nodes:
            for request in (*requests, ("POST", "/subjects/early/versions", sample("AVRO", "Early"))):
                status, answer = self.rest(node).send(*request)
                require(status == 503 and "varve schema adopt" in str(answer), f"{request} got {status}: {answer}")
        self.run.say(f"every node answers 503: {answer['message']}")

    def seconds_to_resume(self, lost: int, since: float) -> float:
        """Returns the time until a surviving node has registered a new schema."""
        rest, name = self.rest(self.other(lost)), f"Probe{time.monotonic_ns()}"
        self.run.wait("a registration", lambda: rest.register(name, sample("AVRO", name)), interval=0.05)
        return time.monotonic() - since


class Peer(Cluster):
    """The registry of --peer, which keeps its schemas in the topic `_schemas` of the given cluster."""

    def __init__(self, run: Run, command: str, bootstrap: str) -> None:
        self.port = run.ports(1)
        arguments = [*shlex.split(command), bootstrap, str(self.port)]
        super().__init__([(arguments, ".", run.directory / f"peer-{self.port}.log")])
        run.own(self)
        self.start()
        run.wait("the other registry", lambda: self.rest().register("first", sample("AVRO", "First")))

    def rest(self) -> Rest:
        return Rest(self.port)
