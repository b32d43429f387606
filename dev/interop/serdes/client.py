# SPDX-License-Identifier: Apache-2.0
"""Confluent's Python serdes with their defaults, as a client of dev/interop/schemas-interop."""

import json
import os
import sys
from pathlib import Path

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import json_format
from order_pb2 import Archive, Order

KAFKA = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP"]}
REGISTRY = SchemaRegistryClient({"url": os.environ["REGISTRY_URL"]})
MESSAGES = {"protobuf": Order, "nested": Archive.Entry}


def write() -> None:
    serializers = {
        "avro": AvroSerializer(REGISTRY, Path("order.avsc").read_text()),
        "json": JSONSerializer(Path("order.schema.json").read_text(), REGISTRY),
    } | {topic: ProtobufSerializer(message, REGISTRY) for topic, message in MESSAGES.items()}
    producer = Producer(KAFKA)
    for topic, serialize in serializers.items():
        for line in Path("orders.jsonl").read_text().splitlines():
            value = json_format.Parse(line, MESSAGES[topic]()) if topic in MESSAGES else json.loads(line)
            producer.produce(topic, serialize(value, SerializationContext(topic, MessageField.VALUE)))
    producer.flush()


def read(count: int) -> None:
    deserializers = {
        "avro": AvroDeserializer(REGISTRY),
        "json": JSONDeserializer(None, schema_registry_client=REGISTRY),
    } | {topic: ProtobufDeserializer(message, schema_registry_client=REGISTRY) for topic, message in MESSAGES.items()}
    consumer = Consumer(KAFKA | {"group.id": "python", "enable.auto.commit": False})
    consumer.assign([TopicPartition(topic, 0, 0) for topic in deserializers])
    for record in consumer.consume(count * len(deserializers), 60):
        topic = record.topic()
        value = deserializers[topic](record.value(), SerializationContext(topic, MessageField.VALUE, record.headers()))
        print(topic, record.offset(), json.dumps(json_format.MessageToDict(value) if topic in MESSAGES else value))
    consumer.close()


if sys.argv[1] == "write":
    write()
else:
    read(int(sys.argv[2]))
