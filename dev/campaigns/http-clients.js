// SPDX-License-Identifier: Apache-2.0
// The clients of dev/campaigns/http-run.
const assert = require("node:assert");
const { spawn } = require("node:child_process");
const { once } = require("node:events");
const fs = require("node:fs");
const http = require("node:http");
const net = require("node:net");
const { text } = require("node:stream/consumers");
const { setTimeout: sleep } = require("node:timers/promises");

const CONNECTIONS = 64;
const HOST = "127.0.0.1";

const times = (count, action) => Promise.all(Array.from({ length: count }, (_, index) => action(index)));
const pick = (items) => items[Math.floor(Math.random() * items.length)];

async function until(what, condition) {
  for (const end = Date.now() + 180_000; !(await condition()); await sleep(200)) {
    assert(Date.now() < end, `${what} did not happen`);
  }
}

function send(port, method, path, body, headers) {
  return new Promise((resolve, reject) =>
    http.request({ host: HOST, port, method, path, headers }, resolve).on("error", reject).end(body),
  );
}

/** A load balancer that gives each connection to any node. */
function balance(port, nodes) {
  const connect = (client) => {
    const node = net.connect(pick(nodes), HOST);
    client.pipe(node).pipe(client);
    node.on("error", () => client.destroy());
    client.on("error", () => node.destroy());
  };
  return once(net.createServer(connect).listen(port, HOST), "listening");
}

/** Returns the values that a page has received. It follows from the end, so a lost position would show as a gap. */
async function followInChromium(work, port) {
  const page = `<script>
    const values = [], events = new EventSource("http://${HOST}:${port}/v1/topics/posts/records?from=end");
    events.onmessage = (event) => values.push(JSON.parse(event.data).value);
    events.addEventListener("open", async () => {
      for (;; await new Promise((due) => setTimeout(due, 200))) {
        await fetch("/", { method: "POST", body: JSON.stringify(values.splice(0)) });
      }
    }, { once: true });</script>`;
  const values = [];
  let isOpen = false;
  const serve = async (request, response) => {
    if (request.method === "POST") {
      isOpen = true;
      for (const value of JSON.parse(await text(request))) values.push(value);
    }
    response.setHeader("Content-Type", "text/html").end(page);
  };
  await once(http.createServer(serve).listen(port + 1, HOST), "listening");
  const options =
    "headless disable-gpu disable-quic no-first-run disable-background-networking disable-component-update disable-sync no-proxy-server remote-debugging-port=0".split(
      " ",
    );
  options.push(`user-data-dir=${work}/browser`, `host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE ${HOST}`);
  if (process.getuid() === 0) options.push("no-sandbox");
  const browser = spawn("chromium", [...options.map((option) => `--${option}`), `http://${HOST}:${port + 1}/`], {
    stdio: "ignore",
  });
  process.on("exit", () => browser.kill());
  await until("the page's first event", () => isOpen);
  return values;
}

/** A post without a 2xx status is not repeated, so that the log shows whether a node has stored one twice. */
async function posts(work, port, count, ...nodes) {
  await balance(+port, nodes);
  const { Configuration, DefaultApi } = require(`${work}/generated.cjs`);
  const api = new DefaultApi(new Configuration({ basePath: `http://${HOST}:${port}` }));
  const chromium = await followInChromium(work, +port);
  const generated = [];
  let from = "beginning";
  const readPage = async () => {
    const page = await api.consume({ topic: "posts", from, limit: 5000, waitMs: 1000 }).catch(() => sleep(200));
    from = page?.cursor ?? from;
    for (const record of page?.records ?? []) generated.push(record.value);
    return page?.atEnd;
  };
  const acknowledged = [];
  const statuses = {};
  let next = 0;
  fs.writeFileSync(`${work}/began`, "");
  await times(CONNECTIONS + 1, async (index) => {
    while (acknowledged.length < count) {
      if (index === CONNECTIONS) {
        await readPage();
        continue;
      }
      const value = `post-${next++}`;
      const response =
        index === 0
          ? api.produceRaw({ topic: "posts", key: value, body: new Blob([value]) }).then((sent) => sent.raw.status)
          : send(pick(nodes), "POST", `/v1/topics/posts/records?key=${value}`, value).then(
              (sent) => sent.resume().statusCode,
            );
      const status = await response.catch((error) => error.response?.status ?? "no response");
      statuses[status] = (statuses[status] ?? 0) + 1;
      if (status === 200) acknowledged.push(value);
    }
  });
  console.log("statuses:", statuses);
  fs.writeFileSync(`${work}/acknowledged`, `${acknowledged.join("\n")}\n`);
  await sleep(15_000); // A last kill may be in progress, and its posts may still be committed.
  await until("the generated client's end", readPage);
  await until("Chromium's end", () => chromium.length >= generated.length);
  for (const [name, values] of Object.entries({ chromium, generated })) {
    fs.writeFileSync(`${work}/${name}`, `${values.join("\n")}\n`);
  }
}

async function idle(count, port, pid) {
  const usage = () => ({
    residentMiB: fs.readFileSync(`/proc/${pid}/status`, "utf8").match(/VmRSS:\s*(\d+)/)[1] >> 10,
    ticks: fs
      .readFileSync(`/proc/${pid}/stat`, "utf8")
      .split(" ")
      .slice(13, 15)
      .reduce((user, system) => +user + +system),
  });
  const before = usage();
  const woken = new Set();
  await times(+count, async (index) => {
    const stream = await send(port, "GET", "/v1/topics/idle/records?from=end", "", { Accept: "text/event-stream" });
    stream.on("data", (part) => part.includes('"value":"wake"') && woken.add(index));
  });
  const jobs = new Set();
  const polls = times(+count, async () => {
    for (let records = []; records.length === 0;) {
      const response = await send(port, "POST", "/v1/queues/workers/receive?topic=jobs&waitMs=30000&lockMs=600000");
      const body = await text(response);
      assert.equal(response.statusCode, 200, body);
      records = JSON.parse(body).records;
      for (const record of records) jobs.add(record.value);
    }
  });
  await sleep(10_000);
  const settled = usage();
  await sleep(25_000);
  const after = usage();
  console.log(
    `${count} idle streams and long polls: ${before.residentMiB} MiB before, ${after.residentMiB} MiB with them,`,
    `${(after.ticks - settled.ticks) / 25} % of a core`,
  );
  const lines = Array.from({ length: count }, (_, index) => `{"key":"${index}","value":"job-${index}"}\n`).join("");
  await send(port, "POST", "/v1/topics/jobs/records", lines, { "Content-Type": "application/x-ndjson" });
  await send(port, "POST", "/v1/topics/idle/records", "wake");
  await until("an event in each stream", () => woken.size === +count);
  await until("a job for each poll", () => jobs.size === +count);
  await polls;
}

process.on("SIGTERM", () => process.exit(1));
({ posts, idle })[process.argv[2]](...process.argv.slice(3)).then(() => process.exit());
