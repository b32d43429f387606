// SPDX-License-Identifier: Apache-2.0
// Follows the ends of a topic's partitions in rounds. Each round has a budget, and a tail that exceeds it skips ahead.
import { sum } from "./format.js";
import { fitting, isDenied, LIST_BYTES, Reader, sleep } from "./reader.js";

const KEPT_RECORDS = 100;
const ROUND_MILLIS = 500;
const ROUND_PARTITIONS = 50;
const ROUND_BUDGET = { records: KEPT_RECORDS, bytes: 4 << 20, scannedBytes: 128 << 20, millis: 2000 };
/** Time counts only once a partition has scanned this much, so that a slow connection alone skips nothing. */
const UNTIMED_BYTES = 512 << 10;
const ROUNDS_PER_DISCOVERY = 10;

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

  /** A partition that is added later is read from its beginning. */
  async discover(signal) {
    for (const partition of await this.reader.partitions(signal)) {
      if (!this.cursors.has(partition))
        this.cursors.set(partition, { partition, start: this.hasStarted ? 0 : Infinity, reach: Infinity });
    }
  }

  /** Returns the cursors to read in this round, those with the smallest backlog first. */
  async behind(errors, signal) {
    const behind = [];
    const ends = await this.reader.offsets([...this.cursors.keys()], { end: true }, signal);
    for (const { partition, offset, error } of ends) {
      if (error) {
        errors.push(error);
        continue;
      }
      // On an idle topic, nothing else would reveal a missing permission or an invalid filter.
      if (!this.hasStarted) await this.reader.fetch(partition, offset, 1, signal);
      this.hasStarted = true;
      const cursor = this.cursors.get(partition);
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
      const { records, next, deleted } = await reader.read(partition, offset, end, signal);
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
