// SPDX-License-Identifier: Apache-2.0
// Prints the jobs of a queue, and rejects empty ones, until Ctrl-C: node work.js TOPIC QUEUE
const { Reject, stopOnSignal, work } = require("./varve_client");

async function handle({ partition, record: { offset, key, value } }) {
  if (!value?.length) throw new Reject("the job is empty");
  console.log(`${partition}:${offset} ${key ?? ""} ${value}`);
}

const [topic, queue] = process.argv.slice(2);
work(queue, topic, handle, stopOnSignal()).catch((error) => {
  console.error(error.message);
  process.exitCode = 1;
});
