// SPDX-License-Identifier: Apache-2.0
// KafkaJS in dev/interop/sso-run. Arguments: the node and the token URL. It prints a line for each record.
const { setTimeout: sleep } = require("node:timers/promises");
const { Kafka } = require("kafkajs");

const [broker, url] = process.argv.slice(2);
let token;

// KafkaJS asks for a token for each authentication, and leaves caching to the application.
async function oauthBearerProvider() {
  const headers = { Authorization: `Basic ${btoa("app:secret")}` };
  const body = new URLSearchParams({ grant_type: "client_credentials" });
  token = await fetch(url, { method: "POST", headers, body })
    .then((response) => response.json())
    .catch(() => token);
  return { value: token.access_token };
}

async function main() {
  const sasl = { mechanism: "oauthbearer", oauthBearerProvider };
  const kafka = new Kafka({ brokers: [broker], sasl, retry: { retries: 8 }, authenticationTimeout: 30000 });
  const producer = kafka.producer();
  await producer.connect();
  for (;;) {
    await producer.send({ topic: "sso", messages: [{ value: "v" }] }).then(
      () => console.log("KafkaJS ok"),
      (error) => console.log(`KafkaJS failed ${error.message}`),
    );
    await sleep(500);
  }
}

main();
