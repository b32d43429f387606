// SPDX-License-Identifier: Apache-2.0
// The reassignments in progress.
import { unlessDenied } from "./api.js";
import { bytes, count, duration, rate, sum } from "./format.js";
import { denied, facts, nothing, paged, partitionLink, quiet, state, table } from "./parts.js";
import { h } from "./preact.js";
import { replicationViews } from "./replication.js";

const leftBytes = (target) => (target.inSync ? 0 : Number(target.leftBytes));

function progress(target) {
  const total = Number(target.totalBytes);
  const left = leftBytes(target);
  const name = `node ${target.nodeId}`;
  if (target.inSync) return h("div", null, `${name} `, state("good", "in sync"));
  if (total < 0 || left < 0) return h("div", null, `${name} `, quiet("progress unknown"));
  const copied = Math.max(0, total - left);
  const speed = Number(target.bytesPerSecond);
  return h(
    "div",
    null,
    `${name} `,
    h("progress", { max: total || 1, value: copied, "aria-label": `Copied to ${name}` }),
    h(
      "div",
      { class: "quiet" },
      `${bytes(copied)} of ${bytes(total)}`,
      speed > 0 && `, about ${duration((1000 * left) / speed)} left`,
    ),
  );
}

function content({ error, reassignments }, query) {
  if (error) return denied("reassignments", error);
  if (reassignments.length === 0)
    return nothing("No reassignment is in progress. Preview a plan that balances the cluster:", "varve reassign plan");
  const targets = reassignments.flatMap((one) => one.targets);
  const { rows, pager } = paged(reassignments, "reassignments", query);
  return [
    facts({
      "Partitions moving": count(reassignments.length),
      "Left to copy": bytes(sum(targets.map(leftBytes))),
      "Copy rate": rate(sum(targets.filter((one) => !one.inSync).map((one) => one.bytesPerSecond))),
    }),
    table(
      "Reassignments",
      rows,
      {
        Partition: partitionLink,
        Progress: (one) => (one.targets.length > 0 ? one.targets.map(progress) : quiet("nothing to copy")),
        Replicas: (one) => `${one.from.join(", ")} → ${one.to.join(", ")}`,
        "#Throttle": (one) => (one.bytesPerSecond > 0 ? rate(one.bytesPerSecond) : "none"),
        "Waiting for": (one) => h("span", { class: "sentence" }, one.waitsFor),
      },
      "stacked",
    ),
    pager,
  ];
}

export const reassignmentsPage = async (query) => [
  replicationViews("Reassignments"),
  content(await unlessDenied("ListReassignments"), query),
];
