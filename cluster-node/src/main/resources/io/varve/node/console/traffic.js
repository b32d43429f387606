// SPDX-License-Identifier: Apache-2.0
// Plots of what nodes count. Nodes keep no history: it begins when the page is opened.
import { count, duration, frequency, rate, sum } from "./format.js";
import { quiet } from "./parts.js";
import { h } from "./preact.js";

const KEPT_MILLIS = 600_000;
const SHORTEST_MILLIS = 30_000;
let last = new Map();
let samples = [];

/** Takes the answer of ListNodes. */
export function sample(nodes = []) {
  const at = Date.now();
  if (at - samples.at(-1)?.at < 1000) return;
  const steps = nodes
    .map(({ id, traffic }) => ({ id, now: traffic, before: last.get(id) }))
    // A node that has started again counts from 0.
    .filter(({ now, before }) => now?.uptimeMs - before?.uptimeMs > 0);
  last = new Map(nodes.map((node) => [node.id, node.traffic]));
  samples = [...samples.filter((old) => old.at > at - KEPT_MILLIS), { at, steps }];
}

const perSecond = (counter) => (steps) =>
  steps.length === 0
    ? -1
    : sum(steps.map(({ now, before }) => (1000 * (now[counter] - before[counter])) / (now.uptimeMs - before.uptimeMs)));

/** In milliseconds, evenly spread within its bucket as Prometheus has it; -1 if nothing was timed. */
const quantile = (timer, share) => (steps) => {
  const grown = (number) => sum(steps.map(({ now, before }) => number(now[timer]) - number(before[timer])));
  const rank = share * grown((times) => times.counts.at(-1));
  if (rank <= 0) return -1;
  let below = { millis: 0, count: 0 };
  for (const [i, micros] of steps[0].now[timer].boundsMicros.entries()) {
    const bucket = { millis: micros / 1000, count: grown((times) => times.counts[i]) };
    if (bucket.count >= rank)
      return below.millis + ((bucket.millis - below.millis) * (rank - below.count)) / (bucket.count - below.count);
    below = bucket;
  }
  return below.millis;
};

function plot(title, unit, history, measures) {
  const lines = Object.entries(measures).map(([name, measure], i) => ({
    name,
    style: i ? "second" : "first",
    mark: i ? "┅" : "━",
    values: history.map(({ steps }) => measure(steps)),
  }));
  const top = Math.max(0, ...lines.flatMap((line) => line.values));
  const end = history.at(-1).at;
  const span = Math.max(SHORTEST_MILLIS, end - history[0].at);
  const point = (value, i, values) =>
    value < 0
      ? ""
      : `${values[i - 1] >= 0 ? "L" : "M"}${100 - (100 * (end - history[i].at)) / span} ${100 - (100 * value) / (top || 1)}h0`;
  const spoken = lines.map((line) => `${line.name} at most ${unit(Math.max(0, ...line.values))}`).join(", ");
  return h(
    "figure",
    { class: "card" },
    h("figcaption", null, title),
    h(
      "p",
      { class: "row" },
      lines.map((line) =>
        h(
          "span",
          { class: line.style },
          h("span", { "aria-hidden": true }, line.mark),
          ` ${line.name} ${unit(line.values.at(-1))}`,
        ),
      ),
    ),
    quiet(top > 0 ? unit(top) : "no data yet"),
    h(
      "svg",
      { viewBox: "0 0 100 100", preserveAspectRatio: "none", role: "img", "aria-label": `${title}: ${spoken}` },
      h("path", { class: "grid", d: "M0 0H100M0 50H100M0 100H100" }),
      lines.map((line) => h("path", { class: line.style, d: line.values.map(point).join("") })),
    ),
    h("p", { class: "row ends" }, quiet(`${duration(span)} ago`), quiet("now")),
  );
}

const latency = (title, history, timer) =>
  plot(title, duration, history, { median: quantile(timer, 0.5), p99: quantile(timer, 0.99) });

/** Of one node, or without an id of all. */
export function plots(id) {
  const history = samples.map(({ at, steps }) => ({ at, steps: steps.filter((step) => !id || step.id === id) }));
  return h(
    "div",
    { class: "plots" },
    plot("Throughput", rate, history, { in: perSecond("producedBytes"), out: perSecond("consumedBytes") }),
    latency("Produce latency", history, "produce"),
    latency("Disk flush", history, "flush"),
  );
}

/** Of all nodes that have had an MQTT connection. */
export function mqttPlots() {
  const counters = ({ uptimeMs, mqtt }) => ({ uptimeMs, ...mqtt });
  const history = samples.map(({ at, steps }) => ({
    at,
    steps: steps
      .filter(({ now, before }) => now.mqtt && before.mqtt)
      .map(({ now, before }) => ({ now: counters(now), before: counters(before) })),
  }));
  const open = (steps) => (steps.length === 0 ? -1 : sum(steps.map(({ now }) => now.connections)));
  return h(
    "div",
    { class: "plots" },
    plot("Messages", frequency, history, { in: perSecond("published"), out: perSecond("delivered") }),
    latency("Publish latency", history, "publish"),
    plot("Connections", count, history, { open }),
  );
}
