// SPDX-License-Identifier: Apache-2.0
// The Node clients of dev/bench/stubs: node stubs_client.js produce|consume JOB. stubs_client.py does the same.
const { once } = require("node:events");
const fs = require("node:fs");
const { setTimeout } = require("node:timers/promises");
const { promisify } = require("node:util");
const grpc = require("@grpc/grpc-js");
const { Kafka, Partitioners, logLevel } = require("kafkajs");
const { OPTIONS, PubSubService } = require("varve_client");

const job = JSON.parse(process.argv[3]);
const { topic } = job;
const kafka = new Kafka({ brokers: job.servers.split(","), logLevel: logLevel.NOTHING, retry: { retries: 10 } });
const now = () => (performance.timeOrigin + performance.now()) / 1000;
const printP99 = (latencies) =>
  console.log(latencies.sort((a, b) => a - b)[Math.floor(latencies.length * 0.99)] * 1000);

const connect = () => new PubSubService(process.env.VARVE_ADDRESS, grpc.credentials.createInsecure(), OPTIONS);

async function varveSender() {
  const varve = connect();
  const publish = promisify(varve.publish).bind(varve);
  let { token } = await promisify(varve.openPublisher).call(varve, { topic });
  return async (records) => {
    const response = await publish({ topic, token, records });
    if (response.failed > 0) throw new Error(`${response.failed} records were refused`);
    token = response.token;
  };
}

async function kafkaSender() {
  const producer = kafka.producer({ idempotent: true, createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  return (messages) => producer.send({ topic, messages, acks: -1 });
}

async function varveBatches(receive) {
  const stream = connect().consume();
  stream.write({ group: topic, topics: [topic] });
  for await (const { records, ack } of stream) {
    if (records.length === 0) continue;
    receive(records);
    stream.write({ ack });
  }
}

async function kafkaBatches(receive) {
  const consumer = kafka.consumer({ groupId: topic });
  await consumer.subscribe({ topics: [topic], fromBeginning: true });
  await consumer.run({ eachBatch: async ({ batch }) => receive(batch.messages) });
}

async function produce(send) {
  const lines = fs
    .readFileSync(job.lines, "latin1")
    .split("\n")
    .map((line) => Buffer.from(line, "latin1"));
  const record = (key, n) => ({ key: Buffer.from(key), value: lines[n % lines.length] });
  const backlog = Array.from({ length: job.records }, (_, n) => record(`host-${n % 1000}`, n));
  await send(backlog.slice(0, job.batch)); // This opens the connections.
  let began = now();
  for (let start = job.batch; start < job.records; start += job.batch)
    await send(backlog.slice(start, start + job.batch));
  console.log((job.records - job.batch) / (now() - began));

  await once(process.stdin, "data");
  began = now();
  const latencies = [];
  for (let sent = 0; sent < job.paced; sent = latencies.length) {
    while (now() < began + sent / job.rate) await setTimeout(1);
    const end = Math.min(Math.floor((now() - began) * job.rate) + 1, sent + job.batch, job.paced);
    const due = Array.from({ length: Math.max(end - sent, 1) }, (_, i) => began + (sent + i) / job.rate);
    await send(due.map((at, i) => record(at.toFixed(6), sent + i))); // The key is the time in seconds.
    latencies.push(...due.map((at) => now() - at));
  }
  printP99(latencies);
}

function consume(batches) {
  const latencies = [];
  let [count, untimed, began] = [0, 0, 0];
  return batches((records) => {
    if (count >= job.records) {
      for (const { key } of records) latencies.push(now() - Number(key.toString()));
      if (latencies.length >= job.paced) printP99(latencies);
      return;
    }
    if (count === 0) [untimed, began] = [records.length, now()]; // The consumer has joined the group.
    count += records.filter(({ key, value }) => key && value).length;
    if (count >= job.records) console.log((count - untimed) / (now() - began));
  });
}

if (process.argv[2] === "produce") (job.system === "Varve" ? varveSender() : kafkaSender()).then(produce);
else consume(job.system === "Varve" ? varveBatches : kafkaBatches);
