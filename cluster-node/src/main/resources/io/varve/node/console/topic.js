// SPDX-License-Identifier: Apache-2.0
// The page of one topic. It opens on the records, and has tabs for the details, the groups and the configs.
import { attempt, call, only } from "./api.js";
import { plural } from "./controls.js";
import { bytes, count, duration, sum, withUnit } from "./format.js";
import { describeGroups, groupState, lag, longestWait } from "./groups.js";
import {
  address,
  facts,
  failure,
  link,
  nothing,
  PARTITION_COLUMNS,
  paged,
  quiet,
  section,
  state,
  table,
  verbatim,
  views,
  why,
} from "./parts.js";
import { h } from "./preact.js";
import { recordsTab } from "./records.js";
import { judged, localSize, size, totalSize } from "./topics.js";
import { topicHistory, topicPlot } from "./traffic.js";

/** No call lists the groups of a topic, so the tab describes all groups: up to this many, and not at every refresh. */
const GROUP_SCAN = { groups: 2000, perCall: 80, millis: 15_000 };

const describe = async (topic) => judged(only((await call("DescribeTopics", { names: [topic] })).topics));

function retention({ configs, tiered }) {
  const value = (name) => configs.find((config) => config.name === name)?.value;
  const policies = value("cleanup.policy") ?? "delete";
  if (!policies.includes("delete")) return "compacted";
  if (tiered && value("remote.retention.hold") === "true") return "on hold";
  const limits = [
    value("retention.ms") >= 0 && duration(value("retention.ms")),
    value("retention.bytes") >= 0 && `${bytes(value("retention.bytes"))} per partition`,
  ];
  const [first = "unlimited", second] = limits.filter(Boolean);
  return [first, second && quiet(` or ${second}`), policies.includes("compact") && quiet(" and compacted")];
}

/** Uploaded records that are still on disk count in both the local and the remote size. */
function tierFacts(topic) {
  const total = (field) => bytes(sum(topic.partitions.map((one) => one.tiers?.[field] ?? -1)));
  return {
    "Local size": localSize(topic.partitions),
    "Remote size": total("remoteSizeBytes"),
    "Upload lag": total("uploadLagBytes"),
  };
}

function remoteState({ tiers }) {
  if (tiers?.conflict) return state("bad", "conflict");
  if (tiers?.storeError) return state("bad", "store error");
  if (tiers?.uploadOverdue) return state("warn", "behind");
  return tiers?.remoteEndOffset >= 0 ? state("good", "ok") : state("warn", "unknown");
}

const TIER_COLUMNS = {
  "#Partition": (one) => one.partition,
  State: remoteState,
  "#Local start offset": ({ tiers }) => count(tiers?.localStartOffset ?? -1),
  "#Remote end offset": ({ tiers }) => count(tiers?.remoteEndOffset ?? -1),
  "#Remote size": ({ tiers }) => bytes(tiers?.remoteSizeBytes ?? -1),
  "#Upload lag": ({ tiers }) => [
    bytes(tiers?.uploadLagBytes ?? -1),
    tiers?.uploadLagMs > 0 && quiet(` for ${duration(tiers.uploadLagMs)}`),
  ],
};

async function detailsTab(query) {
  const { topic } = query;
  const [found, explained, history] = await Promise.all([
    describe(topic),
    attempt("Explain", { topic }),
    topicHistory([topic]),
  ]);
  const { rows, pager } = paged(found.partitions, "topic", query);
  const offsets = (one) => (one.highWatermark < 0 ? -1 : one.highWatermark - one.logStartOffset);
  return [
    facts({
      Records: count(sum(found.partitions.map(offsets))),
      Size: totalSize(found),
      ...(found.tiered && tierFacts(found)),
      Retention: retention(found),
      Partitions: count(found.partitions.length),
      Replicas: found.replicationFactor,
      "Minimum ISR": found.minInsyncReplicas,
      Durability: found.durability,
      ...(found.link && { "Mirror of link": link(found.link, "mirror", { name: found.link }) }),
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
          "#Size": (one) => size({ ...found, partitions: [one] }),
        },
      ),
      pager,
      h("p", { class: "quiet" }, "Records counts offsets, including transaction markers and compacted records."),
    ),
    found.tiered && section("Remote store", table("Remote store", rows, TIER_COLUMNS)),
  ];
}

/** The last scan of each visit to the tab, by the visit's query. */
const scans = new WeakMap();

async function scanGroups(query) {
  if (performance.now() - scans.get(query)?.at < GROUP_SCAN.millis) return scans.get(query);
  const { groups, errors } = await call("ListGroups");
  const all = groups.slice(0, GROUP_SCAN.groups).map((one) => one.group);
  const names = [];
  for (let at = 0; at < all.length; at += GROUP_SCAN.perCall) {
    for (const group of (await call("DescribeGroups", { groups: all.slice(at, at + GROUP_SCAN.perCall) })).groups) {
      if (group.error?.retriable) errors.push(group.error);
      if (group.offsets.some((offset) => offset.topic === query.topic)) names.push(group.group);
    }
  }
  scans.set(query, { names, error: errors[0], total: groups.length, at: performance.now() });
  return scans.get(query);
}

async function groupsTab(query) {
  const { topic } = query;
  const [scan, listed] = await Promise.all([scanGroups(query), call("ListQueues"), describe(topic)]);
  const { rows, pager } = paged(scan.names, "topic", query);
  const groups = (await describeGroups(rows)).map((group) => ({
    ...group,
    offsets: group.offsets.filter((offset) => offset.topic === topic),
  }));
  const queues = listed.queues.filter((queue) => queue.topics.includes(topic));
  return [
    [scan.error, listed.errors[0]].filter(Boolean).map(failure),
    scan.total > GROUP_SCAN.groups &&
      h(
        "p",
        { class: "warn" },
        `Only the first ${count(GROUP_SCAN.groups)} of ${plural(scan.total, "group")} were checked.`,
      ),
    groups.length === 0
      ? !scan.error &&
        nothing("No consumer group that you may see reads this topic. Start one:", `varve consume ${topic} -g my-group`)
      : table(
          "Groups",
          groups,
          {
            Group: ({ group }) => verbatim(link(group, "group", { group })),
            "#Lag in this topic": lag,
            State: groupState,
            "#Max time lag": longestWait,
            "#Members": (one) => count(one.error ? -1 : one.members.length),
          },
          "stacked",
        ),
    pager,
    queues.length > 0 &&
      section(
        "Queues",
        table("Queues", queues, {
          Queue: ({ queue }) => verbatim(link(queue, "queue", { queue })),
          "Dead-letter topic": ({ deadLetterTopic: name }) => (name ? link(name, "topic", { topic: name }) : "none"),
        }),
      ),
  ];
}

async function configsTab({ topic }) {
  const { configs } = await describe(topic);
  return table(
    "Configs",
    configs.toSorted((a, b) => a.isDefault - b.isDefault),
    {
      Config: ({ name }) => verbatim(name),
      Value: ({ name, value }) =>
        verbatim([value || quiet("(empty)"), withUnit(name, value) !== value && quiet(` (${withUnit(name, value)})`)]),
      Source: ({ isDefault }) => (isDefault ? quiet("default") : h("strong", null, "this topic")),
    },
    "stacked brief",
  );
}

const TABS = [
  { text: "Records", load: recordsTab },
  { tab: "details", text: "Details", load: detailsTab },
  { tab: "groups", text: "Groups", load: groupsTab },
  { tab: "configs", text: "Configs", load: configsTab },
];

export async function topicPage(query) {
  const { topic } = query;
  const current = TABS.find(({ tab }) => tab === query.tab) ?? TABS[0];
  const links = TABS.map(({ tab, text }) => [text, address("topic", tab ? { topic, tab } : { topic })]);
  return [views("Topic", links, current.text), await current.load(query)];
}
