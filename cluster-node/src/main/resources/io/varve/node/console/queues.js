// SPDX-License-Identifier: Apache-2.0
// The pages of all queues, and of one.
import { attempt, call, only } from "./api.js";
import { decodeSome, schemaOf } from "./decode.js";
import { count, decoded, duration, sum, time } from "./format.js";
import {
  facts,
  failure,
  filterForm,
  link,
  matches,
  nothing,
  paged,
  partitionLink,
  quiet,
  section,
  state,
  table,
  verbatim,
  why,
} from "./parts.js";
import { Component, h } from "./preact.js";
import { Search } from "./search.js";

const SHOWN_LOCKS = 10;
const SHOWN_CHARACTERS = 80;
/** A queue writes shorter reasons, but anybody who may write to the topic can add a record. */
const REASON_CHARACTERS = 4000;
const STALLS = {
  QUEUE_STALL_OPENING: "loading its state",
  QUEUE_STALL_LOCK_LIMIT: "stalled at the lock limit",
  QUEUE_STALL_PENDING_LIMIT: "stalled at queue.max.pending",
  QUEUE_STALL_NODE_LIMIT: "stalled at the node's memory limit",
};

const describe = async (queues, skipAge) =>
  queues.length ? (await call("DescribeQueues", { queues, skipAge })).queues : [];
const records = (name) => (part) => Number(part.records?.[name] ?? 0);
const WAITING = { "#Locked": "acquired", "#Delayed": "delayed", "#Blocked": "blocked", "#Dying": "dead" };
/** The records that the queue has not read yet are ready too. */
const ready = (part) =>
  part.lag < 0 ? -1 : Math.max(0, part.lag - sum(Object.values(WAITING).map((name) => records(name)(part))));
const total = (queue, number) => count(queue.error ? -1 : sum(queue.partitions.map(number)));
const most = (queue, name, least) => queue.partitions.reduce((all, part) => Math.max(all, part[name]), least);
const backlog = (queue) => total(queue, (part) => part.lag);
const topicLink = (topic) => (topic ? link(topic, "topic", { topic }) : "none");
const recordLink = (text, { topic, partition }, at) => link(text, "records", { topic, partition, from: "offset", at });

function partitionsState(partitions) {
  const failed = partitions.find((part) => part.error);
  const stalled = partitions.find((part) => STALLS[part.stall]);
  if (failed) return state("bad", failed.error.message);
  if (stalled) {
    const at = stalled.stallKeyOffset;
    return [
      state("warn", STALLS[stalled.stall]),
      at >= 0 && [" behind the key of ", recordLink(`offset ${count(at)}`, stalled, at)],
    ];
  }
  if (partitions.some((part) => part.workers > 0)) return state("good", "active");
  return partitions.some((part) => part.lag > 0) ? state("warn", "no workers") : state("good", "empty");
}

const queueState = (queue) => (queue.error ? state("bad", queue.error.message) : partitionsState(queue.partitions));
const workers = (queue) =>
  count(queue.error || queue.partitions.some((part) => part.error) ? -1 : most(queue, "workers", 0));

function waitingLetters({ error, deadLetterTopic, waitingDeadLetters: waiting }) {
  if (!waiting) return error || deadLetterTopic ? "unknown" : "–";
  return waiting.count > 0 ? state("bad", `${waiting.shared ? "at most " : ""}${count(waiting.count)}`) : "0";
}

export async function queuesPage(query) {
  const { queues, errors } = await call("ListQueues");
  if (queues.length + errors.length === 0)
    return nothing("There are no queues that you may see. Create one:", "varve queue create my-queue greetings");
  const names = queues.map((one) => one.queue).filter((name) => matches(name, query));
  const { rows, pager } = paged(names, "queues", query);
  return [
    filterForm("queues", query),
    errors.map(failure),
    rows.length === 0
      ? nothing(errors.length > 0 ? "The queues are unknown." : "No queue matches the filter.")
      : table("Queues", await describe(rows, true), {
          Queue: ({ queue }) => link(queue, "queue", { queue }),
          "#Backlog": backlog,
          State: queueState,
          "#Workers": workers,
          "#Dead letters": waitingLetters,
          "Dead-letter topic": ({ queue }) => topicLink(queues.find((one) => one.queue === queue).deadLetterTopic),
        }),
    pager,
  ];
}

function oldestLocks(queue) {
  const locks = queue.partitions
    .flatMap(({ topic, partition, oldestLocks }) => oldestLocks.map((lock) => ({ topic, partition, ...lock })))
    .sort((a, b) => a.remainingMs - b.remainingMs)
    .slice(0, SHOWN_LOCKS);
  const offsets = ({ firstOffset, lastOffset }) =>
    firstOffset === lastOffset ? count(firstOffset) : `${count(firstOffset)} to ${count(lastOffset)}`;
  return (
    locks.length > 0 &&
    section(
      "Oldest locks",
      table("Oldest locks", locks, {
        Partition: partitionLink,
        Offsets: (lock) => recordLink(offsets(lock), lock, lock.firstOffset),
        "#Delivery": (lock) => count(lock.deliveryCount),
        "#Expires in": (lock) => duration(Math.max(0, lock.remainingMs)),
      }),
    )
  );
}

const text = (base64) => (base64 ? decoded(base64).text : "");
const start = (all, length = SHOWN_CHARACTERS) => (all.length > length ? `${all.slice(0, length)}…` : all);

function deadLetter(record) {
  // A record that was dead-lettered before also has its earlier headers.
  const header = (name) => text(record.headers.findLast(({ key }) => key === `varve.dlq.${name}`)?.value);
  return {
    died: record.timestampMs,
    queue: header("group"),
    topic: header("topic"),
    partition: header("partition"),
    offset: header("offset"),
    deliveries: start(header("attempts")),
    reason: start(header("message"), REASON_CHARACTERS),
    value: start(text(record.value)),
    record,
  };
}

/** Reads the newest page of the dead-letter topic, again whenever the waiting ones change, and shows those. */
class DeadLetters extends Component {
  componentDidMount() {
    this.read();
  }

  componentDidUpdate(previous) {
    // A redrive and a new dead letter between two updates leave the count as it was, but move a position.
    if (JSON.stringify(previous.waiting) !== JSON.stringify(this.props.waiting)) this.read();
  }

  async read() {
    const mine = Symbol();
    this.latest = mine;
    try {
      const search = await Search.open({ topic: this.props.topic });
      const letters = (await search.page(() => {})).map(deadLetter).filter((one) => one.queue === this.props.queue);
      if (this.latest !== mine) return;
      this.setState({ letters, hasMore: search.hasMore, error: search.setback ?? search.errors[0] });
      const records = letters.map((one) => one.record);
      while (await decodeSome(records, ["value"])) this.forceUpdate();
    } catch (error) {
      // The default topic does not exist before the first record has died.
      const isDue = error.reason === "ERROR_REASON_UNKNOWN_TOPIC_OR_PARTITION" && this.props.topic.startsWith("dlq.");
      if (this.latest === mine) this.setState(isDue ? { letters: [], error: null } : { error });
    }
  }

  render({ topic, waiting }, { letters: all, hasMore, error }) {
    const isWaiting = ({ record }) =>
      waiting?.positions.some(
        (at) => at.partition === record.partition && Number(record.offset) >= Number(at.offset),
      ) ?? true;
    const letters = all?.filter(isWaiting);
    return [
      h(
        "p",
        { class: "row" },
        h("button", { type: "button", onClick: () => this.read() }, "Read again"),
        link(`Browse ${topic}`, "records", { topic }),
      ),
      error && failure(error),
      !letters && !error && quiet("Loading…"),
      letters?.length === 0 &&
        !error &&
        nothing(
          hasMore && waiting?.count !== "0"
            ? `The newest records of ${topic} belong to other queues.`
            : "No dead letters are waiting.",
        ),
      letters?.length > 0 &&
        table("Newest dead letters", letters, {
          Died: (one) => time(one.died),
          Original: (one) => recordLink(start(`${one.topic}:${one.partition}, offset ${one.offset}`), one, one.offset),
          "#Deliveries": (one) => one.deliveries,
          Reason: (one) => verbatim(one.reason),
          Value: ({ value, record: { decoded } }) => [
            start(decoded?.value.json || value),
            " ",
            schemaOf(decoded?.value),
          ],
        }),
    ];
  }
}

export async function queuePage(query) {
  const [described, explained] = await Promise.all([
    describe([query.queue], false),
    attempt("Explain", { group: query.queue }),
  ]);
  const queue = only(described);
  const topic = queue.deadLetterTopic;
  const { rows, pager } = paged(queue.partitions, "queue", query);
  const waiting = Object.entries(WAITING);
  return [
    facts({
      State: queueState(queue),
      Backlog: backlog(queue),
      Oldest: duration(most(queue, "oldestAgeMs", -1)),
      Workers: workers(queue),
      Ready: total(queue, ready),
      ...Object.fromEntries(waiting.map(([heading, name]) => [heading.slice(1), total(queue, records(name))])),
      "Dead letters": waitingLetters(queue),
      "Dead-letter topic": topicLink(topic),
    }),
    why(explained),
    section(
      "Partitions",
      table("Partitions", rows, {
        Partition: partitionLink,
        State: (part) => partitionsState([part]),
        "#Ready": (part) => count(ready(part)),
        ...Object.fromEntries(waiting.map(([heading, name]) => [heading, (part) => count(records(name)(part))])),
        "#Oldest": (part) => duration(part.oldestAgeMs),
        "#Workers": (part) => count(part.workers),
      }),
      pager,
    ),
    oldestLocks(queue),
    topic &&
      section(
        "Newest dead letters",
        h(DeadLetters, {
          key: `${topic} ${queue.queue}`,
          topic,
          queue: queue.queue,
          waiting: queue.waitingDeadLetters,
        }),
      ),
  ];
}
