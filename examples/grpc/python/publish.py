# SPDX-License-Identifier: Apache-2.0
"""Publishes each line of a file, with its number as the key: publish.py TOPIC FILE"""

import sys
from pathlib import Path

from varve_client import Publisher, Record, VarveError

topic, file = sys.argv[1:]
lines = Path(file).read_bytes().splitlines()
try:
    results = Publisher(topic).publish(Record(key=b"%d" % number, value=line) for number, line in enumerate(lines, 1))
except VarveError as error:
    sys.exit(str(error))
print(f"published {len(results)} records")
