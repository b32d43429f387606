// SPDX-License-Identifier: Apache-2.0
// Publishes each line of a file, with its number as the key: node publish.js TOPIC FILE
const fs = require("node:fs");
const { promisify } = require("node:util");
const { connect } = require("./connect");

const varve = connect();
const call = (method, request) => promisify(varve[method]).call(varve, request, { deadline: Date.now() + 120_000 });

async function publish(topic, file) {
  const lines = fs.readFileSync(file, "latin1").split(/\r?\n/); // Latin-1 preserves every byte.
  if (lines.at(-1) === "") lines.pop();
  // Keys and values must be Buffers, because a string would be decoded as base64.
  const records = lines.map((line, i) => ({ key: Buffer.from(`${i + 1}`), value: Buffer.from(line, "latin1") }));

  let { token } = await call("openPublisher", { topic });
  for (let start = 0; start < records.length; start += 500) {
    // gRPC repeats a failed call with the same token, so its records are stored once.
    const response = await call("publish", { topic, token, records: records.slice(start, start + 500) });
    if (response.failed > 0) {
      const { error } = response.results.find((result) => result.error);
      throw new Error(`${response.failed} records were refused: ${error.message}`);
    }
    token = response.token;
  }
  console.log(`published ${records.length} records`);
}

publish(...process.argv.slice(2)).catch((error) => {
  console.error(error.message);
  process.exit(1);
});
