# SPDX-License-Identifier: Apache-2.0
"""librdkafka in dev/interop/sso-run. Arguments: the node and the token URL. It prints a line for each record."""

import base64
import json
import sys
import time
import urllib.request

from confluent_kafka import KafkaException, Producer


def request_token() -> tuple[str, float]:
    login = {"Authorization": "Basic " + base64.b64encode(b"app:secret").decode()}
    began = time.time()
    request = urllib.request.Request(sys.argv[2], b"grant_type=client_credentials", login)
    with urllib.request.urlopen(request, timeout=10) as response:
        issued = json.load(response)
    return issued["access_token"], began + issued["expires_in"]


def report(error: object, _: object) -> None:
    print("librdkafka", f"failed {error}" if error else "ok", flush=True)


def token(_: str) -> tuple[str, float]:
    """Debian builds librdkafka without sasl.oauthbearer.method=oidc, so a callback gets the tokens.

    It waits for the provider, because confluent-kafka 1.7 never calls a callback again that has raised an exception.
    """
    while True:
        try:
            return request_token()
        except OSError as error:
            report(error, None)
            time.sleep(0.5)


settings = {"bootstrap.servers": sys.argv[1], "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "OAUTHBEARER"}
oidc = {"method": "oidc", "token.endpoint.url": sys.argv[2], "client.id": "app", "client.secret": "secret"}
try:
    producer = Producer({**settings, **{f"sasl.oauthbearer.{key}": value for key, value in oidc.items()}})
except KafkaException as refusal:
    print("using a callback:", refusal, file=sys.stderr)
    producer = Producer({**settings, "oauth_cb": token})
while True:
    producer.produce("sso", b"v", on_delivery=report)
    producer.flush()
    time.sleep(0.5)
