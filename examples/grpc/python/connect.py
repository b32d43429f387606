# SPDX-License-Identifier: Apache-2.0
"""Connects to VARVE_ADDRESS, with TLS if VARVE_CA is set, and with a login if VARVE_USER is set too."""

import base64
import json
import os
from pathlib import Path

import grpc
from varve.v1.pubsub_service_pb2_grpc import PubSubServiceStub

RETRIES = {
    "name": [{"service": "varve.v1.PubSubService"}],
    "retryPolicy": {
        "maxAttempts": 5,
        "initialBackoff": "1s",
        "maxBackoff": "10s",
        "backoffMultiplier": 2,
        "retryableStatusCodes": ["UNAVAILABLE", "RESOURCE_EXHAUSTED"],
    },
}


def connect() -> PubSubServiceStub:
    address = os.getenv("VARVE_ADDRESS") or "localhost:7171"
    options = [("grpc.service_config", json.dumps({"methodConfig": [RETRIES]}))]
    if not (ca := os.getenv("VARVE_CA")):
        return PubSubServiceStub(grpc.insecure_channel(address, options))
    credentials = grpc.ssl_channel_credentials(Path(ca).read_bytes())
    if user := os.getenv("VARVE_USER"):
        file = os.getenv("VARVE_PASSWORD_FILE")
        password = Path(file).read_text("utf-8").partition("\n")[0] if file else os.environ["VARVE_PASSWORD"]
        header = ("authorization", "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode())
        login = grpc.metadata_call_credentials(lambda _, send: send([header], None))
        credentials = grpc.composite_channel_credentials(credentials, login)
    return PubSubServiceStub(grpc.secure_channel(address, credentials, options))
