# SPDX-License-Identifier: Apache-2.0
"""The object stores and clusters of tiering-run and dev/bench/tiering. All of them listen only on loopback."""

import base64
import collections
import hashlib
import hmac
import http.client
import http.server
import json
import os
import re
import shutil
import sys
import threading
import time
import urllib.parse
from pathlib import Path

from cluster import HOST, VARVE, Cluster
from systems import Refused, Run, Varve, require

BUCKET, REGION, ACCESS_KEY, SECRET_KEY = "varve", "us-east-1", "campaign", "the-right-secret"
Settings = dict[str, object]


class TieringRun(Run):
    program = "TieringClients"


def isolate_from_aws() -> None:
    """No child process may find the machine's credentials, or ask a metadata service for some."""
    for name in [name for name in os.environ if name.startswith("AWS_")]:
        del os.environ[name]
    os.environ.update(AWS_EC2_METADATA_DISABLED="true", AWS_CONFIG_FILE=os.devnull)
    os.environ.update(AWS_SHARED_CREDENTIALS_FILE=os.devnull)


def s3_settings(port: int) -> Settings:
    return {
        "remote.url": f"s3://{BUCKET}/tier",
        "remote.s3.endpoint": f"http://{HOST}:{port}",
        "remote.s3.region": REGION,
        "remote.s3.access.key.id": ACCESS_KEY,
        "remote.s3.secret.access.key": SECRET_KEY,
    }


def directory_settings(directory: Path) -> Settings:
    directory.mkdir(exist_ok=True)
    return {"remote.url": directory.as_uri()}


def written_bytes(pid: int) -> int:
    """Returns the bytes that a process has passed to write calls."""
    return int(re.search(r"wchar: (\d+)", Path(f"/proc/{pid}/io").read_text())[1])


class TieredVarve(Varve):
    """Nodes that upload and apply retention every second or two."""

    launcher = VARVE

    def launch(self, settings: Settings | None = None, protocols: tuple[str, ...] = ("kafka",)) -> None:
        self.commands.clear()
        intervals = {"remote.upload.interval.ms": 2000, "retention.check.interval.ms": 1000}
        self.format(*protocols, settings=intervals | (settings or {}), launcher=self.launcher)
        self.start()

    def restart_with(self, settings: Settings) -> None:
        self.stop()
        for node in self.nodes:
            config = self.directory / f"node-{node}/node.yaml"
            config.write_text(json.dumps(json.loads(config.read_text()) | settings, indent=2))
        self.start()
        self.await_ready()

    def wipe(self) -> None:
        """Kills the nodes and deletes their directories. Their logs move to `directory`/wiped-N.log."""
        self.kill()
        self.report_errors()
        for node in self.nodes:
            (self.directory / f"node-{node}/node.log").rename(self.directory / f"wiped-{node}.log")
            shutil.rmtree(self.directory / f"node-{node}")


def installed(tool: str, program: str) -> str:
    found = shutil.which(program, path=f"{os.environ['PATH']}:{Path.home()}/.cache/varve/{tool}/bin")
    require(found, f"{program} is not installed; dev/checks/tools.sh shows how to get it from conda-forge")
    return found


class S3Server(Cluster):
    """A server with one empty bucket."""

    administrator = ACCESS_KEY

    def __init__(self, run: Run, command: list[str], home: Path, port: int) -> None:
        super().__init__([(command, home, home / "server.log")], own_sessions=False)
        self.run, self.port, self.settings = run, port, s3_settings(port)
        run.own(self)
        self.start()

    def await_ready(self) -> None:
        def is_writable() -> bool:
            if self.call("HEAD", "", user=self.administrator, accepted=(200, 404))[0] == 404:
                self.call("PUT", "", user=self.administrator)
            return bool(self.call("PUT", "ready", bytes(4096)))

        self.run.wait(type(self).__name__, is_writable)

    def call(
        self,
        method: str,
        key: str,
        body: bytes = b"",
        query: str = "",
        user: str = ACCESS_KEY,
        accepted: tuple[int, ...] = (200, 204),
    ) -> tuple[int, bytes]:
        """Sends a request with AWS Signature Version 4. The query must be sorted and encoded."""
        now, digest = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), hashlib.sha256(body).hexdigest()
        path = urllib.parse.quote(f"/{BUCKET}/{key}".rstrip("/"))
        headers = {"host": f"{HOST}:{self.port}", "x-amz-content-sha256": digest, "x-amz-date": now}
        names, scope = ";".join(headers), f"{now[:8]}/{REGION}/s3/aws4_request"
        request = "\n".join([method, path, query, *(f"{n}:{v}" for n, v in headers.items()), "", names, digest])
        signature = f"AWS4{SECRET_KEY}".encode()
        text = f"AWS4-HMAC-SHA256\n{now}\n{scope}\n{hashlib.sha256(request.encode()).hexdigest()}"
        for part in (*scope.split("/"), text):
            signature = hmac.digest(signature, part.encode(), "sha256")
        fields = f"Credential={user}/{scope}, SignedHeaders={names}, Signature={signature.hex()}"
        connection = http.client.HTTPConnection(HOST, self.port, timeout=60)
        try:
            target = f"{path}?{query}" if query else path
            connection.request(method, target, body, headers | {"Authorization": f"AWS4-HMAC-SHA256 {fields}"})
            response = connection.getresponse()
            status, answer = response.status, response.read()
        finally:
            connection.close()
        if status not in accepted:
            raise Refused(f"{type(self).__name__} answered {method} {path} with {status}: {answer[:300]}")
        return status, answer

    def keys(self) -> list[str]:
        """Returns the first 1,000 keys."""
        return re.findall(r"<Key>(.*?)</Key>", self.call("GET", "", query="list-type=2")[1].decode())


class SeaweedFS(S3Server):
    """One process with all parts of SeaweedFS."""

    administrator = "admin"

    def __init__(self, run: Run) -> None:
        weed = installed("seaweedfs", "weed")
        home, first = run.directory / "seaweedfs", run.ports(1)
        home.mkdir()
        credentials = [{"accessKey": ACCESS_KEY, "secretKey": SECRET_KEY}]
        # Without the action Admin, a write cannot create a bucket.
        identities = [{"name": "varve", "credentials": credentials, "actions": ["Read", "Write", "List"]}]
        identities += [{"name": "admin", "credentials": [{"accessKey": "admin", "secretKey": SECRET_KEY}]}]
        identities[1]["actions"] = ["Admin"]
        (home / "s3.json").write_text(json.dumps({"identities": identities}))
        command = [weed, "server", f"-ip={HOST}", f"-ip.bind={HOST}", f"-dir={home}", "-master.telemetry=false"]
        command += ["-master.volumeSizeLimitMB=256", "-volume.max=100", "-master.electionTimeout=1s"]
        command += ["-s3", f"-s3.config={home}/s3.json", "-s3.port.iceberg=0"]
        for index, part in enumerate(("s3", "master", "volume", "filer")):
            command += [f"-{part}.port={first + 2 * index}", f"-{part}.port.grpc={first + 2 * index + 1}"]
        super().__init__(run, command, home, first)


class MinIO(S3Server):
    """One process with one drive, which neither serves its console nor checks for updates."""

    def __init__(self, run: Run) -> None:
        home, port = run.directory / "minio", run.ports(1)
        home.mkdir()
        command = ["env", "MINIO_UPDATE=off", "MINIO_BROWSER=off", f"HOME={home}", f"MINIO_ROOT_USER={ACCESS_KEY}"]
        command += [f"MINIO_ROOT_PASSWORD={SECRET_KEY}", installed("minio", "minio"), "server", "--quiet"]
        super().__init__(run, [*command, "--address", f"{HOST}:{port}", "data"], home, port)


class MockS3(http.server.ThreadingHTTPServer):
    """The part of S3 that Varve uses, on files and without authentication. It costs far less CPU time than a real
    server, counts requests, and can be slow, hang, or ignore the conditions of a PUT."""

    request_queue_size = 128

    def __init__(self, run: Run) -> None:
        port = run.ports(1)
        super().__init__((HOST, port), MockRequest)
        self.directory, self.settings = run.directory / f"mock-{port}", s3_settings(port)
        self.directory.mkdir()
        self.tags: dict[str, str] = {}  # by key
        self.requests: collections.Counter[str] = collections.Counter()
        self.lock, self.is_answering = threading.Lock(), threading.Event()
        self.is_answering.set()
        self.latency_seconds, self.ignores_conditions = 0.0, False
        threading.Thread(target=self.serve_forever, daemon=True).start()
        run.callback(self.server_close)
        run.callback(self.shutdown)

    def file(self, key: str) -> Path:
        return self.directory / urllib.parse.quote(key, safe="")

    def handle_error(self, request: object, client_address: object) -> None:
        """A node closes its connection when a request times out, or when it stops."""
        if not isinstance(sys.exception(), ConnectionError):
            super().handle_error(request, client_address)


class MockRequest(http.server.BaseHTTPRequestHandler):
    protocol_version, disable_nagle_algorithm = "HTTP/1.1", True
    server: MockS3

    def log_message(self, *_: object) -> None:
        pass

    def begin(self, operation: str) -> str:
        """Returns the key, after the store's latency."""
        with self.server.lock:
            self.server.requests[operation] += 1
        self.server.is_answering.wait()
        time.sleep(self.server.latency_seconds)
        return urllib.parse.unquote(self.path.partition("?")[0]).removeprefix(f"/{BUCKET}/")

    def answer(self, status: int, body: str = "", **headers: object) -> None:
        self.send_response(status)
        for name, value in ({"Content_Length": len(body)} | headers).items():
            self.send_header(name.replace("_", "-"), str(value))
        self.end_headers()
        self.wfile.write(body.encode())

    def refuse(self, status: int, code: str) -> None:
        self.answer(status, f"<Error><Code>{code}</Code><Message>{code}</Message></Error>")

    def do_GET(self) -> None:
        query = dict(urllib.parse.parse_qsl(self.path.partition("?")[2]))
        if "list-type" in query:
            return self.list_keys(query)
        key = self.begin("GET")
        with self.server.lock:
            tag = self.server.tags.get(key)
            file = tag and self.server.file(key).open("rb")
        if not file:
            return self.refuse(404, "NoSuchKey")
        with file:
            size = os.fstat(file.fileno()).st_size
            span = re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers["Range"] or "")
            first, last = (int(span[1]), min(size - 1, int(span[2]))) if span else (0, size - 1)
            headers = {"Content_Range": f"bytes {first}-{last}/{size}"} if span else {}
            self.answer(206 if span else 200, ETag=tag, Content_Length=last + 1 - first, **headers)
            if last >= first:
                self.connection.sendfile(file, first, last + 1 - first)

    def list_keys(self, query: dict[str, str]) -> None:
        self.begin("LIST")
        prefix, after = query.get("prefix", ""), query.get("continuation-token", "")
        with self.server.lock:
            names = [key[len(prefix) :] for key in self.server.tags if key.startswith(prefix)]
            found = sorted({prefix + "".join(name.partition("/")[:2]) for name in names})
            page = [key for key in found if key > after][:1000]
            stats = {key: self.server.file(key).stat() for key in page if not key.endswith("/")}
        parts = [f"<CommonPrefixes><Prefix>{key}</Prefix></CommonPrefixes>" for key in page if key not in stats]
        for key, stat in stats.items():
            modified = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(stat.st_mtime))
            facts = f"<Size>{stat.st_size}</Size><LastModified>{modified}</LastModified>"
            parts.append(f"<Contents><Key>{key}</Key>{facts}</Contents>")
        is_truncated = bool(page) and page[-1] != found[-1]
        parts.append(f"<IsTruncated>{str(is_truncated).lower()}</IsTruncated>")
        if is_truncated:
            parts.append(f"<NextContinuationToken>{page[-1]}</NextContinuationToken>")
        self.answer(200, f"<ListBucketResult>{''.join(parts)}</ListBucketResult>")

    def do_PUT(self) -> None:
        source = self.headers["x-amz-copy-source"]
        key = self.begin("COPY" if source else "PUT")
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        draft = self.server.directory / f"draft-{threading.get_ident()}"
        if source:
            source = urllib.parse.unquote(source).partition(f"{BUCKET}/")[2]
            if not (tag := self.server.tags.get(source)):
                return self.refuse(404, "NoSuchKey")
            shutil.copyfile(self.server.file(source), draft)
        else:
            draft.write_bytes(body)
            tag = f'"{base64.b64decode(self.headers["Content-MD5"]).hex()}"'
        with self.server.lock:
            current = self.server.tags.get(key)
            holds = self.headers["If-Match"] in (None, current) and not (self.headers["If-None-Match"] and current)
            if is_stored := holds or self.server.ignores_conditions:
                draft.rename(self.server.file(key))
                self.server.tags[key] = tag
        if not is_stored:
            return self.refuse(412, "PreconditionFailed")
        self.answer(200, f"<CopyObjectResult><ETag>{tag}</ETag></CopyObjectResult>" if source else "", ETag=tag)

    def do_DELETE(self) -> None:
        key = self.begin("DELETE")
        with self.server.lock:
            if self.server.tags.pop(key, None):
                self.server.file(key).unlink()
        self.answer(204)
