# SPDX-License-Identifier: Apache-2.0
"""Publishes each line of a file, with its number as the key: publish.py TOPIC FILE"""

import sys
from pathlib import Path

from connect import connect
from varve.v1.pubsub_service_pb2 import OpenPublisherRequest, PublishRequest, Record

topic, file = sys.argv[1:]
lines = Path(file).read_bytes().splitlines()
records = [Record(key=b"%d" % number, value=line) for number, line in enumerate(lines, 1)]

varve = connect()
token = varve.OpenPublisher(OpenPublisherRequest(topic=topic), timeout=120).token
for start in range(0, len(records), 500):
    # gRPC repeats a failed call with the same token, so its records are stored once.
    request = PublishRequest(topic=topic, token=token, records=records[start : start + 500])
    response = varve.Publish(request, timeout=120)
    if response.failed:
        error = next(result.error for result in response.results if result.HasField("error"))
        sys.exit(f"{response.failed} records were refused: {error.message}")
    token = response.token
print(f"published {len(records)} records")
