# SPDX-License-Identifier: Apache-2.0
"""A queue's worker that needs only generated stubs and two unary calls.

Usage: queue_worker.py HOST:PORT QUEUE TOPIC JOBS. It ends when it has accepted or rejected that many jobs.
"""

import sys
import time
from collections.abc import Callable

import grpc
from google.protobuf.message import Message
from varve.v1 import error_pb2, queue_service_pb2_grpc
from varve.v1 import queue_service_pb2 as pb

WAIT_MILLIS = 5_000
TIMEOUT_SECONDS = 15
RETRY_SECONDS = 0.5
ATTEMPTS = 60


def send_mail(address: str, delivery_count: int) -> None:
    """Stands for the work. It fails for good with ValueError, and for now with ConnectionError."""
    if "@" not in address:
        raise ValueError("invalid email address")
    if address.startswith("busy") and delivery_count < 2:
        raise ConnectionError("the mailbox is busy")


def decide(received: pb.ReceivedRecord) -> pb.Acknowledgement:
    """Handles one record, and returns its acknowledgement."""
    try:
        send_mail(received.record.value.decode(), received.delivery_count)
    except ValueError as error:
        return pb.Acknowledgement(receipt=received.receipt, action=pb.ACK_ACTION_REJECT, reason=str(error))
    except ConnectionError as error:
        return pb.Acknowledgement(
            receipt=received.receipt, action=pb.ACK_ACTION_RELEASE, delay_ms=100, reason=str(error)
        )
    return pb.Acknowledgement(receipt=received.receipt, action=pb.ACK_ACTION_ACCEPT)


def is_retriable(failure: grpc.RpcError) -> bool:
    detail = dict(failure.trailing_metadata() or ()).get("varve-error-bin")
    if detail is not None:
        return error_pb2.Error.FromString(detail).retriable
    return failure.code() in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED)


def call(method: Callable, request: Message, must_repeat: Callable = lambda _response: False) -> Message:
    """Calls a method until its answer is final. Both methods are safe to repeat."""
    for _ in range(ATTEMPTS - 1):
        try:
            response = method(request, timeout=TIMEOUT_SECONDS)
            if not must_repeat(response):
                return response
        except grpc.RpcError as failure:
            if not is_retriable(failure):
                raise
        time.sleep(RETRY_SECONDS)
    return method(request, timeout=TIMEOUT_SECONDS)


def work(service: queue_service_pb2_grpc.QueueServiceStub, queue: str, topic: str, jobs: int) -> None:
    while jobs > 0:
        response = call(service.Receive, pb.ReceiveRequest(queue=queue, topic=topic, max_wait_ms=WAIT_MILLIS))
        for received in response.records:
            decision = decide(received)
            request = pb.AcknowledgeRequest(queue=queue, acknowledgements=[decision])
            result = call(service.Acknowledge, request, lambda answer: answer.results[0].error.retriable).results[0]
            if result.HasField("error"):  # The lock is lost, so the queue delivers the record again.
                print(result.error.message, file=sys.stderr)
                continue
            action = pb.AckAction.Name(decision.action).removeprefix("ACK_ACTION_")
            print(action, received.record.value.decode(errors="replace"), "at delivery", received.delivery_count)
            if decision.action != pb.ACK_ACTION_RELEASE:
                jobs -= 1
        time.sleep(response.throttle_ms / 1000)


def main(address: str, queue: str, topic: str, jobs: str) -> None:
    # The node is reached directly, whatever proxy the environment has for the web.
    with grpc.insecure_channel(address, options=[("grpc.enable_http_proxy", 0)]) as channel:
        work(queue_service_pb2_grpc.QueueServiceStub(channel), queue, topic, int(jobs))


if __name__ == "__main__":
    main(*sys.argv[1:])
