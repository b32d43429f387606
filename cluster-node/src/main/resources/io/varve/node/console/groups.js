// SPDX-License-Identifier: Apache-2.0
// The pages of all groups, and of one.
import { attempt, call, only } from "./api.js";
import { count, duration, sum, word } from "./format.js";
import {
  facts,
  failure,
  filterForm,
  link,
  matches,
  nodeLink,
  nothing,
  paged,
  partitionLink,
  section,
  state,
  table,
  why,
} from "./parts.js";
import { gaps, groupHistory, lagPlot, lagTrend } from "./traffic.js";

export const describeGroups = async (groups) =>
  groups.length ? (await call("DescribeGroups", { groups, includeLag: true })).groups : [];
export const lag = (group) => count(group.error ? -1 : sum(group.offsets.map((at) => at.lag)));
export const longestWait = (group) => duration(group.offsets.reduce((most, at) => Math.max(most, at.lagMs), -1));
export const groupState = (group) =>
  group.error
    ? state("bad", group.error.message)
    : state(word(group.state) === "stable" ? "good" : "warn", word(group.state));

export async function groupsPage(query) {
  const { groups, errors } = await call("ListGroups");
  if (groups.length + errors.length === 0)
    return nothing("There are no consumer groups that you may see. Start one:", "varve consume greetings -g my-group");
  const { rows, pager } = paged(
    groups
      .map((one) => one.group)
      .filter((name) => matches(name, query))
      .sort(),
    "groups",
    query,
  );
  const [described, history] = await Promise.all([describeGroups(rows), groupHistory(rows)]);
  return [
    filterForm("groups", query),
    errors.map(failure),
    rows.length === 0
      ? nothing(errors.length > 0 ? "The groups are unknown." : "No group matches the filter.")
      : table("Groups", described, {
          Group: ({ group }) => link(group, "group", { group }),
          "#Lag": (one) => lagTrend(history, one.group, lag(one)),
          State: groupState,
          "#Max time lag": longestWait,
          "#Members": (one) => count(one.error ? -1 : one.members.length),
        }),
    pager,
    gaps(history),
  ];
}

export async function groupPage(query) {
  const [described, explained, history] = await Promise.all([
    describeGroups([query.group]),
    attempt("Explain", { group: query.group }),
    groupHistory([query.group]),
  ]);
  const group = only(described);
  const { rows, pager } = paged(group.offsets, "group", query);
  return [
    facts({
      State: groupState(group),
      Lag: lag(group),
      "Max time lag": longestWait(group),
      Coordinator: nodeLink(group.coordinator),
    }),
    why(explained),
    lagPlot(history, query.group),
    section(
      "Committed offsets",
      table("Committed offsets", rows, {
        Partition: partitionLink,
        "#Lag": (at) => count(at.lag),
        "#Time lag": (at) => duration(at.lagMs),
        "#Committed": ({ topic, partition, committed }) =>
          committed < 0
            ? "none"
            : link(count(committed), "records", { topic, partition, from: "offset", at: committed }),
        "#End offset": (at) => count(at.endOffset),
        Member: (at) => at.memberId || "unassigned",
      }),
      pager,
    ),
    group.members.length > 0 &&
      section(
        "Members",
        table("Members", group.members, {
          Member: (one) => one.memberId,
          Client: (one) => one.instanceId || one.clientId,
          Host: (one) => one.host,
          "#Partitions": (one) => count(one.assigned.length),
        }),
      ),
  ];
}
