// SPDX-License-Identifier: Apache-2.0
// Walks through the partitions of a topic, from a position on or from their ends back.
import { call, only } from "./api.js";
import { parseTime, parseWhole, sum, toBase64 } from "./format.js";

const PAGE = 50;
const FIRST_STEP = 20;
const LONGEST_STEP = 5000;

/** What is left of a partition: the offsets from `start` to before `end`, and what was read and not shown. */
class Cursor {
  records = [];
  step = FIRST_STEP;

  constructor(partition, start, end) {
    Object.assign(this, { partition, start, end });
  }

  get left() {
    return Math.max(0, this.end - this.start);
  }

  get isDry() {
    return this.left > 0 && this.records.length === 0;
  }
}

export class Search {
  cursors = [];
  /** Of partitions that could not be read to their end. */
  errors = [];
  /** What has ended the last page, and may pass. */
  setback = null;
  isStopped = false;

  static async open({ topic, partition = "", from = "newest", at = "", key = "" }) {
    const search = Object.assign(new Search(), {
      topic,
      isBackwards: from === "newest",
      key: key ? toBase64(key) : undefined,
    });
    const least = from === "offset" ? parseWhole("offset", at) : 0;
    const position = from === "time" ? { timestampMs: Math.max(0, parseTime(at)) } : { beginning: true };
    const partitions = /^\s*(all)?\s*$/i.test(partition)
      ? only((await call("DescribeTopics", { names: [topic] })).topics).partitions.map((one) => one.partition)
      : [parseWhole("partition", partition)];
    while (partitions.length > 0) {
      const queries = partitions.splice(0, PAGE).flatMap((partition) => [
        { topic, partition, ...position },
        { topic, partition, end: true },
      ]);
      const { results } = await call("ListOffsets", { queries, forward: true });
      while (results.length > 0) {
        const [first, last] = results.splice(0, 2);
        const error = first.error ?? last.error;
        if (error) search.errors.push(error);
        else search.cursors.push(new Cursor(first.partition, Math.max(least, first.offset), Number(last.offset)));
      }
    }
    return search;
  }

  /** Offsets that were not looked at yet. */
  get left() {
    return sum(this.cursors.map((cursor) => cursor.left));
  }

  get hasMore() {
    return this.cursors.some((cursor) => cursor.left + cursor.records.length > 0);
  }

  /** The next records, those of several partitions by their times; `progress` hears what there is so far. */
  async page(progress) {
    const found = [];
    this.isStopped = false;
    this.setback = null;
    while (found.length < PAGE && this.hasMore && !this.isStopped) {
      for (const cursor of this.cursors.filter((one) => one.isDry)) {
        if (!this.isStopped) await this.fill(cursor);
        progress(found);
      }
      // A key is mostly in one partition: what is found does not wait until all others were searched.
      while (found.length < PAGE && (this.key || !this.cursors.some((one) => one.isDry))) {
        const [next] = this.cursors
          .filter((one) => one.records.length > 0)
          .sort((a, b) => this.age(a.records[0]) - this.age(b.records[0]));
        if (!next) break;
        found.push({ partition: next.partition, ...next.records.shift() });
      }
    }
    return this.key ? found.sort((a, b) => this.age(a) - this.age(b)) : found;
  }

  age(record) {
    return (this.isBackwards ? -1 : 1) * record.timestampMs;
  }

  async fill(cursor) {
    try {
      await (this.isBackwards ? this.stepBack(cursor) : this.stepOn(cursor));
      // Other keys, and gaps that compaction has left, are crossed in longer steps.
      cursor.step = cursor.records.length > 0 ? FIRST_STEP : Math.min(4 * cursor.step, LONGEST_STEP);
    } catch (error) {
      if (error.reason === "ERROR_REASON_OFFSET_OUT_OF_RANGE" && (await this.followRetention(cursor))) return;
      if (error.status === 401 || error.status === 403) throw error;
      if (error.retriable === false) {
        this.errors.push(error);
        cursor.end = cursor.start;
      } else {
        this.setback = error;
        this.isStopped = true;
      }
    }
  }

  async stepOn(cursor) {
    const { records, next } = await this.read(cursor, cursor.start);
    Object.assign(cursor, { records, start: next });
  }

  /** Logs are read forwards only: all of a stretch, to keep its last records. */
  async stepBack(cursor) {
    const begin = Math.max(cursor.start, cursor.end - cursor.step);
    let kept = [];
    for (let offset = begin; offset < cursor.end; ) {
      if (this.isStopped) return;
      const { records, next } = await this.read(cursor, offset);
      kept = [...kept, ...records].slice(-PAGE);
      offset = next;
    }
    cursor.end = kept.length < PAGE ? begin : Number(kept[0].offset);
    cursor.records = kept.reverse();
  }

  async read({ partition, step, end }, offset) {
    const { topic, key } = this;
    const answer = await call("Read", { topic, partition, offset, key, maxRecords: Math.min(step, end - offset) });
    if (answer.throttleMs > 0) await new Promise((go) => setTimeout(go, answer.throttleMs));
    // A new leader may not know yet how much is committed.
    if (answer.nextOffset <= offset)
      throw new Error(`Partition ${partition} has no committed record at offset ${offset} yet. Try again.`);
    return { records: answer.records.filter((record) => record.offset < end), next: Number(answer.nextOffset) };
  }

  async followRetention(cursor) {
    const queries = [{ topic: this.topic, partition: cursor.partition, beginning: true }];
    const before = cursor.start;
    cursor.start = Math.max(before, only((await call("ListOffsets", { queries, forward: true })).results).offset);
    return cursor.start > before;
  }
}
