# SPDX-License-Identifier: Apache-2.0
"""A publisher, a consumer and a queue worker for Varve. Copy this file into your program, next to the generated stubs.

VARVE_ADDRESS lists the nodes or load balancers, separated by commas. VARVE_CA enables TLS, and VARVE_USER adds a login
with VARVE_PASSWORD_FILE or VARVE_PASSWORD."""

import base64
import contextlib
import inspect
import io
import logging
import os
import pickle
import random
import re
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable, Iterable
from pathlib import Path
from queue import SimpleQueue
from typing import TypeVar

import grpc
from varve.v1.error_pb2 import ERROR_REASON_MESSAGE_TOO_LARGE
from varve.v1.pubsub_service_pb2 import (
    ConsumeAck,
    ConsumeRequest,
    OpenPublisherRequest,
    PublishRequest,
    PublishResponse,
    PublishResult,
    Record,
)
from varve.v1.pubsub_service_pb2_grpc import PubSubServiceStub
from varve.v1.queue_service_pb2 import AcknowledgeRequest, ReceivedRecord, ReceiveRequest
from varve.v1.queue_service_pb2_grpc import QueueServiceStub
from varve.v1.record_service_pb2 import StoredRecord

CONNECT_SECONDS = 4
CALL_SECONDS = 10  # Raise it if your network needs longer for one request.
PUBLISH_SECONDS = 120  # A publisher retries a request this long. Consumers and workers retry until they are stopped.
SILENCE_SECONDS = 20  # A node sends a response on each Consume stream at least every 15 s.
ACK_SECONDS = 0.5
REQUEST_BYTES = 1_000_000
RECORD_OVERHEAD_BYTES = 100  # This also keeps a request within the limit of 10,000 records.
OPTIONS = [
    ("grpc.keepalive_time_ms", 10_000),  # A node permits a ping every 5 s.
    ("grpc.keepalive_timeout_ms", 10_000),
    ("grpc.http2.ping_timeout_ms", 10_000),
    ("grpc.http2.max_pings_without_data", 0),
    ("grpc.max_receive_message_length", -1),  # The topic limits the size of a record.
    ("grpc.use_local_subchannel_pool", 1),  # A new channel must not reuse a failed connection.
]
LOOPBACK = re.compile(r"(localhost|127\.[\d.]+|\[::1\])(:\d+)?", re.IGNORECASE)

log = logging.getLogger("varve")
T = TypeVar("T")
_grpc_users: set[int] = set()  # The ids of this process and its ancestors, if they have opened a channel.


class VarveError(Exception):
    """Varve has refused a request, or a publisher has run out of retries."""


class Reject(Exception):
    """A worker's handler raises this to make its job a dead letter without further deliveries."""


def stop_on_signal() -> threading.Event:
    """Returns an event that Ctrl-C or SIGTERM sets. A second signal ends the process at once."""
    stop = threading.Event()

    def handle(number: int, _: object) -> None:
        signal.signal(number, signal.SIG_DFL)
        threading.Thread(target=stop.set).start()  # The interrupted thread may hold the event's lock.

    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, handle)
    return stop


def _has_inherited_grpc() -> bool:
    """gRPC hangs or crashes in a process that was forked after its first use, even with GRPC_ENABLE_FORK_SUPPORT."""
    return bool(_grpc_users - {os.getpid()})


def _check_can_receive(handle: object) -> None:
    if inspect.iscoroutinefunction(handle):
        raise TypeError("an async handler would be acknowledged before it has run: call it with asyncio.run")
    if _has_inherited_grpc():
        raise VarveError("gRPC was in use before this process was forked: fork first, or use the start method spawn")


def _open_channel(address: str) -> grpc.Channel:
    _grpc_users.add(os.getpid())
    options = [*OPTIONS, ("grpc.enable_http_proxy", 0 if LOOPBACK.fullmatch(address) else 1)]
    if not (ca := os.getenv("VARVE_CA")):
        return grpc.insecure_channel(address, options)
    credentials = grpc.ssl_channel_credentials(Path(ca).read_bytes())
    if user := os.getenv("VARVE_USER"):
        file = os.getenv("VARVE_PASSWORD_FILE")
        password = Path(file).read_text("utf-8").partition("\n")[0] if file else os.getenv("VARVE_PASSWORD", "")
        header = ("authorization", "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode())
        login = grpc.metadata_call_credentials(lambda _, send: send([header], None))
        credentials = grpc.composite_channel_credentials(credentials, login)
    return grpc.secure_channel(address, credentials, options)


def _is_temporary(error: grpc.RpcError) -> bool:
    """A status without Varve's trailer comes from gRPC or a proxy. Of those, only an oversized message is final."""
    if any(key == "varve-error-bin" for key, _ in error.trailing_metadata() or ()):
        return error.code().name in ("UNAVAILABLE", "RESOURCE_EXHAUSTED", "DEADLINE_EXCEEDED")
    return error.code().name != "RESOURCE_EXHAUSTED"


class _Connection:
    """A channel to one address, which moves to the next address after a failure. One thread uses it at a time."""

    def __init__(self) -> None:
        self._addresses = os.getenv("VARVE_ADDRESS", "").replace(",", " ").split() or ["localhost:7171"]
        random.shuffle(self._addresses)
        self._channel: grpc.Channel | None = None

    def retry(self, attempt: Callable[[grpc.Channel], T], give_up: Callable[[], bool]) -> T:
        while True:
            try:
                if self._channel is None:
                    self._channel = _open_channel(self._addresses[0])
                    # A frozen node still accepts connections, so check that this one answers.
                    self._channel.unary_unary("/grpc.health.v1.Health/Check")(b"", timeout=CONNECT_SECONDS)
                return attempt(self._channel)
            except grpc.RpcError as error:
                problem = f"{self._addresses[0]}: {error.code().name}: {error.details()}"
                self.close()
                self._addresses.append(self._addresses.pop(0))
                if not _is_temporary(error) or give_up():
                    raise VarveError(problem) from None
                log.warning("retrying after %s", problem)
                time.sleep(random.uniform(0.2, 0.8))

    def close(self) -> None:
        if self._channel is not None:
            self._channel.close()
        self._channel = None


def _after(seconds: float) -> Callable[[], bool]:
    end = time.monotonic() + seconds
    return lambda: time.monotonic() > end


class Publisher:
    """Publishes to one topic. Threads can share it, and their calls take turns. Forked processes can use it too."""

    def __init__(self, topic: str) -> None:
        self._topic = topic
        self._senders: dict[int, _Sender | _Relay] = {}  # By process: two that shared a token would lose records.

    def publish(self, records: Iterable[Record]) -> list[PublishResult]:
        """Stores each record once, and returns the partitions and offsets. After an error, some may be stored."""
        results: list[PublishResult] = []
        request: list[Record] = []
        request_bytes = 0
        sender = self._sender()
        with sender.lock:
            for record in records:
                size = record.ByteSize() + RECORD_OVERHEAD_BYTES
                if request and request_bytes + size > REQUEST_BYTES:
                    results += sender.send(request)
                    request, request_bytes = [], 0
                request.append(record)
                request_bytes += size
            return results + sender.send(request)

    def close(self) -> None:
        sender = self._sender()
        with sender.lock:
            sender.close()

    def _sender(self) -> "_Sender | _Relay":
        if os.getpid() not in self._senders:
            self._senders.setdefault(os.getpid(), (_Relay if _has_inherited_grpc() else _Sender)(self._topic))
        return self._senders[os.getpid()]


class _Sender:
    def __init__(self, topic: str) -> None:
        self._topic, self._token = topic, b""
        self._connection, self.lock = _Connection(), threading.Lock()

    def close(self) -> None:
        self._connection.close()

    def send(self, records: list[Record]) -> list[PublishResult]:
        if not records:
            return []
        token, self._token = self._token, b""  # The token of a failed request must not serve other records.

        def attempt(channel: grpc.Channel) -> PublishResponse:
            nonlocal token
            stub = PubSubServiceStub(channel)
            token = token or stub.OpenPublisher(OpenPublisherRequest(topic=self._topic), timeout=CALL_SECONDS).token
            return stub.Publish(PublishRequest(topic=self._topic, token=token, records=records), timeout=CALL_SECONDS)

        response = self._connection.retry(attempt, _after(PUBLISH_SECONDS))
        self._token, results = response.token, list(response.results)
        if response.failed:
            refused = [index for index, result in enumerate(results) if result.HasField("error")]
            error = results[refused[0]].error
            if error.reason != ERROR_REASON_MESSAGE_TOO_LARGE or len(records) == 1:
                hint = f" ({error.hint})" if error.hint else ""
                raise VarveError(f"{response.failed} records were refused: {error.message}{hint}")
            # Together, the records of a partition exceed the topic's max.message.bytes.
            for half in (refused[: len(refused) // 2], refused[len(refused) // 2 :]):
                for index, result in zip(half, self.send([records[index] for index in half]), strict=True):
                    results[index] = result
        return results


class _Relay:
    """Sends for a process that cannot use gRPC, through a new interpreter that runs this file and ends with it."""

    def __init__(self, topic: str) -> None:
        self._topic, self.lock = topic, threading.Lock()
        self._process: subprocess.Popen[bytes] | None = None

    def close(self) -> None:
        if self._process is not None:
            self._process.kill()
            self._process.communicate()
        self._process = None

    def send(self, records: list[Record]) -> list[PublishResult]:
        process = self._process = self._process or subprocess.Popen(
            [sys.executable, __file__, self._topic],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)},
            start_new_session=True,  # Ctrl-C must not end it before a graceful stop.
        )
        assert process.stdin and process.stdout
        results: list[PublishResult] | str = "the process that publishes for this one has ended"
        try:
            with contextlib.suppress(EOFError, OSError, pickle.UnpicklingError):
                pickle.dump(records, process.stdin)
                process.stdin.flush()
                results = pickle.load(process.stdout)
        finally:
            if isinstance(results, str):
                self.close()  # After an interruption, a late response must not serve other records.
        if isinstance(results, str):
            raise VarveError(results)
        return results

    @staticmethod
    def serve(topic: str) -> None:
        sender, requests = _Sender(topic), io.BufferedReader(io.FileIO(0))
        while requests.peek():
            try:
                pickle.dump(sender.send(pickle.load(requests)), sys.stdout.buffer)
            except VarveError as error:
                pickle.dump(str(error), sys.stdout.buffer)
            sys.stdout.buffer.flush()


RecordHandler = Callable[[StoredRecord, str, int], object]


def consume(group: str, topics: list[str], handle: RecordHandler, stop: threading.Event, **fields: int) -> None:
    """Calls handle(record, topic, partition) for each record, at least once, until `stop` is set or `handle` raises.

    It then commits the handled records and leaves the group. `fields` are further fields of ConsumeRequest."""
    _check_can_receive(handle)
    first, connection = ConsumeRequest(group=group, topics=topics, **fields), _Connection()
    first.read_committed = not first.read_uncommitted  # Nodes of release 0.6.0 have another default.
    first.acks_progress = True
    failures: list[Exception] = []  # The handler's exception must not be taken for a failure of the stream.

    def is_stopping() -> bool:
        return bool(failures) or stop.is_set()

    try:
        while not is_stopping():
            connection.retry(lambda channel: _read_stream(channel, first, handle, is_stopping, failures), is_stopping)
    except VarveError as error:
        if not is_stopping():
            raise
        log.warning("the last records may be delivered again: %s", error)
    finally:
        connection.close()
    if failures:
        raise failures[0]


def _read_stream(
    channel: grpc.Channel,
    first: ConsumeRequest,
    handle: RecordHandler,
    is_stopping: Callable[[], bool],
    failures: list[Exception],
) -> None:
    requests: SimpleQueue[ConsumeRequest | None] = SimpleQueue()  # None closes this side of the stream.
    requests.put(first)
    stream = PubSubServiceStub(channel).Consume(iter(requests.get, None))
    waiting_since: float | None = time.monotonic()  # None while the handler runs, whose time is not silence
    ended = threading.Event()

    def watch() -> None:
        while not ended.wait(0.2):
            stopping, since = is_stopping(), waiting_since
            if since is not None and time.monotonic() - since > SILENCE_SECONDS:
                log.warning("the node has sent nothing for %d s", SILENCE_SECONDS)
                stream.cancel()
            elif since is not None and stopping:
                requests.put(None)

    def acknowledge(offset: int) -> None:
        requests.put(ConsumeRequest(ack=ConsumeAck(topic=topic, partition=partition, offset=offset)))

    threading.Thread(target=watch, daemon=True).start()
    try:
        for response in stream:
            waiting_since, ack_at = None, time.monotonic() + ACK_SECONDS
            topic, partition, handled = response.topic, response.partition, None
            for record in response.records:
                if is_stopping():
                    break
                try:
                    handle(record, topic, partition)
                except Exception as failure:
                    failures.append(failure)
                    break
                handled = record
                if time.monotonic() > ack_at:  # A slow handler reports its progress, and so keeps its partitions.
                    acknowledge(handled.offset)
                    handled, ack_at = None, time.monotonic() + ACK_SECONDS
                    if stream.done():
                        break
            if handled is not None:
                acknowledge(handled.offset)
            waiting_since = time.monotonic()
    finally:
        ended.set()
        requests.put(None)


def work(queue: str, topic: str, handle: Callable[[ReceivedRecord], object], stop: threading.Event) -> None:
    """Calls handle(job) for one job at a time, and renews its lock meanwhile, until `stop` is set.

    A job is accepted when `handle` returns, and delivered again when it raises another exception than Reject."""
    _check_can_receive(handle)
    request, connection = ReceiveRequest(queue=queue, topic=topic, max_wait_ms=5000), _Connection()
    try:
        while not stop.is_set():
            response = connection.retry(
                lambda channel: QueueServiceStub(channel).Receive(request, timeout=CALL_SECONDS), stop.is_set
            )
            for job in response.records:
                decision = {"action": "ACK_ACTION_RETURN"} if stop.is_set() else _run(connection, queue, job, handle)
                _acknowledge(connection, queue, job, _after(job.lock_ms / 1000), **decision)
            stop.wait(response.throttle_ms / 1000)
    except VarveError:
        if not stop.is_set():
            raise
    finally:
        connection.close()


def _run(
    connection: _Connection, queue: str, job: ReceivedRecord, handle: Callable[[ReceivedRecord], object]
) -> dict[str, str]:
    done = threading.Event()

    def renew() -> None:
        while not done.wait(job.lock_ms / 4000):
            if not _acknowledge(connection, queue, job, done.is_set, action="ACK_ACTION_RENEW"):
                return

    renewer = threading.Thread(target=renew, daemon=True)
    renewer.start()
    try:
        handle(job)
        return {"action": "ACK_ACTION_ACCEPT"}
    except Reject as rejection:
        return {"action": "ACK_ACTION_REJECT", "reason": _reason(str(rejection))}
    except Exception as failure:
        log.exception("job %d:%d has failed", job.partition, job.record.offset)
        return {"action": "ACK_ACTION_RELEASE", "reason": _reason(repr(failure))}
    finally:
        done.set()
        renewer.join()


def _reason(text: str) -> str:
    """A node keeps 200 bytes. A message that quotes a whole job could exceed the size of a request."""
    return text[:200].encode(errors="replace").decode()


def _acknowledge(
    connection: _Connection, queue: str, job: ReceivedRecord, give_up: Callable[[], bool], **decision: str
) -> bool:
    request = AcknowledgeRequest(queue=queue, acknowledgements=[{"receipt": job.receipt, **decision}])
    try:
        while True:
            [result] = connection.retry(
                lambda channel: QueueServiceStub(channel).Acknowledge(request, timeout=CALL_SECONDS).results, give_up
            )
            if not result.HasField("error"):
                return True
            if not result.error.retriable or give_up():
                raise VarveError(result.error.message)
            time.sleep(0.5)
    except VarveError as error:
        log.warning("job %d:%d may be delivered again: %s", job.partition, job.record.offset, error)
        return False


if __name__ == "__main__":
    _Relay.serve(sys.argv[1])
