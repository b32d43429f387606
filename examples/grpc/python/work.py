# SPDX-License-Identifier: Apache-2.0
"""Prints the jobs of a queue, and rejects empty ones, until Ctrl-C: work.py TOPIC QUEUE"""

import sys

from varve_client import ReceivedRecord, Reject, VarveError, stop_on_signal, work


def handle(job: ReceivedRecord) -> None:
    if not job.record.value:
        raise Reject("the job is empty")
    sys.stdout.buffer.write(b"%d:%d %s %s\n" % (job.partition, job.record.offset, job.record.key, job.record.value))
    sys.stdout.buffer.flush()


topic, queue = sys.argv[1:]
try:
    work(queue, topic, handle, stop_on_signal())
except VarveError as error:
    sys.exit(str(error))
