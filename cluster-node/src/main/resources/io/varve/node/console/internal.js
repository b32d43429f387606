// SPDX-License-Identifier: Apache-2.0
// The warning of a page that hides internal topics while some of their partitions have a problem.
import { attempt } from "./api.js";
import { withoutBlanks } from "./controls.js";
import { counted } from "./format.js";
import { failure, link, matches, state } from "./parts.js";
import { h } from "./preact.js";

export const PROBLEM_FILTERS = ["PARTITION_FILTER_UNDER_REPLICATED", "PARTITION_FILTER_OFFLINE"];

/** `problems` are the hidden partitions that have one, and `filter` and `node` narrow the map that shows them. */
export function hiddenProblems(problems, { filter = "", node = "" }) {
  if (problems.length === 0) return null;
  const offline = problems.filter((one) => one.status === "offline").length;
  const counts = [
    offline > 0 && counted(offline, "offline partition"),
    offline < problems.length && counted(problems.length - offline, "under-replicated partition"),
  ];
  return h(
    "p",
    null,
    state(offline > 0 ? "bad" : "warn", `Internal topics have ${counts.filter(Boolean).join(" and ")}.`),
    " ",
    link("Show them", "replication", withoutBlanks({ filter, node, show: "problems", internal: "on" })),
  );
}

/** As `hiddenProblems`, for a page that has not listed the partitions. `topics` is the list of all topics. */
export async function internalProblems(topics, query) {
  const names = topics.filter((topic) => topic.internal && matches(topic.name, query)).map((topic) => topic.name);
  if (names.length === 0) return null;
  const request = { topics: names, nodeId: query.node, filters: PROBLEM_FILTERS, includeInternal: true };
  const { partitions, error } = await attempt("ListPartitions", request);
  return error ? failure(error) : hiddenProblems(partitions, query);
}
