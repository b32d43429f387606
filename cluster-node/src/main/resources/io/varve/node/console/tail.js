// SPDX-License-Identifier: Apache-2.0
// Follows the ends of a topic's partitions in rounds. Each round has a budget, and a tail that exceeds it skips ahead.
import { call } from "./api.js";
import { sum } from "./format.js";
import { fitting, isDenied, LIST_BYTES, Reader, sleep } from "./reader.js";

const KEPT_RECORDS = 100;
const ROUND_MILLIS = 500;
const ROUND_PARTITIONS = 50;
const ROUND_BUDGET = { records: KEPT_RECORDS, bytes: 4 << 20, scannedBytes: 128 << 20, millis: 2000 };
/** Time counts only once a partition has scanned this much, so that a slow connection alone skips nothing. */
const UNTIMED_BYTES = 512 << 10;
const ROUNDS_PER_DISCOVERY = 10;
const WARNINGS = {
  late: "A partition was unavailable when the tail started, so its first new records may be missing. Search covers them.",
  recreated: "The topic was deleted and created again, so the tail restarted at the beginning of the new topic.",
  corrupt: "The skipped offsets include a corrupt batch, and any records that were read together with it.",
};

export class Tail {
  /**
   * By partition, the least recently read first. `start` is the next offset, and `reach` is the number of offsets that
   * fit in a round, once the budget has been exceeded.
   */
  cursors = new Map();
  /** The newest first. */
  records = [];
  received = 0;
  /** The number of offsets that were never read. */
  skipped = 0;
  /** The errors of the last round. */
  errors = [];
  /** The `WARNINGS` that have applied so far. */
  warnings = new Set();
  /** Whether the ends are known, so that every later record is either read or counted as skipped. */
  hasStarted = false;

  constructor(query) {
    this.reader = new Reader(query);
  }

  /** Calls `progress` after each round until `signal` is aborted. Another call resumes at the same offsets. */
  async follow(progress, signal) {
    for (let round = 0; !signal.aborted; round++) {
      const interval = sleep(ROUND_MILLIS);
      const errors = [];
      try {
        if (!this.hasStarted || round % ROUNDS_PER_DISCOVERY === 0) await this.discover(signal);
        await this.round(errors, signal);
      } catch (error) {
        if (isDenied(error) || error.retriable === false) throw error;
        errors.push(error);
      }
      if (signal.aborted) return;
      this.errors = errors;
      progress();
      await interval;
    }
  }

  /** A partition that is added or recreated later is read from its beginning. */
  async discover(signal) {
    const { metadata } = await call("GetMetadata", { topics: [this.reader.topic] }, signal);
    const partitions = await this.reader.partitions(signal);
    const topicId = metadata.topics[0].topicId || this.topicId;
    if (this.topicId && topicId !== this.topicId) {
      const warnings = new Set([WARNINGS.recreated]);
      Object.assign(this, { cursors: new Map(), records: [], received: 0, skipped: 0, warnings });
    }
    this.topicId = topicId;
    for (const partition of partitions) {
      if (!this.cursors.has(partition))
        this.cursors.set(partition, { partition, start: this.hasStarted ? 0 : Infinity, reach: Infinity });
    }
  }

  /** Returns the cursors to read in this round, those with the smallest backlog first. */
  async behind(errors, signal) {
    const behind = [];
    const ends = await this.reader.offsets([...this.cursors.keys()], { end: true }, signal);
    for (const { partition, offset, error } of ends) {
      const cursor = this.cursors.get(partition);
      if (error) {
        cursor.hasFailed = true;
        errors.push(error);
        continue;
      }
      // On an idle topic, nothing else would reveal a missing permission or an invalid filter.
      if (!this.hasStarted) await this.reader.fetch(partition, offset, 1, signal);
      this.hasStarted = true;
      if (cursor.hasFailed && cursor.start === Infinity && offset > 0) this.warnings.add(WARNINGS.late);
      cursor.start = Math.min(cursor.start, offset);
      if (cursor.start < offset) behind.push({ ...cursor, end: offset });
    }
    return behind.slice(0, ROUND_PARTITIONS).sort((a, b) => a.end - a.start - (b.end - b.start));
  }

  /** Takes effect only at its end, so a pause neither loses records nor moves the list. */
  async round(errors, signal) {
    const behind = await this.behind(errors, signal);
    const budget = { ...ROUND_BUDGET };
    const results = [];
    for (const [i, cursor] of behind.entries()) {
      const share = (name) => Math.max(1, Math.floor(budget[name] / (behind.length - i)));
      try {
        const result = await this.catchUp(cursor, share, signal);
        for (const name of Object.keys(budget)) budget[name] -= Math.min(result.used[name], share(name));
        results.push(result);
      } catch (error) {
        if (signal.aborted || isDenied(error)) throw error;
        errors.push(error);
      }
    }
    signal.throwIfAborted();
    for (const { cursor, skipped, used } of results) {
      this.cursors.delete(cursor.partition);
      this.cursors.set(cursor.partition, cursor);
      this.skipped += skipped;
      this.received += used.records;
    }
    const fresh = results.flatMap((result) => result.records).sort((a, b) => b.timestampMs - a.timestampMs);
    this.records = fitting([...fresh, ...this.records], KEPT_RECORDS, LIST_BYTES);
  }

  /** As `Reader.read`, but passes a corrupt batch, or the whole range if the node does not know where the batch ends. */
  async read(partition, start, end, signal) {
    try {
      return await this.reader.read(partition, start, end, signal);
    } catch (error) {
      if (error.reason !== "ERROR_REASON_CORRUPT_MESSAGE") throw error;
      this.warnings.add(WARNINGS.corrupt);
      const batchEnd = Number(error.metadata.batchEndOffset);
      const next = batchEnd > start ? batchEnd : end;
      return { records: [], next, deleted: next - start };
    }
  }

  async catchUp({ partition, start, end, reach }, share, signal) {
    const { reader } = this;
    const begin = Math.max(start, end - (reader.isFiltered ? reach : Math.min(reach, share("records"))));
    const scannedBefore = reader.scannedBytes;
    const began = performance.now();
    const used = { records: 0, bytes: 0, scannedBytes: 0, millis: 0 };
    const load = () => Math.max(...Object.keys(used).map((name) => used[name] / share(name)));
    let skipped = begin - start;
    let kept = [];
    let offset = begin;
    while (offset < end && load() < 1) {
      const { records, next, deleted } = await this.read(partition, offset, end, signal);
      used.records += records.length;
      used.bytes += sum(records.map((record) => record.size));
      used.scannedBytes = reader.scannedBytes - scannedBefore;
      if (used.scannedBytes > UNTIMED_BYTES) used.millis = performance.now() - began;
      kept = [...records.reverse(), ...kept].slice(0, KEPT_RECORDS);
      skipped += deleted;
      offset = next;
    }
    const hasKeptUp = begin === start && offset >= end;
    const nextReach = hasKeptUp ? Infinity : Math.ceil((offset - begin) / load());
    return { cursor: { partition, start: offset, reach: nextReach }, records: kept, skipped, used };
  }
}
