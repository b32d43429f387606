// SPDX-License-Identifier: Apache-2.0
// Publishes each line of a file, with its number as the key: node publish.js TOPIC FILE
const fs = require("node:fs");
const { Publisher } = require("./varve_client");

async function main(topic, file) {
  const lines = fs.readFileSync(file, "latin1").split(/\r?\n/); // Latin-1 preserves every byte.
  if (lines.at(-1) === "") lines.pop();
  const records = lines.map((line, i) => ({ key: `${i + 1}`, value: Buffer.from(line, "latin1") }));
  const results = await new Publisher(topic).publish(records);
  console.log(`published ${results.length} records`);
}

main(...process.argv.slice(2)).catch((error) => {
  console.error(error.message);
  process.exitCode = 1;
});
