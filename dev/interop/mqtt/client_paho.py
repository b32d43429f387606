# SPDX-License-Identifier: Apache-2.0
"""The round trip of dev/interop/mqtt-clients with Paho for Python."""

import os
import queue
import sys
import urllib.parse

from paho.mqtt import client as mqtt

url, version, topic = urllib.parse.urlsplit(sys.argv[1]), sys.argv[2], sys.argv[3]
client = mqtt.Client(
    protocol=mqtt.MQTTv5 if version == "5" else mqtt.MQTTv311, transport="websockets" if url.path else "tcp"
)
if "MQTT_USER" in os.environ:
    client.tls_set(os.environ["MQTT_CA"])
    client.username_pw_set(os.environ["MQTT_USER"], os.environ["MQTT_PASSWORD"])
events: queue.Queue = queue.Queue()
client.on_connect = lambda _client, _data, _flags, code, *_: events.put(code)
client.on_subscribe = lambda *_: events.put("subscribed")
client.on_message = lambda _client, _data, message: events.put(f"{message.qos} {len(message.payload)}")
client.connect(url.hostname, url.port)
client.loop_start()
if (code := events.get()) != 0:
    sys.exit(str(code) if version == "5" else mqtt.connack_string(code))
client.subscribe(topic, 2)
events.get()
for qos in range(3):
    client.publish(topic, b"x" * 300**qos, qos).wait_for_publish()
    print(events.get())
client.disconnect()
