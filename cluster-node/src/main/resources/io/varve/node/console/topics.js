// SPDX-License-Identifier: Apache-2.0
// The pages of all topics and of a partition.
import { attempt, call } from "./api.js";
import { checkbox, withoutBlanks } from "./controls.js";
import { bytes, count, duration, sum, word } from "./format.js";
import { internalProblems } from "./internal.js";
import {
  address,
  facts,
  failure,
  field,
  form,
  link,
  matches,
  nodeLink,
  nothing,
  paged,
  quiet,
  section,
  state,
  table,
  why,
  withInternal,
} from "./parts.js";
import { h } from "./preact.js";
import { gaps, rateTrend, topicHistory } from "./traffic.js";

/** Describing a topic queries the leader of each partition, and the list does so at every refresh. */
const DESCRIBED_PARTITIONS = 500;

/** A leader's "ok" covers only its own replica. If no leader has responded, the numbers are 0. */
export function judged(topic) {
  const judge = (one) => {
    if (one.status !== "ok") return { ...one, logStartOffset: -1, highWatermark: -1, sizeBytes: -1 };
    if (one.isr.length >= one.replicas.length) return one;
    return { ...one, status: one.isr.length < topic.minInsyncReplicas ? "under-min-isr" : "under-replicated" };
  };
  return { ...topic, partitions: topic.partitions.map(judge) };
}

export const localSize = (partitions) => bytes(sum(partitions.map((one) => one.sizeBytes)));

/** The size of the records in both tiers, each counted once. */
export const totalSize = ({ tiered, partitions }) =>
  tiered ? bytes(sum(partitions.map((one) => one.tiers?.totalSizeBytes ?? -1))) : localSize(partitions);

export const size = (topic) => [totalSize(topic), topic.tiered && quiet(` (${localSize(topic.partitions)} local)`)];

function topicState({ partitions }) {
  const offline = partitions.filter((one) => !one.leader).length;
  if (offline) return state("bad", `${offline} of ${partitions.length} offline`);
  const ailing = partitions.filter((one) => one.status !== "ok").length;
  return ailing ? state("warn", `${ailing} of ${partitions.length} not ok`) : state("good", "ok");
}

const filters = (query) =>
  form(
    { class: "row", role: "search" },
    (typed) => location.assign(address("topics", withoutBlanks(typed))),
    field("Name contains", { name: "filter", type: "search", defaultValue: query.filter }),
    checkbox("Internal topics", "internal", query),
    h("button", { type: "submit" }, "Filter"),
  );

function totals(topics) {
  const own = topics.filter((topic) => !topic.internal);
  const internal = topics.filter((topic) => topic.internal);
  const partitions = (some) => sum(some.map((topic) => topic.partitions));
  return h(
    "p",
    { class: "row" },
    h("span", null, "Topics: ", withInternal(own.length, internal.length)),
    h("span", null, "Partitions: ", withInternal(partitions(own), partitions(internal))),
  );
}

export async function topicsPage(query) {
  const { topics } = await call("ListTopics", { includeInternal: true });
  if (topics.length === 0)
    return nothing("There are no topics that you may see. Create one:", "varve topic create greetings");
  const listed = topics.filter((topic) => (query.internal || !topic.internal) && matches(topic.name, query));
  const { rows, pager } = paged(listed, "topics", query);
  const names = rows.map((row) => row.name);
  const isFew = names.length > 0 && sum(rows.map((row) => row.partitions)) <= DESCRIBED_PARTITIONS;
  const found = (isFew && (await attempt("DescribeTopics", { names })).topics) || [];
  const [history, problems] = await Promise.all([
    topicHistory(names),
    !query.internal && internalProblems(topics, { filter: query.filter }),
  ]);
  const described = new Map(found.filter((topic) => !topic.error).map((topic) => [topic.name, judged(topic)]));
  return [
    h("div", { class: "row ends" }, filters(query), totals(topics)),
    problems,
    rows.length === 0
      ? nothing(query.filter ? "No topic matches the filter." : "There are only internal topics.")
      : table("Topics", rows, {
          Topic: ({ name }) => link(name, "topic", { topic: name }),
          State: ({ name }) => (described.has(name) ? topicState(described.get(name)) : "–"),
          "#In": ({ name }) => rateTrend(history, name, "produced"),
          "#Out": ({ name }) => rateTrend(history, name, "consumed"),
          "#Size": ({ name }) => (described.has(name) ? size(described.get(name)) : "–"),
          "#Partitions": (row) => count(row.partitions),
          "#Replicas": (row) => row.replicationFactor,
          Durability: (row) => row.durability,
        }),
    pager,
    gaps(history),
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
      link("Topic details", "topic", { topic, tab: "details" }),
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
