// SPDX-License-Identifier: Apache-2.0
// Does in Node what driver.py describes.
const { createInterface } = require("node:readline");
const { setTimeout: sleep } = require("node:timers/promises");
const { Publisher, consume, stopOnSignal, work } = require("varve_client");

async function handle({ value }) {
  console.log(`${value}`);
  const seconds = Number(`${value}`);
  if (Number.isNaN(seconds)) throw new Error(`${value} is not a number`);
  if (seconds > 0) await sleep(seconds * 1000);
}

async function publish(publisher) {
  for await (const line of createInterface({ input: process.stdin })) {
    const values = line.split(" ");
    const results = await publisher.publish(values.map((value) => ({ value })));
    for (const [i, { partition, offset }] of results.entries()) console.log(`${partition}:${offset}  ${values[i]}`);
  }
}

const [role, topic, name] = process.argv.slice(2);
if (role === "publish") publish(new Publisher(topic));
else if (role === "consume") consume(name, [topic], handle, stopOnSignal());
else work(name, topic, (job) => handle(job.record), stopOnSignal());
