# SPDX-License-Identifier: Apache-2.0
"""Prints the records of a topic as a member of a consumer group, until Ctrl-C: consume.py TOPIC GROUP"""

import queue
import signal
import sys
import time

import grpc
from connect import connect
from varve.v1.pubsub_service_pb2 import ConsumeRequest

REOPEN = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.RESOURCE_EXHAUSTED)

topic, group = sys.argv[1:]
signal.signal(signal.SIGINT, signal.SIG_DFL)
varve, out = connect(), sys.stdout.buffer
while True:
    requests: queue.SimpleQueue[ConsumeRequest | None] = queue.SimpleQueue()
    requests.put(ConsumeRequest(group=group, topics=[topic]))
    try:
        for response in varve.Consume(iter(requests.get, None)):
            for record in response.records:
                out.write(b"%d:%d %s %s\n" % (response.partition, record.offset, record.key, record.value))
            if response.records:
                out.flush()
                requests.put(ConsumeRequest(ack=response.ack))
    except grpc.RpcError as error:
        if error.code() not in REOPEN:
            sys.exit(f"{error.code().name}: {error.details()}")
        print(f"reopening the stream after {error.code().name}: {error.details()}", file=sys.stderr)
    finally:
        requests.put(None)  # Ends the thread that sends the requests.
    time.sleep(1)
