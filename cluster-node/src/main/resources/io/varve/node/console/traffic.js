// SPDX-License-Identifier: Apache-2.0
// Charts of the history that the nodes keep. A value of -1 is unknown, and leaves a gap.
import { attempt } from "./api.js";
import { count, duration, frequency, rate, time } from "./format.js";
import { failure, quiet } from "./parts.js";
import { Component, h } from "./preact.js";

/** Pages refresh more often than the nodes sample. */
const CACHED_MILLIS = 3000;
const SAMPLES_PER_MINUTE = 12;
let cached;

function load(method, request) {
  const key = JSON.stringify([method, request]);
  if (cached?.key !== key || performance.now() - cached.at > CACHED_MILLIS) {
    const answer = attempt(method, request).then(({ history, error }) => history ?? { error, series: [] });
    cached = { key, at: performance.now(), answer };
  }
  return cached.answer;
}

export const nodeHistory = (nodeId = 0) => load("DescribeNodeHistory", { nodeId });
export const topicHistory = (topics) => load("DescribeTopicHistory", { topics });
export const groupHistory = (groups) => load("DescribeGroupHistory", { groups });

/** Omits the whole minutes before the history's first sample, so that a new cluster's charts are not slivers. */
function samples({ series }, subject, metric) {
  const known = series.map(
    ({ values }) => values.length - values.findIndex((value, i) => value >= 0 || i === values.length - 1),
  );
  const length = SAMPLES_PER_MINUTE * Math.ceil(Math.max(1, ...known) / SAMPLES_PER_MINUTE);
  return (
    series.find((one) => one.subject === subject && one.metric === metric)?.values.slice(-length) ??
    Array(length).fill(-1)
  );
}

const whole = (value) => count(Math.round(value));
const across = (i, values) => (100 * i) / (values.length - 1);
const BOX = { viewBox: "0 0 100 100", preserveAspectRatio: "none" };

function curve(style, values, top) {
  const point = (value, i) =>
    value < 0 ? "" : `${values[i - 1] >= 0 ? "L" : "M"}${across(i, values)} ${100 - (100 * value) / (top || 1)}h0`;
  return h("path", { class: style, d: values.map(point).join("") });
}

/** The legend has the newest values, or those that the pointer or the arrow keys select. */
class Chart extends Component {
  render({ title, unit, history, subject = "", metrics }, { back = 0 }) {
    const lines = Object.entries(metrics).map(([name, metric], i) => ({
      name,
      style: i ? "second" : "first",
      mark: i ? "┅" : "━",
      values: samples(history, subject, metric),
    }));
    const [{ values }] = lines;
    const last = values.length - 1;
    const top = Math.max(...lines.flatMap((line) => line.values));
    const select = (wanted) => this.setState({ back: Math.max(0, Math.min(last, Math.round(wanted))) });
    const reading = (line) => `${line.name} ${unit(line.values[last - back])}`;
    const moment = back ? time(history.endMs - back * history.intervalMs).replace(/^\S+ |\.\d+/g, "") : "now";
    const cursor = {
      role: "slider",
      tabindex: 0,
      "aria-label": `${title}, at most ${unit(top)}`,
      "aria-valuemax": last,
      "aria-valuenow": last - back,
      "aria-valuetext": `${moment}: ${lines.map(reading).join(", ")}`,
      onPointerMove: ({ currentTarget, clientX }) => {
        const { right, width } = currentTarget.getBoundingClientRect();
        select((last * (right - clientX)) / width);
      },
      onPointerLeave: () => select(0),
      onBlur: () => select(0),
      onKeyDown: (event) => {
        const wanted = { ArrowLeft: back + 1, ArrowRight: back - 1, Home: last, End: 0 }[event.key];
        if (wanted === undefined || event.altKey) return;
        event.preventDefault();
        select(wanted);
      },
    };
    const legend = (line) =>
      h("span", { class: line.style }, h("span", { "aria-hidden": true }, line.mark), ` ${reading(line)}`);
    return h(
      "figure",
      { class: "card" },
      h("figcaption", null, title),
      h("p", { class: "row" }, lines.map(legend)),
      h(
        "p",
        { class: "row ends" },
        quiet(top < 0 ? "no data yet" : `peak ${unit(top)}`),
        back > 0 && quiet(`at ${moment}`),
      ),
      h(
        "div",
        cursor,
        h(
          "svg",
          { ...BOX, "aria-hidden": true },
          h("path", { class: "grid", d: "M0 0H100M0 50H100M0 100H100" }),
          back > 0 && h("path", { class: "quiet", d: `M${across(last - back, values)} 0V100` }),
          lines.map((line) => curve(line.style, line.values, top)),
        ),
      ),
      h("p", { class: "row ends" }, quiet(`${duration(values.length * history.intervalMs)} ago`), quiet("now")),
    );
  }
}

/** Says why a history is incomplete. */
export function gaps({ error, missingNodes, fullNodes }) {
  if (error) return failure(error);
  const note = (ids, why) =>
    ids.length > 0 &&
    h("p", { class: "quiet" }, `The history of node${ids.length > 1 ? "s" : ""} ${ids.join(", ")} ${why}.`);
  return [
    note(missingNodes, "is not included (down or not responding)"),
    note(fullNodes, "is at its size limit, and omits some topics or groups"),
  ];
}

const charts = (history, ...all) => [
  !history.error &&
    h(
      "div",
      { class: "plots" },
      all.map((chart) => h(Chart, { history, ...chart })),
    ),
  gaps(history),
];

const THROUGHPUT = { title: "Throughput", unit: rate, metrics: { in: "produced", out: "consumed" } };
const latency = (title, name) => ({ title, unit: duration, metrics: { median: `${name}.p50`, p99: `${name}.p99` } });

export const plots = (history) =>
  charts(history, THROUGHPUT, latency("Produce latency", "produce"), latency("Disk flush", "flush"));
export const topicPlot = (history, subject) => charts(history, { ...THROUGHPUT, subject });
export const lagPlot = (history, subject) =>
  charts(history, { title: "Lag", unit: whole, subject, metrics: { records: "lag" } });
export const mqttPlots = (history) =>
  charts(
    history,
    { title: "Messages", unit: frequency, metrics: { in: "mqtt.published", out: "mqtt.delivered" } },
    latency("Publish latency", "mqtt.publish"),
    { title: "Connections", unit: whole, metrics: { open: "mqtt.connections" } },
  );

function sparkline(values, unit) {
  const top = Math.max(...values);
  return h(
    "svg",
    { ...BOX, class: "spark", role: "img", "aria-label": `at most ${unit(top)}` },
    curve("first", values, top),
  );
}

const trend = (values, unit, now) => [sparkline(values, unit), h("span", { class: "trend" }, now)];

export const lagTrend = (history, group, now) => trend(samples(history, group, "lag"), whole, now);

export function rateTrend(history, topic, metric) {
  const values = samples(history, topic, metric);
  return trend(values, rate, rate(values.at(-1)));
}
