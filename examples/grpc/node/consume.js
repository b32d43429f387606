// SPDX-License-Identifier: Apache-2.0
// Prints the records of a topic as a member of a consumer group, until Ctrl-C: node consume.js TOPIC GROUP
const { setTimeout } = require("node:timers/promises");
const { status } = require("@grpc/grpc-js");
const { connect } = require("./connect");

const REOPEN = [status.UNAVAILABLE, status.RESOURCE_EXHAUSTED];

async function consume(topic, group) {
  const varve = connect();
  for (;;) {
    const stream = varve.consume();
    stream.write({ group, topics: [topic] });
    try {
      for await (const { partition, records, ack } of stream) {
        for (const { offset, key, value } of records) console.log(`${partition}:${offset} ${key ?? ""} ${value ?? ""}`);
        if (records.length > 0) stream.write({ ack });
      }
    } catch (error) {
      if (!REOPEN.includes(error.code)) throw error;
      console.error(`reopening the stream after ${error.message}`);
    }
    await setTimeout(1000);
  }
}

consume(...process.argv.slice(2)).catch((error) => {
  console.error(error.message);
  process.exit(1);
});
