// SPDX-License-Identifier: Apache-2.0
// The KafkaJS driver of dev/kafka-clients. README.md in this directory describes the commands.
const { once } = require("node:events");
const { readFileSync } = require("node:fs");
const { setTimeout: sleep } = require("node:timers/promises");
const { CompressionTypes, Kafka } = require("kafkajs");

const [servers, command, topic, ...rest] = process.argv.slice(2);
const settings = Object.fromEntries(rest.filter((word) => word.includes("=")).map((word) => word.split(/=(.*)/, 2)));

const kafka = new Kafka({
  brokers: servers.split(","),
  // KafkaJS logs to standard output, which is reserved for records here.
  logCreator: () => (entry) => console.error(entry.label, JSON.stringify(entry.log)),
  ...(settings["sasl.mechanism"] && {
    ssl: { ca: readFileSync(settings["ssl.ca.location"]) },
    sasl: {
      mechanism: settings["sasl.mechanism"].toLowerCase(),
      username: settings["sasl.username"],
      password: settings["sasl.password"],
    },
  }),
});

// KafkaJS does not batch by itself. A fast writer passes all records to one send(), and a slow one passes one record to each:
// a send() that goes to several brokers can drop records when it is retried after a leader has moved.
async function write(first, count, perSecond) {
  const transactionalId = settings["transactional.id"];
  const idempotent = settings["enable.idempotence"] === "true" || transactionalId !== undefined;
  const producer = kafka.producer({ idempotent, transactionalId });
  const acks = { 0: 0, 1: 1, all: -1 }[settings.acks];
  const compression = { gzip: CompressionTypes.GZIP }[settings["compression.type"]];
  await producer.connect();
  const transaction = transactionalId ? await producer.transaction() : undefined;
  await transaction?.sendOffsets({
    consumerGroupId: transactionalId,
    topics: [{ topic, partitions: [{ partition: 0, offset: String(first) }] }],
  });
  const sender = transaction ?? producer;
  const began = Date.now();
  const messages = [];
  const flush = async () => {
    if (messages.length > 0) await sender.send({ topic, acks, compression, messages: messages.splice(0) });
  };
  for (let i = first; i < first + count; i++) {
    if (String(i) === process.env.PAUSE_BEFORE) {
      await flush();
      console.log("paused");
      await once(process.stdin, "data");
      process.stdin.destroy();
    }
    if (perSecond < 1000) {
      await flush();
      await sleep(Math.max(0, began + ((i - first) * 1000) / perSecond - Date.now()));
    }
    const [key, value] = [i % 10 === 3 ? null : `k${i}`, i % 10 === 7 ? null : `v${i}`];
    messages.push({ key, value, headers: { from: "matrix" } });
  }
  await flush();
  await (process.env.ABORT ? transaction?.abort() : transaction?.commit());
  await producer.disconnect();
}

// KafkaJS reads only as a member of a group, so this command uses a group of its own.
async function read(by, start) {
  const admin = kafka.admin();
  await admin.connect();
  const ends = new Map((await admin.fetchTopicOffsets(topic)).map((one) => [one.partition, Number(one.high)]));
  const found =
    by === "time"
      ? await admin.fetchTopicOffsetsByTimestamp(topic, start)
      : [...ends].map(([partition, end]) => ({ partition, offset: String(Math.min(start, end)) }));
  await admin.disconnect();
  const unread = new Set(
    found.filter((one) => Number(one.offset) < ends.get(one.partition)).map((one) => one.partition),
  );
  if (unread.size === 0) return;

  // The short wait only lets disconnect() return sooner.
  const consumer = kafka.consumer({ groupId: `read-${process.pid}`, maxWaitTimeInMs: 200 });
  await consumer.connect();
  await consumer.subscribe({ topic });
  await new Promise((resolve, reject) => {
    const eachMessage = async ({ partition, message }) => {
      show({ partition, message });
      if (Number(message.offset) === ends.get(partition) - 1) unread.delete(partition);
      if (unread.size === 0) resolve();
    };
    // KafkaJS restarts the consumer if the coordinator is still loading, and then forgets an earlier seek.
    consumer.on(consumer.events.GROUP_JOIN, () => {
      for (const { partition, offset } of found) consumer.seek({ topic, partition, offset });
    });
    consumer.run({ autoCommit: false, eachMessage }).catch(reject);
  });
  await consumer.disconnect();
}

async function join(groupId) {
  const stopped = once(process, "SIGTERM");
  const consumer = kafka.consumer({ groupId });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ eachMessage: async (record) => show(record) });
  await stopped;
  await consumer.disconnect();
}

function show({ partition, message }) {
  const headers = Object.entries(message.headers).map(([name, value]) => `${name}=${value}`);
  console.log(`${partition} ${message.offset} ${message.key ?? "NULL"} ${message.value ?? "NULL"} ${headers}`);
}

const commands = {
  write: () => write(Number(rest[0]), Number(rest[1]), Number(rest[2])),
  read: () => read(rest[0], Number(rest[1])),
  join: () => join(rest[0]),
};
commands[command]().catch((error) => {
  console.error(`${error.name}: ${error.message}`);
  process.exit(1);
});
