// SPDX-License-Identifier: Apache-2.0
// Confluent's JavaScript serdes, as a client of dev/interop/schemas-interop. KafkaJS carries the records.
const { readFileSync } = require("node:fs");
const protobuf = require("@bufbuild/protobuf");
const { FileDescriptorSetSchema } = require("@bufbuild/protobuf/wkt");
const confluent = require("@confluentinc/schemaregistry");
const { Kafka, logLevel } = require("kafkajs");

const kafka = new Kafka({ brokers: [process.env.KAFKA_BOOTSTRAP], logLevel: logLevel.NOTHING });
const client = new confluent.SchemaRegistryClient({ baseURLs: [process.env.REGISTRY_URL] });
const { VALUE } = confluent.SerdeType;

async function write(options) {
  const registry = protobuf.createFileRegistry(
    protobuf.fromBinary(FileDescriptorSetSchema, readFileSync("order.binpb")),
  );
  const messages = { protobuf: registry.getMessage("shop.Order"), nested: registry.getMessage("shop.Archive.Entry") };
  // With auto-registration, these two serializers would guess a schema from each value.
  const register = async (subject, schemaType, file) => ({
    ...options,
    useSchemaId: await client.register(subject, { schemaType, schema: readFileSync(file, "utf8") }),
  });
  const serializers = {
    avro: new confluent.AvroSerializer(client, VALUE, await register("avro-value", "AVRO", "order.avsc")),
    json: new confluent.JsonSerializer(client, VALUE, await register("json-value", "JSON", "order.schema.json")),
    protobuf: new confluent.ProtobufSerializer(client, VALUE, { ...options, autoRegisterSchemas: true, registry }),
    nested: new confluent.ProtobufSerializer(client, VALUE, { ...options, autoRegisterSchemas: true, registry }),
  };
  const producer = kafka.producer();
  await producer.connect();
  for (const [topic, serializer] of Object.entries(serializers)) {
    for (const line of readFileSync("orders.jsonl", "utf8").trim().split("\n")) {
      const value = topic in messages ? protobuf.fromJsonString(messages[topic], line) : JSON.parse(line);
      const headers = {};
      await producer.send({ topic, messages: [{ value: await serializer.serialize(topic, value, headers), headers }] });
    }
  }
  await producer.disconnect();
}

async function read(count) {
  const deserializers = {
    avro: new confluent.AvroDeserializer(client, VALUE, {}),
    json: new confluent.JsonDeserializer(client, VALUE, { validate: true }),
    protobuf: new confluent.ProtobufDeserializer(client, VALUE, {}),
    nested: new confluent.ProtobufDeserializer(client, VALUE, {}),
  };
  const topics = Object.keys(deserializers);
  const consumer = kafka.consumer({ groupId: `javascript-${process.pid}`, maxWaitTimeInMs: 200 });
  const records = [];
  await consumer.subscribe({ topics, fromBeginning: true });
  await new Promise((resolve) =>
    consumer.run({
      eachMessage: async (record) => {
        if (records.push(record) === count * topics.length) resolve();
      },
    }),
  );
  await consumer.disconnect();
  for (const { topic, message } of records) {
    const value = await deserializers[topic].deserialize(topic, message.value, message.headers);
    console.log(
      topic,
      message.offset,
      JSON.stringify(value, (key, part) => (key === "$typeName" ? undefined : part)),
    );
  }
}

const options = process.env.GUIDS ? { schemaIdSerializer: confluent.HeaderSchemaIdSerializer } : {};
(process.argv[2] === "write" ? write(options) : read(Number(process.argv[3]))).then(() => client.close());
