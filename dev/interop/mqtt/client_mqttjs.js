// SPDX-License-Identifier: Apache-2.0
// The round trip of dev/interop/mqtt-clients with MQTT.js, in Node or in a browser.

async function roundTrip(mqtt, url, version, topic, login) {
  const client = await mqtt.connectAsync(url, { protocolVersion: version === "5" ? 5 : 4, ...login }, false);
  await client.subscribeAsync(topic, { qos: 2 });
  const lines = [];
  for (const qos of [0, 1, 2]) {
    const received = new Promise((resolve) => client.once("message", (_topic, _payload, packet) => resolve(packet)));
    await client.publishAsync(topic, "x".repeat(300 ** qos), { qos });
    const packet = await received;
    lines.push(`${packet.qos} ${packet.payload.length}`);
  }
  await client.endAsync();
  return lines.join("\n");
}

if (typeof window === "undefined") {
  const { MQTT_USER: username, MQTT_PASSWORD: password, MQTT_CA: ca } = process.env;
  const login = username ? { username, password, ca: require("node:fs").readFileSync(ca) } : {};
  roundTrip(require("mqtt"), ...process.argv.slice(2), login).then(console.log);
} else {
  roundTrip(window.mqtt, ...window.parameters)
    .catch(String)
    .then((body) => fetch("/", { method: "POST", body }));
}
