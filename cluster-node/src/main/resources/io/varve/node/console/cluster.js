// SPDX-License-Identifier: Apache-2.0
// The pages of the cluster and of a node.
import { attempt, call } from "./api.js";
import { checkbox } from "./controls.js";
import { bytes, count, duration, word } from "./format.js";
import { internalProblems } from "./internal.js";
import {
  address,
  facts,
  failure,
  form,
  link,
  nodeLink,
  nothing,
  PARTITION_COLUMNS,
  section,
  state,
  table,
  titledTable,
  whileCurrent,
  why,
  withInternal,
} from "./parts.js";
import { h } from "./preact.js";
import { nodeHistory, plots } from "./traffic.js";

const SHOWN_PROBLEMS = 20;
/** The counts of the health check, the worst first, and the filters that list their partitions. */
const PROBLEMS = {
  offline: "PARTITION_FILTER_OFFLINE",
  underMinIsr: "PARTITION_FILTER_UNDER_MIN_ISR",
  underReplicated: "PARTITION_FILTER_UNDER_REPLICATED",
};

const nodeState = ({ status }) =>
  word(status) === "fenced" ? state("bad", "down") : state(word(status) === "alive" ? "good" : "warn", word(status));

const diskFree = ({ disk }) =>
  disk && word(disk.status) !== "ok"
    ? state("bad", `${word(disk.status)}, ${bytes(disk.freeBytes)}`)
    : bytes(disk?.freeBytes);

const partitionTable = (title, { error, partitions, nextPageToken }, controls) =>
  error
    ? failure(error)
    : section(
        nextPageToken ? `${title} (first ${partitions.length})` : title,
        controls,
        partitions.length > 0 ? table(title, partitions, PARTITION_COLUMNS) : nothing("No partitions match."),
      );

/** The worst state comes first, and within each state the user's topics come before the internal ones. */
async function worstPartitions(counts) {
  const requests = Object.entries(PROBLEMS)
    .filter(([name]) => counts[name] > 0)
    .flatMap(([, filter]) => [
      { filters: [filter], pageSize: SHOWN_PROBLEMS },
      { filters: [filter], pageSize: SHOWN_PROBLEMS, includeInternal: true },
    ]);
  const pages = await Promise.all(requests.map((request) => attempt("ListPartitions", request)));
  const failed = pages.find((page) => page.error);
  if (failed) return failure(failed.error);
  const worst = new Map(pages.flatMap((page) => page.partitions).map((one) => [`${one.topic}:${one.partition}`, one]));
  return [
    titledTable(
      "Under-replicated and offline partitions",
      [...worst.values()].slice(0, SHOWN_PROBLEMS),
      PARTITION_COLUMNS,
    ),
    (worst.size > SHOWN_PROBLEMS || pages.some((page) => page.nextPageToken)) &&
      h("p", null, link("Show all partitions with problems", "replication", { show: "problems", internal: "on" })),
  ];
}

export async function clusterPage(_query, { nodes, error }) {
  if (error?.status === 403)
    return nothing("You are not authorized to describe the cluster. Topics and Groups list those that you may see.");
  if (error) throw error;
  const [cluster, history] = await Promise.all([call("DescribeCluster"), nodeHistory()]);
  const { total, internalPartitions } = cluster.partitions;
  return [
    facts({
      Health: h(
        "span",
        { role: "status" },
        whileCurrent(cluster.healthy ? state("good", "healthy") : state("bad", "unhealthy")),
      ),
      "Nodes alive": whileCurrent(`${cluster.aliveNodes.length} of ${nodes.length}`),
      Topics: withInternal(cluster.partitions.topics, cluster.partitions.internalTopics),
      Partitions: withInternal(total - internalPartitions, internalPartitions),
      "Under-replicated": count(cluster.partitions.underReplicated),
      Offline: count(cluster.partitions.offline),
    }),
    why(cluster),
    h("p", null, link("What would a disaster lose?", "protection")),
    cluster.partitions.topics === 0 && nothing("No topics yet. Create one:", "varve topic create greetings"),
    section("Traffic", plots(history)),
    section(
      "Nodes",
      table("Nodes", nodes, {
        Node: (node) => nodeLink(node.id),
        State: (node) => whileCurrent(nodeState(node)),
        Role: (node) => (node.id === cluster.controllerId ? "controller" : node.voter ? "voter" : "non-voter"),
        Address: (node) => node.host && `${node.host}:${node.port}`,
        "#Leads": (node) => count(node.leaders),
        "#In sync": (node) => `${count(node.inSyncReplicas)} of ${count(node.replicas)}`,
        "#Disk free": diskFree,
        "#Up for": (node) => duration(node.traffic?.uptimeMs),
      }),
      internalPartitions > 0 &&
        h("p", { class: "quiet" }, "A node's counts include the partitions of internal topics."),
    ),
    await worstPartitions(cluster.partitions),
  ];
}

const nodeFilters = (query) =>
  form(
    { class: "row", role: "search" },
    (typed) => location.assign(address("node", { id: query.id, ...typed })),
    checkbox("Internal topics", "internal", query),
    h("button", { type: "submit" }, "Filter"),
  );

export async function nodePage(query, { nodes, error }) {
  const { id, internal } = query;
  const node = nodes?.find((one) => one.id === Number(id));
  if (!node) throw error ?? new Error(`There is no node ${id}.`);
  const [explained, held, history, problems] = await Promise.all([
    attempt("Explain", { nodeId: node.id }),
    attempt("ListPartitions", { nodeId: node.id, includeInternal: Boolean(internal), pageSize: 100 }),
    nodeHistory(node.id),
    !internal &&
      call("ListTopics", { includeInternal: true }).then(({ topics }) => internalProblems(topics, { node: node.id })),
  ]);
  return [
    facts({
      State: whileCurrent(nodeState(node)),
      Rack: node.rack || "none",
      "Disk free": diskFree(node),
      "Up for": duration(node.traffic?.uptimeMs),
    }),
    why(explained),
    section("Traffic", plots(history)),
    partitionTable("Partitions", held, [nodeFilters(query), problems]),
  ];
}
