// SPDX-License-Identifier: Apache-2.0
// A publisher, a consumer and a queue worker for Varve. Copy this file and Varve's directory proto into your program.
//
// VARVE_ADDRESS lists the nodes or load balancers, separated by commas. VARVE_CA enables TLS, and VARVE_USER adds a
// login with VARVE_PASSWORD_FILE or VARVE_PASSWORD. A slow handler must be asynchronous, or pings and renewals stop.
const fs = require("node:fs");
const { isIP } = require("node:net");
const { setTimeout: sleep } = require("node:timers/promises");
const { checkServerIdentity } = require("node:tls");
const { promisify } = require("node:util");
const grpc = require("@grpc/grpc-js");
const loader = require("@grpc/proto-loader");

const CONNECT_MS = 4000;
const CALL_MS = 10_000; // Raise it if your network needs longer for one request.
const PUBLISH_MS = 120_000; // A publisher retries a request this long. Consumers and workers retry until they are stopped.
const SILENCE_MS = 20_000; // A node sends a response on each Consume stream at least every 15 s.
const ACK_MS = 500;
const REQUEST_BYTES = 1_000_000;
const RECORD_OVERHEAD_BYTES = 100; // This also keeps a request within the limit of 10,000 records.
const OPTIONS = {
  "grpc.keepalive_time_ms": 10_000, // A node permits a ping every 5 s.
  "grpc.keepalive_timeout_ms": 10_000,
  "grpc.max_receive_message_length": -1, // The topic limits the size of a record.
  "grpc.use_local_subchannel_pool": 1, // A new channel must not reuse a failed connection.
  "grpc-node.flow_control_window": 4 << 20, // The default of 64 KiB is smaller than one response.
};
const LOOPBACK = /^(localhost|127\.[\d.]+|\[::1\])(:\d+)?$/i;

// The .proto files are in the first directory in your program, in the second in a checkout, and in the third in the archive.
const includeDirs = ["proto", "../../../proto/src/main/proto", "../../../proto"].map((path) => `${__dirname}/${path}`);
const files = ["varve/v1/pubsub_service.proto", "varve/v1/queue_service.proto"];
const definition = loader.loadSync(files, { includeDirs, longs: Number, enums: String, defaults: true });
const { PubSubService, QueueService } = grpc.loadPackageDefinition(definition).varve.v1;

/** Varve has refused a request, or a publisher has run out of retries. */
class VarveError extends Error {}

/** A worker's handler throws this to make its job a dead letter without further deliveries. */
class Reject extends Error {}

/** Returns an AbortSignal that Ctrl-C or SIGTERM aborts. A second signal ends the process at once. */
function stopOnSignal() {
  const controller = new AbortController();
  for (const name of ["SIGINT", "SIGTERM"]) process.once(name, () => controller.abort());
  return controller.signal;
}

function credentials(host, { VARVE_CA, VARVE_USER, VARVE_PASSWORD_FILE: file, VARVE_PASSWORD = "" }) {
  if (!VARVE_CA) return grpc.credentials.createInsecure();
  const verify = { checkServerIdentity: (_, certificate) => checkServerIdentity(host, certificate) };
  const tls = grpc.credentials.createSsl(fs.readFileSync(VARVE_CA), null, null, verify);
  if (!VARVE_USER) return tls;
  const password = file ? fs.readFileSync(file, "utf8").split(/\r?\n/)[0] : VARVE_PASSWORD;
  const headers = new grpc.Metadata();
  headers.set("authorization", `Basic ${Buffer.from(`${VARVE_USER}:${password}`).toString("base64")}`);
  return tls.compose(grpc.credentials.createFromMetadataGenerator((_, send) => send(null, headers)));
}

/** A status without Varve's trailer comes from gRPC or a proxy. Of those, only an oversized message is final. */
function isTemporary({ code, metadata }) {
  const { UNAVAILABLE, RESOURCE_EXHAUSTED, DEADLINE_EXCEEDED } = grpc.status;
  if (metadata.get("varve-error-bin").length === 0) return code !== RESOURCE_EXHAUSTED;
  return [UNAVAILABLE, RESOURCE_EXHAUSTED, DEADLINE_EXCEEDED].includes(code);
}

const call = (stub, method, request) => promisify(stub[method]).call(stub, request, { deadline: Date.now() + CALL_MS });

/** Waits, and returns false as soon as the signal is aborted. */
const pause = (ms, signal) => sleep(ms, true, { signal }).catch(() => false);

function after(ms) {
  const end = performance.now() + ms;
  return () => performance.now() > end;
}

/** A stub for one address, which moves to the next address after a failure. It makes one call at a time. */
class Connection {
  #addresses = process.env.VARVE_ADDRESS?.match(/[^,\s]+/g) ?? ["localhost:7171"];
  #index = Math.floor(Math.random() * this.#addresses.length);
  #Service;
  #stub;

  constructor(Service) {
    this.#Service = Service;
  }

  async retry(attempt, giveUp) {
    for (;;) {
      const address = this.#addresses[this.#index];
      try {
        if (!this.#stub) await this.#connect(address);
        return await attempt(this.#stub);
      } catch (error) {
        if (!(error.metadata instanceof grpc.Metadata)) throw error;
        const problem = `${address}: ${grpc.status[error.code]}: ${error.details}`;
        this.close();
        this.#index = (this.#index + 1) % this.#addresses.length;
        if (!isTemporary(error) || giveUp()) throw new VarveError(problem);
        console.warn(`retrying after ${problem}`);
        await sleep(200 + 600 * Math.random());
      }
    }
  }

  /** A frozen node still accepts connections, so this checks that the node answers. */
  #connect(address) {
    const options = { ...OPTIONS, "grpc.enable_http_proxy": LOOPBACK.test(address) ? 0 : 1 };
    const host = address.replace(/^\w+:\/\/\/|:\d+$|[[\]]/g, "");
    // gRPC would send an IP address as the TLS server name, which Node.js refuses. This sends a placeholder,
    // and credentials() checks the certificate against the real address.
    if (isIP(host)) options["grpc.ssl_target_name_override"] = "varve.invalid";
    this.#stub = new this.#Service(address, credentials(host, process.env), options);
    const request = promisify(this.#stub.makeUnaryRequest).bind(this.#stub);
    return request("/grpc.health.v1.Health/Check", Buffer.from, Buffer.from, "", { deadline: Date.now() + CONNECT_MS });
  }

  close() {
    this.#stub?.close();
    this.#stub = undefined;
  }
}

/** protobuf.js would decode a string in a bytes field as base64. */
const toBytes = (data) => (data == null || data instanceof Uint8Array ? data : Buffer.from(data));

let unfinishedCalls = 0;
process.on("exit", (code) => {
  if (unfinishedCalls === 0) return;
  console.error(`records may be lost: the process exits before ${unfinishedCalls} calls of publish have finished`);
  process.exitCode = code || 1;
});

/** Publishes to one topic. Concurrent calls take turns. */
class Publisher {
  #connection = new Connection(PubSubService);
  #turn = Promise.resolve();
  #topic;
  #token;

  constructor(topic) {
    this.#topic = topic;
  }

  /**
   * Stores each record once, and returns the partitions and offsets. After an error, some may be stored.
   * A record is { key, value, headers: [{ key, value }], timestampMs }, with Buffers or strings.
   */
  publish(records) {
    const copy = [...records]; // The caller may reuse its array before this call has its turn.
    const results = this.#turn.then(() => this.#split(copy));
    this.#turn = results.catch(() => {});
    unfinishedCalls++;
    return results.finally(() => unfinishedCalls--); // A new promise, so that Node reports an unhandled failure.
  }

  async close() {
    await this.#turn;
    this.#connection.close();
  }

  async #split(records) {
    const results = [];
    let [request, requestBytes] = [[], 0];
    for (const { key, value, headers = [], timestampMs } of records) {
      const record = { key: toBytes(key), value: toBytes(value), timestampMs };
      record.headers = headers.map((header) => ({ key: header.key, value: toBytes(header.value) }));
      let size = RECORD_OVERHEAD_BYTES + (record.key?.length ?? 0) + (record.value?.length ?? 0);
      for (const header of record.headers) size += 10 + header.key.length + (header.value?.length ?? 0);
      if (request.length > 0 && requestBytes + size > REQUEST_BYTES) {
        results.push(...(await this.#send(request)));
        [request, requestBytes] = [[], 0];
      }
      request.push(record);
      requestBytes += size;
    }
    return results.concat(await this.#send(request));
  }

  async #send(records) {
    if (records.length === 0) return [];
    const topic = this.#topic;
    let token = this.#token;
    this.#token = undefined; // The token of a failed request must not serve other records.
    const response = await this.#connection.retry(async (stub) => {
      token ??= (await call(stub, "openPublisher", { topic })).token;
      return call(stub, "publish", { topic, token, records });
    }, after(PUBLISH_MS));
    this.#token = response.token;
    const { results, failed } = response;
    if (failed === 0) return results;
    const refused = [...results.keys()].filter((index) => results[index].error);
    const { reason, message, hint } = results[refused[0]].error;
    if (reason !== "ERROR_REASON_MESSAGE_TOO_LARGE" || records.length === 1) {
      throw new VarveError(`${failed} records were refused: ${message}${hint && ` (${hint})`}`);
    }
    // Together, the records of a partition exceed the topic's max.message.bytes.
    for (const half of [refused.slice(0, failed >> 1), refused.slice(failed >> 1)]) {
      const stored = await this.#send(half.map((index) => records[index]));
      for (const [position, index] of half.entries()) results[index] = stored[position];
    }
    return results;
  }
}

/**
 * Awaits handle(record, topic, partition) for each record, at least once, until `stop` is aborted or `handle` throws.
 * It then commits the handled records and leaves the group. `fields` are further fields of ConsumeRequest.
 */
async function consume(group, topics, handle, stop, fields = {}) {
  const connection = new Connection(PubSubService);
  const failures = []; // The handler's error must not be taken for a failure of the stream.
  const isStopping = () => failures.length > 0 || stop.aborted;
  // Nodes of release 0.6.0 have another default isolation.
  const first = { readCommitted: !fields.readUncommitted, acksProgress: true, ...fields, group, topics };
  try {
    while (!isStopping()) {
      await connection.retry((stub) => readStream(stub.consume(), first, handle, isStopping, failures), isStopping);
    }
  } catch (error) {
    if (!isStopping()) throw error;
    console.warn(`the last records may be delivered again: ${error.message}`);
  } finally {
    connection.close();
  }
  if (failures.length > 0) throw failures[0];
}

async function readStream(stream, first, handle, isStopping, failures) {
  let waitingSince = performance.now(); // null while the handler runs, whose time is not silence
  let hasFailed = false;
  stream.on("error", () => {
    hasFailed = true;
  });
  const watch = setInterval(() => {
    if (waitingSince === null) return;
    if (performance.now() - waitingSince > SILENCE_MS) {
      console.warn(`the node has sent nothing for ${SILENCE_MS / 1000} s`);
      stream.cancel();
    } else if (isStopping()) stream.end();
  }, 200);
  try {
    stream.write(first);
    let ackAt = Date.now() + ACK_MS;
    for await (const { topic, partition, records } of stream) {
      waitingSince = null;
      let handled = null;
      const acknowledge = () => stream.write({ ack: { topic, partition, offset: handled.offset } });
      for (const record of records) {
        if (hasFailed || isStopping()) break;
        try {
          const result = handle(record, topic, partition);
          if (result?.then) await result;
        } catch (failure) {
          failures.push(failure);
          break;
        }
        handled = record;
        if (Date.now() > ackAt) {
          acknowledge(); // A slow handler reports its progress, and so keeps its partitions.
          await sleep(1); // After a synchronous handler, the event loop must run to send it.
          [handled, ackAt] = [null, Date.now() + ACK_MS];
        }
      }
      if (handled) acknowledge();
      waitingSince = performance.now();
    }
  } finally {
    clearInterval(watch);
  }
}

/**
 * Awaits handle(job) for one job at a time, and renews its lock meanwhile, until `stop` is aborted.
 * A job is accepted when `handle` returns, and delivered again when it throws another error than Reject.
 */
async function work(queue, topic, handle, stop) {
  const connection = new Connection(QueueService);
  const receive = (stub) => call(stub, "receive", { queue, topic, maxWaitMs: 5000 });
  try {
    while (!stop.aborted) {
      const { records, throttleMs } = await connection.retry(receive, () => stop.aborted);
      for (const job of records) {
        const send = (decision, giveUp) => acknowledge(connection, queue, job, decision, giveUp);
        await send(stop.aborted ? { action: "ACK_ACTION_RETURN" } : await run(job, handle, send), after(job.lockMs));
      }
      if (throttleMs > 0) await pause(throttleMs, stop);
    }
  } catch (error) {
    if (!stop.aborted) throw error;
  } finally {
    connection.close();
  }
}

async function run(job, handle, send) {
  const done = new AbortController();
  const renewals = (async () => {
    while (await pause(job.lockMs / 4, done.signal)) {
      if (!(await send({ action: "ACK_ACTION_RENEW" }, () => done.signal.aborted))) return;
    }
  })();
  try {
    await handle(job);
    return { action: "ACK_ACTION_ACCEPT" };
  } catch (failure) {
    // A node keeps 200 bytes. A message that quotes a whole job could exceed the size of a request.
    const text = failure instanceof Reject ? failure.message : String(failure);
    const reason = Buffer.from(text.slice(0, 200)).toString();
    if (failure instanceof Reject) return { action: "ACK_ACTION_REJECT", reason };
    console.warn(`job ${job.partition}:${job.record.offset} has failed:`, failure);
    return { action: "ACK_ACTION_RELEASE", reason };
  } finally {
    done.abort();
    await renewals;
  }
}

async function acknowledge(connection, queue, job, decision, giveUp) {
  const request = { queue, acknowledgements: [{ receipt: job.receipt, ...decision }] };
  try {
    for (;;) {
      const [{ error }] = (await connection.retry((stub) => call(stub, "acknowledge", request), giveUp)).results;
      if (!error) return true;
      if (!error.retriable || giveUp()) throw new VarveError(error.message);
      await sleep(500);
    }
  } catch (error) {
    console.warn(`job ${job.partition}:${job.record.offset} may be delivered again: ${error.message}`);
    return false;
  }
}

module.exports = { Publisher, consume, work, stopOnSignal, Reject, VarveError, PubSubService, OPTIONS };
