// SPDX-License-Identifier: Apache-2.0
// The action that resets a consumer group's offsets.
import { call, only } from "./api.js";
import { change, choice, columns, hinted, warning } from "./dialog.js";
import { count, counted, parseTime, parseWhole } from "./format.js";
import { failure, field, quiet, table } from "./parts.js";
import { h } from "./preact.js";

const SHOWN_ROWS = 200;
const POSITIONS = {
  beginning: { label: "Beginning" },
  end: { label: "End" },
  timestampMs: {
    label: "Time",
    hint: "Such as 2026-01-31 12:00 (UTC), or -1h for an hour ago.",
    parse: (text) => Math.max(0, parseTime(text)),
  },
  offset: { label: "Offset", hint: "The next record to read.", parse: (text) => parseWhole("offset", text) },
  shift: {
    label: "Shift",
    hint: "-100 repeats 100 records, and +100 skips them.",
    parse: (text) => (/^\s*-/.test(text) ? -1 : 1) * parseWhole("number of records", text.replace(/^\s*[+-]/, "")),
  },
};

const step = (one) => (one.oldOffset < 0 ? 0 : one.newOffset - one.oldOffset);

function describe(results) {
  const total = (sign) =>
    counted(
      results.reduce((all, one) => all + Math.max(0, sign * step(one)), 0),
      "record",
    );
  const unread = results.filter((one) => one.oldOffset < 0).length;
  return [
    unread < results.length &&
      h("p", null, `From its committed offsets, the group will repeat ${total(-1)} and skip ${total(1)}.`),
    unread > 0 &&
      h("p", null, `In ${counted(unread, "partition")} without a committed offset, it will begin at the new offset.`),
    table("New offsets", results.slice(0, SHOWN_ROWS), {
      Partition: (one) => `${one.topic}:${one.partition}`,
      "#Current": (one) => (one.oldOffset < 0 ? "none" : count(one.oldOffset)),
      "#New": (one) => count(one.newOffset),
      "#Change": (one) => (one.oldOffset < 0 ? "–" : step(one).toLocaleString("en", { signDisplay: "exceptZero" })),
    }),
    results.length > SHOWN_ROWS && quiet(`These are the first ${SHOWN_ROWS} of ${count(results.length)} partitions.`),
  ];
}

function failureOf(results, text) {
  const failed = results.filter((one) => one.error);
  const error = failed[0]?.error;
  return (
    error && {
      ...error,
      message: `${failed.length} of ${counted(results.length, "partition")} ${text}: ${error.message}`,
    }
  );
}

export const resetOffsets = ({ group }) => ({
  title: `Reset the offsets of ${group}`,
  verb: "Reset",
  async load() {
    const { offsets } = only((await call("DescribeGroups", { groups: [group] })).groups);
    if (offsets.length === 0) throw new Error("This group has no offsets in topics that you may see.");
    return [...new Set(offsets.map((at) => at.topic))];
  },
  fields(topics, { to = "beginning" }) {
    const { label, hint } = POSITIONS[to];
    return columns(
      choice("Topic", "topic", [["", "All topics of the group"], ...topics.map((topic) => [topic, topic])]),
      field("Partitions", { name: "partitions", placeholder: "all, or a list such as 0, 2" }),
      choice(
        "Reset to",
        "to",
        Object.entries(POSITIONS).map(([name, one]) => [name, one.label]),
      ),
      hint && hinted(field(label, { key: to, name: "at", required: true }), hint),
    );
  },
  async preview({ topic, partitions, to, at }, topics) {
    const position = { [to]: POSITIONS[to].parse?.(at) ?? true };
    const listed = partitions.replace(/^\s*all\s*$/i, "").match(/[^\s,]+/g);
    const numbers = listed ? [...new Set(listed.map((text) => parseWhole("partition", text)))] : [undefined];
    const resets = (topic ? [topic] : topics).flatMap((topic) =>
      numbers.map((partition) => ({ topic, partition, ...position })),
    );
    const { results, members } = await call("ResetOffsets", { group, resets, dryRun: true });
    const possible = results.filter((one) => !one.error);
    const error = failureOf(results, "cannot be reset");
    const isBlocked = members > 0 || possible.length === 0;
    const content = [
      members > 0 &&
        warning(`The group has ${counted(members, "member")}. Stop its consumers, and then preview again.`),
      error && failure(error),
      possible.length > 0 && describe(possible),
    ];
    return { possible, content, isBlocked, confirm: isBlocked ? null : group };
  },
  /** Commits the offsets of the preview, even if the end of a partition has moved since. */
  async run(_typed, { possible }) {
    const resets = possible.map(({ topic, partition, newOffset }) => ({ topic, partition, offset: newOffset }));
    const { results } = await change("ResetOffsets", { group, resets });
    const error = failureOf(results, "could not be reset");
    if (error) throw Object.assign(new Error(), error);
    return { message: `Reset the offsets of ${counted(results.length, "partition")}.` };
  },
});
