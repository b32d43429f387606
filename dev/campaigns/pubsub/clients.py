# SPDX-License-Identifier: Apache-2.0
"""The clients of pubsub-run that are not examples. They need examples/grpc/python and its stubs on PYTHONPATH."""

import asyncio
import itertools
import os
import queue
import sys

import grpc
from varve.v1 import pubsub_service_pb2 as pb
from varve.v1.pubsub_service_pb2_grpc import PubSubServiceStub
from varve_client import Publisher, stop_on_signal

REPEAT = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.RESOURCE_EXHAUSTED, grpc.StatusCode.DEADLINE_EXCEEDED)


def produce(topic: str, name: str) -> None:
    """Prints each acknowledged record as the examples print a consumed one. SIGTERM ends it between two requests."""
    ended, publisher = stop_on_signal(), Publisher(topic)
    for first in itertools.count(step=20):
        # Every tenth record has no key. The next request follows at once, so that a kill usually interrupts one.
        keys = {n: f"{name}-{n % 31}".encode() if n % 10 else None for n in range(first, first + 20)}
        records = [pb.Record(key=key, value=f"{name}-{n}".encode()) for n, key in keys.items()]
        for record, result in zip(records, publisher.publish(records), strict=True):
            print(f"{result.partition}:{result.offset} {record.key.decode()} {record.value.decode()}")
        sys.stdout.flush()
        if ended.is_set():
            return


def acknowledge(topic: str, count: str) -> None:
    """Acknowledges so many records one by one on a single stream, and fails if that stream does."""
    requests: queue.SimpleQueue[pb.ConsumeRequest | None] = queue.SimpleQueue()
    requests.put(pb.ConsumeRequest(group=topic, topics=[topic]))
    with grpc.insecure_channel(os.environ["VARVE_ADDRESS"]) as channel:
        for response in PubSubServiceStub(channel).Consume(iter(requests.get, None)):
            for record in response.records:
                requests.put(pb.ConsumeRequest(ack=pb.ConsumeAck(topic=topic, offset=record.offset)))
                if record.offset + 1 == int(count):
                    requests.put(None)


async def stall(topic: str, count: str, ack_timeout_ms: str, *addresses: str) -> None:
    """Opens streams, each with a connection and a group of its own, that stop reading once they own partitions."""
    # A small window leaves the unread responses in the node, and not in this process.
    options = [("grpc.use_local_subchannel_pool", 1), ("grpc.http2.bdp_probe", 0)]
    request = {"topics": [topic], "max_unacked_records": 100_000, "ack_timeout_ms": int(ack_timeout_ms)}

    async def member(number: int) -> tuple[grpc.aio.Channel, grpc.aio.StreamStreamCall]:
        channel = grpc.aio.insecure_channel(addresses[number % len(addresses)], options)
        while True:
            stream = PubSubServiceStub(channel).Consume()
            try:
                await stream.write(pb.ConsumeRequest(group=f"stalled-{number}", **request))
                while not (await stream.read()).assignment.topics:
                    pass
                print(f"stalled-{number}", flush=True)
                return channel, stream
            except grpc.RpcError as error:
                print(f"stalled-{number}: {error.code().name}: {error.details()}", file=sys.stderr, flush=True)
                if error.code() not in REPEAT:
                    os._exit(1)  # A regular exit would wait for the other streams.
                await asyncio.sleep(1)

    _open_streams = await asyncio.gather(*map(member, range(int(count))))
    await asyncio.Event().wait()


if __name__ == "__main__":
    if sys.argv[1] == "produce":
        produce(*sys.argv[2:])
    elif sys.argv[1] == "acknowledge":
        acknowledge(*sys.argv[2:])
    else:
        asyncio.run(stall(*sys.argv[2:]))
