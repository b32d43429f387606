# SPDX-License-Identifier: Apache-2.0
"""Prints the records of a topic as a member of a consumer group, until Ctrl-C: consume.py TOPIC GROUP"""

import sys

from varve_client import StoredRecord, VarveError, consume, stop_on_signal


def handle(record: StoredRecord, topic: str, partition: int) -> None:
    sys.stdout.buffer.write(b"%d:%d %s %s\n" % (partition, record.offset, record.key, record.value))
    sys.stdout.buffer.flush()


topic, group = sys.argv[1:]
try:
    consume(group, [topic], handle, stop_on_signal())
except VarveError as error:
    sys.exit(str(error))
