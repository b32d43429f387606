// SPDX-License-Identifier: Apache-2.0
// Connects to VARVE_ADDRESS, with TLS if VARVE_CA is set, and with a login if VARVE_USER is set too.
const fs = require("node:fs");
const grpc = require("@grpc/grpc-js");
const loader = require("@grpc/proto-loader");

// The .proto files are in the first directory in a checkout, and in the second in the archive.
const includeDirs = [`${__dirname}/../../../proto/src/main/proto`, `${__dirname}/../../../proto`];
const definition = loader.loadSync("varve/v1/pubsub_service.proto", { includeDirs, longs: Number, defaults: true });
const { PubSubService } = grpc.loadPackageDefinition(definition).varve.v1;

const retries = {
  name: [{ service: "varve.v1.PubSubService" }],
  retryPolicy: {
    maxAttempts: 5,
    initialBackoff: "1s",
    maxBackoff: "10s",
    backoffMultiplier: 2,
    retryableStatusCodes: ["UNAVAILABLE", "RESOURCE_EXHAUSTED"],
  },
};

function credentials({ VARVE_CA, VARVE_USER, VARVE_PASSWORD_FILE: file, VARVE_PASSWORD }) {
  if (!VARVE_CA) return grpc.credentials.createInsecure();
  const tls = grpc.credentials.createSsl(fs.readFileSync(VARVE_CA));
  if (!VARVE_USER) return tls;
  const password = file ? fs.readFileSync(file, "utf8").split(/\r?\n/)[0] : VARVE_PASSWORD;
  const headers = new grpc.Metadata();
  headers.set("authorization", `Basic ${Buffer.from(`${VARVE_USER}:${password}`).toString("base64")}`);
  return tls.compose(grpc.credentials.createFromMetadataGenerator((_, send) => send(null, headers)));
}

exports.connect = () =>
  new PubSubService(process.env.VARVE_ADDRESS || "localhost:7171", credentials(process.env), {
    "grpc.service_config": JSON.stringify({ methodConfig: [retries] }),
    "grpc-node.flow_control_window": 4 << 20, // The default of 64 KiB is smaller than one response.
  });
