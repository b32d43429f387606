// SPDX-License-Identifier: Apache-2.0
// The pages of all topics, of one, and of a partition.
import { attempt, call, only } from "./api.js";
import { bytes, count, duration, sum, withUnit, word } from "./format.js";
import {
  facts,
  failure,
  filterForm,
  link,
  matches,
  nodeLink,
  nothing,
  PARTITION_COLUMNS,
  paged,
  section,
  state,
  table,
  why,
} from "./parts.js";
import { h } from "./preact.js";
import { gaps, rateTrend, topicHistory, topicPlot } from "./traffic.js";

/** Describing a topic asks the leader of each partition, and a list does so again and again. */
const DESCRIBED_PARTITIONS = 500;

/** A leader says "ok" of its own replica, whatever the others do; and where none has answered, numbers are 0. */
function judged(topic) {
  const judge = (one) => {
    if (one.status !== "ok") return { ...one, logStartOffset: -1, highWatermark: -1, sizeBytes: -1 };
    if (one.isr.length >= one.replicas.length) return one;
    return { ...one, status: one.isr.length < topic.minInsyncReplicas ? "under-min-isr" : "under-replicated" };
  };
  return { ...topic, partitions: topic.partitions.map(judge) };
}

const size = (topic) => bytes(topic && sum(topic.partitions.map((one) => one.sizeBytes)));

const configValue = ({ name, value }) =>
  withUnit(name, value) === value ? value : `${value} (${withUnit(name, value)})`;

function topicState({ partitions }) {
  const ailing = partitions.filter((one) => one.status !== "ok").length;
  return ailing ? state("warn", `${ailing} of ${partitions.length} not ok`) : state("good", "ok");
}

export async function topicsPage(query) {
  const { topics } = await call("ListTopics");
  if (topics.length === 0)
    return nothing("There are no topics that you may see. Create one:", "varve topic create greetings");
  const { rows, pager } = paged(
    topics.filter((topic) => matches(topic.name, query)),
    "topics",
    query,
  );
  const names = rows.map((row) => row.name);
  const isFew = names.length > 0 && sum(rows.map((row) => row.partitions)) <= DESCRIBED_PARTITIONS;
  const found = (isFew && (await attempt("DescribeTopics", { names })).topics) || [];
  const history = await topicHistory(names);
  const described = new Map(found.filter((topic) => !topic.error).map((topic) => [topic.name, judged(topic)]));
  return [
    filterForm("topics", query),
    rows.length === 0
      ? nothing("No topic matches the filter.")
      : table("Topics", rows, {
          Topic: ({ name }) => link(name, "topic", { topic: name }),
          State: ({ name }) => (described.has(name) ? topicState(described.get(name)) : "–"),
          "#In": ({ name }) => rateTrend(history, name, "produced"),
          "#Out": ({ name }) => rateTrend(history, name, "consumed"),
          "#Size": ({ name }) => size(described.get(name)),
          "#Partitions": (row) => count(row.partitions),
          "#Replicas": (row) => row.replicationFactor,
          Durability: (row) => row.durability,
        }),
    pager,
    gaps(history),
  ];
}

export async function topicPage(query) {
  const { topic } = query;
  const [{ topics }, explained, history] = await Promise.all([
    call("DescribeTopics", { names: [topic] }),
    attempt("Explain", { topic }),
    topicHistory([topic]),
  ]);
  const found = judged(only(topics));
  const { rows, pager } = paged(found.partitions, "topic", query);
  const own = found.configs.filter((config) => !config.isDefault);
  return [
    h("p", null, link("Browse records", "records", { topic })),
    facts({
      Size: size(found),
      Replicas: found.replicationFactor,
      "Minimum ISR": found.minInsyncReplicas,
      Durability: found.durability,
    }),
    why(explained),
    topicPlot(history, topic),
    section(
      "Partitions",
      table(
        "Partitions",
        rows.map((row) => ({ topic, ...row })),
        {
          ...PARTITION_COLUMNS,
          "#Log start offset": (one) => count(one.logStartOffset),
          "#High watermark": (one) => count(one.highWatermark),
          "#Size": (one) => bytes(one.sizeBytes),
        },
      ),
      pager,
    ),
    own.length > 0 &&
      section("Config overrides", table("Configs", own, { Config: (one) => one.name, Value: configValue })),
  ];
}

function replicaState(replica) {
  if (replica.fenced) return state("bad", "down");
  return replica.inSync ? state("good", "in sync") : state("warn", "out of sync");
}

export async function partitionPage({ topic, partition }) {
  const [{ metadata, leaderView, replicas, error }, explained] = await Promise.all([
    call("DescribePartition", { topic, partition }),
    attempt("Explain", { topic, partition }),
  ]);
  return [
    h(
      "p",
      { class: "row" },
      link("Browse records", "records", { topic, partition }),
      link("Topic details", "topic", { topic }),
    ),
    facts({
      Leader: nodeLink(metadata.leader),
      "Leader epoch": metadata.leaderEpoch,
      "Log start offset": count(leaderView?.logStartOffset),
      "High watermark": count(leaderView?.highWatermark),
    }),
    error && failure(error),
    why(explained),
    section(
      "Replicas",
      table("Replicas", replicas, {
        Node: (one) => nodeLink(one.nodeId),
        State: replicaState,
        Session: (one) => word(one.session).replace("unspecified", "–"),
        "#Log end offset": (one) => count(one.logEndOffset),
        "#Flushed offset": (one) => count(one.flushedEndOffset),
        "#Lag": (one) => count(one.lagRecords),
        "#Time lag": (one) => duration(one.lagMs),
      }),
    ),
  ];
}
