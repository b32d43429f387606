// SPDX-License-Identifier: Apache-2.0
// The pages of all links, and of one.
import { unlessDenied } from "./api.js";
import { count, counted, duration, rate, sum, word } from "./format.js";
import { denied, facts, link, nothing, paged, quiet, ROWS, section, state, table, verbatim, why } from "./parts.js";
import { h } from "./preact.js";

const isPromoted = (topic) => topic.state === "MIRROR_TOPIC_STATE_PROMOTED";
const isCopying = (topic) => topic.state === "MIRROR_TOPIC_STATE_COPYING";
const mirrored = (one) => one.topics.filter((topic) => !isPromoted(topic));
const pausedTopics = (one) => one.topics.filter((topic) => topic.pauseReason);
const lag = (one) => count(sum(mirrored(one).map((topic) => topic.lag)));
const copyRate = (one) => rate(sum(one.topics.map((topic) => topic.bytesPerSecond)));
const age = (millis) => (millis < 0 ? "none yet" : duration(millis));
const sentence = (text) => h("bdi", { class: "sentence" }, text);

function linkState(one) {
  if (one.problems.length > 0) return state("bad", counted(one.problems.length, "problem"));
  if (one.pauseReason) return state("warn", "paused");
  if (!one.synced || one.topics.some(isCopying)) return state("warn", "first copy");
  if (mirrored(one).length > 0) return state("good", "following");
  return one.topics.length > 0 ? state("good", "promoted") : state("warn", "no topics");
}

export async function mirrorsPage() {
  const { error, links } = await unlessDenied("DescribeMirrors");
  if (error) return denied("links", error);
  if (links.length === 0)
    return nothing(
      "There are no links. A link copies topics and committed offsets from Kafka or another Varve cluster:",
      "varve mirror create old --topics '*'",
    );
  return table(
    "Links",
    links,
    {
      Link: ({ name }) => verbatim(link(name, "mirror", { name })),
      State: linkState,
      "#Mirror topics": (one) => count(mirrored(one).length),
      "#Paused topics": (one) => count(pausedTopics(one).length),
      "#Lag": lag,
      "#Rate": copyRate,
      "#Checkpoint age": (one) => age(one.checkpointAgeMs),
    },
    "stacked",
  );
}

function firstCopy(topic) {
  if (topic.lag < 0) return state("warn", "first copy");
  const total = Number(topic.copied) + Number(topic.lag);
  return [
    state("warn", "first copy "),
    h("progress", { max: total || 1, value: Number(topic.copied), "aria-label": `Copied of ${topic.name}` }),
    topic.recordsPerSecond >= 1 && quiet(` about ${duration((1000 * topic.lag) / topic.recordsPerSecond)} left`),
  ];
}

function topicState(topic, one) {
  if (topic.pauseReason === "OPERATOR") return state("warn", "paused by an operator");
  if (topic.pauseReason) return state("bad", `paused as ${topic.pauseReason}`);
  if (one.pauseReason && !isPromoted(topic)) return state("warn", "paused with the link");
  return isCopying(topic) ? firstCopy(topic) : state("good", word(topic.state));
}

/** Paused topics come first, and then those in their first copy. */
const urgency = (topic) => (topic.pauseReason ? 2 : Number(isCopying(topic)));

function topics(one, query) {
  const sorted = one.topics.toSorted((a, b) => urgency(b) - urgency(a));
  const { rows, pager } = paged(sorted, "mirror", query);
  if (rows.length === 0) return nothing("The link has no topics that you may see.");
  const columns = {
    Topic: ({ name }) => verbatim(link(name, "topic", { topic: name, tab: "details" })),
    State: (topic) => topicState(topic, one),
    "#Partitions": (topic) => count(topic.partitionCount),
    "#Lag": (topic) => count(isPromoted(topic) ? -1 : topic.lag),
    "#Rate": (topic) => rate(isPromoted(topic) ? -1 : topic.bytesPerSecond),
    "#Checkpoint age": (topic) => (isPromoted(topic) ? "–" : age(topic.checkpointAgeMs)),
  };
  return [table("Topics", rows, columns, "stacked"), pager];
}

function findings(title, all) {
  const columns = { Subject: (one) => verbatim(one.subject), Reason: (one) => sentence(one.message) };
  return section(
    title,
    table(title, all.slice(0, ROWS), columns, "stacked brief"),
    all.length > ROWS && h("p", null, h("code", null, "varve mirror status"), ` lists all ${count(all.length)}.`),
  );
}

export async function mirrorPage(query) {
  if (!query.name) return mirrorsPage();
  const { error, links } = await unlessDenied("DescribeMirrors", { name: query.name });
  if (error) return denied("links", error);
  const [one] = links;
  const missing = [...one.skipped, ...one.notCopied];
  return [
    facts({
      State: linkState(one),
      Lag: lag(one),
      Rate: copyRate(one),
      "Checkpoint age": age(one.checkpointAgeMs),
      ...(one.state && { "Cluster state age": age(one.state.ageMs) }),
      Groups: count(one.groups),
      "Paused topics": count(pausedTopics(one).length),
    }),
    h(
      "p",
      { class: "quiet" },
      "The source is cluster ",
      h("bdi", null, one.sourceClusterId),
      ". Lag counts offsets. A checkpoint is a copy of the groups' committed offsets.",
    ),
    one.checkpointBlocker &&
      h("p", null, h("strong", null, "Next checkpoint: "), h("bdi", null, one.checkpointBlocker)),
    why(one),
    section("Topics", topics(one, query)),
    missing.length > 0 && findings("Not copied", missing),
    one.leftovers.length > 0 && findings("Not on the source", one.leftovers),
  ];
}
