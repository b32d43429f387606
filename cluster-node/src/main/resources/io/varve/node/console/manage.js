// SPDX-License-Identifier: Apache-2.0
// The actions that create, configure, grow and delete a topic. The node parses config values, as it does for the CLI.
import { call, only } from "./api.js";
import { checkbox } from "./controls.js";
import { change, columns, hinted, warning } from "./dialog.js";
import { count, counted, parseWhole, requireRetentionUnit, sum, withUnit } from "./format.js";
import { address, field, table, withCommands } from "./parts.js";
import { h } from "./preact.js";

const COMMON = {
  "cleanup.policy": "delete, compact, or both with a comma.",
  "min.insync.replicas": "The default is a majority of the replicas.",
  "retention.bytes": "Per partition, such as 10GiB. -1 is unlimited.",
  "retention.ms": "Such as 12h or 7d. -1 is unlimited.",
};

/** Returns the configs to offer, each with the text of its `override`. Those that exist only for Kafka's tools are omitted. */
async function configKeys(current = []) {
  const { topicKeys } = await call("ListConfigKeys");
  return topicKeys.flatMap((key) => {
    const { source, value, fixed } = current.find((one) => one.name === key.name) ?? {};
    const override = source === "CONFIG_SOURCE_TOPIC" ? withUnit(key.name, value) : "";
    const fallback =
      current.length > 0 && key.defaultValue ? `default: ${withUnit(key.name, key.defaultValue)}` : "default";
    return fixed || (!override && key.meaning.includes("It has no effect")) ? [] : [{ ...key, override, fallback }];
  });
}

function configFields(keys) {
  const input = ({ name, override, fallback, meaning }) =>
    hinted(field(name, { name, defaultValue: override, placeholder: fallback }), COMMON[name] ?? withCommands(meaning));
  const isProminent = (key) => COMMON[key.name] || key.override;
  return [
    columns(keys.filter(isProminent).map(input)),
    h("details", null, h("summary", null, "More configs"), columns(keys.filter((key) => !isProminent(key)).map(input))),
  ];
}

const filled = (entries) => requireRetentionUnit(Object.fromEntries(entries.filter(([, value]) => value.trim())));

function parsePositive(what, typed) {
  const number = parseWhole(what, typed);
  if (number < 1 || number >= 2 ** 31)
    throw new Error(`${typed} is too ${number < 1 ? "small" : "large"} for a ${what}.`);
  return number;
}

export const createTopic = () => ({
  title: "Create a topic",
  verb: "Create",
  load: configKeys,
  fields: (keys) => [
    field("Name", { name: "topic", required: true }),
    columns(
      field("Partitions", { name: "partitions", inputmode: "numeric", placeholder: "default: 1" }),
      field("Replication factor", { name: "replicas", inputmode: "numeric", placeholder: "default: up to 3" }),
    ),
    configFields(keys),
  ],
  async run({ topic, partitions, replicas, ...configs }) {
    const wanted = {
      name: topic.trim(),
      partitions: parsePositive("partition count", partitions.trim() || "1"),
      replicationFactor: replicas.trim() ? parsePositive("replication factor", replicas) : 0,
      configs: filled(Object.entries(configs)),
    };
    const { name } = only((await change("CreateTopics", { topics: [wanted] })).results);
    return { message: `Created topic ${name}.`, next: address("topic", { topic: name, tab: "details" }) };
  },
});

function deletesRecords({ name, before, after }) {
  if (name === "remote.retention.hold" || name === "remote.storage.enable")
    return before === "true" && after !== "true";
  if (name === "cleanup.policy") return after.split(",").some((policy) => !before.includes(policy));
  return (
    /^((delete\.)?retention\.|m..\.compaction\.lag)/.test(name) && after >= 0 && (before < 0 || Number(after) < before)
  );
}

/** Estimates what retention deletes once the configs have changed, as the CLI does. */
async function retentionEstimate(topic, changed) {
  const { configs, partitions } = only((await call("DescribeTopics", { names: [topic] })).topics);
  const after = Object.fromEntries([...configs, ...changed].map((one) => [one.name, one.after ?? one.value]));
  if (!after["cleanup.policy"].includes("delete") || after["remote.retention.hold"] === "true") return "";
  const [millis, limitBytes] = [after["retention.ms"], after["retention.bytes"]].map((one) =>
    one < 0 ? Infinity : one,
  );
  const timestampMs = String(Math.max(0, Date.now() - millis));
  const queries = partitions.map(({ partition }) => ({ topic, partition, timestampMs, byAge: true }));
  const { results } = await call("ListOffsets", { queries, forward: true });
  const records = partitions.map((one) => one.highWatermark - one.logStartOffset);
  const deleted = partitions.map(({ logStartOffset, sizeBytes, tiers }, i) => {
    const beyondSize = 1 - limitBytes / Math.max(1, sizeBytes, tiers?.totalSizeBytes ?? 0);
    const byTime = only([results[i]]).offset - logStartOffset;
    return Math.min(records[i], Math.max(0, byTime, Math.round(records[i] * Math.max(0, beyondSize))));
  });
  return ` Retention would delete about ${count(sum(deleted))} of its ${counted(sum(records), "record")}.`;
}

export const configureTopic = ({ topic }) => ({
  title: `Configure ${topic}`,
  verb: "Apply",
  load: async () => configKeys(only((await call("DescribeTopicConfigs", { topics: [topic] })).topics).configs),
  fields: (keys) => [h("p", null, "Clear a field to return to its default."), configFields(keys)],
  async preview(typed, keys) {
    const edits = keys
      .filter((key) => typed[key.name].trim() !== key.override)
      .map(({ name }) => [name, typed[name].trim()]);
    if (edits.length === 0) throw new Error("No config has been changed.");
    const changes = [{ topic, set: filled(edits), unset: edits.filter(([, value]) => !value).map(([name]) => name) }];
    const { configs } = only((await call("AlterTopicConfigs", { changes, validateOnly: true })).results);
    const isDestructive = configs.some(deletesRecords);
    const estimate = isDestructive ? await retentionEstimate(topic, configs).catch(() => "") : "";
    const content = [
      table("Config changes", configs, {
        Config: (one) => one.name,
        Current: (one) => withUnit(one.name, one.before),
        New: (one) => withUnit(one.name, one.after),
      }),
      isDestructive && warning(`This change can permanently delete records that the topic has now.${estimate}`),
    ];
    return { changes, content, confirm: isDestructive ? topic : null };
  },
  async run(_typed, { changes }) {
    const { configs } = only((await change("AlterTopicConfigs", { changes })).results);
    return { message: `Changed ${counted(configs.length, "config")} of ${topic}.` };
  },
});

export const addPartitions = ({ topic }) => ({
  title: `Add partitions to ${topic}`,
  verb: "Add",
  confirm: topic,
  load: async () => only((await call("DescribeTopicConfigs", { topics: [topic] })).topics).configs,
  fields: (configs) => [
    warning("Partitions cannot be removed, and a key may map to a different partition afterwards."),
    field("New total number of partitions", { name: "partitions", inputmode: "numeric", required: true }),
    configs.some(({ name, value }) => name === "cleanup.policy" && value.includes("compact")) &&
      checkbox("Force, although new values and tombstones then miss the old values", "force", {}),
  ],
  async run(typed) {
    const partitions = parsePositive("partition count", typed.partitions);
    const topics = [{ name: topic, partitions, force: Boolean(typed.force) }];
    only((await change("CreatePartitions", { topics })).results);
    return { message: `Topic ${topic} now has ${counted(partitions, "partition")}.` };
  },
});

export const deleteTopic = ({ topic }) => ({
  title: `Delete ${topic}`,
  verb: "Delete",
  confirm: topic,
  fields: () => warning("This permanently deletes the topic and all of its records."),
  async run() {
    const { results } = await change("DeleteTopics", { names: [topic] });
    only(results);
    const note = results[0].warning ? ` Warning: ${results[0].warning}.` : "";
    return { message: `Deleted topic ${topic}.${note}`, next: address("topics") };
  },
});
