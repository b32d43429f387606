// SPDX-License-Identifier: Apache-2.0
// Prints the records of a topic as a member of a consumer group, until Ctrl-C: node consume.js TOPIC GROUP
const { consume, stopOnSignal } = require("./varve_client");

async function handle({ offset, key, value }, _topic, partition) {
  console.log(`${partition}:${offset} ${key ?? ""} ${value ?? ""}`);
}

const [topic, group] = process.argv.slice(2);
consume(group, [topic], handle, stopOnSignal()).catch((error) => {
  console.error(error.message);
  process.exitCode = 1;
});
