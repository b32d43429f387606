// SPDX-License-Identifier: Apache-2.0
// Pages through the partitions of a topic, forwards from a position or backwards from their ends.
import { parseTime, parseWhole, sum } from "./format.js";
import { fitting, isDenied, LIST_BYTES, READ_RECORDS, Reader } from "./reader.js";

export const PAGE_SIZES = [50, 200, 500];
const FIRST_STEP = 20;
/** A page ends after this much, so that a forgotten search does not read a whole topic. */
const SCAN_BYTES = 1 << 30;
/** The intended size of a backward step, which is lost if the search stops before its end. */
const STEP_BYTES = 16 << 20;

/** The number of earlier pages that a search keeps, and their size. */
const KEPT = { pages: 20, bytes: 2 * LIST_BYTES };

const boundsOf = ({ from, at = "", until = "" }) => ({
  start: from === "time" ? { timestampMs: Math.max(0, parseTime(at)) } : { beginning: true },
  end: until.trim() && { timestampMs: Math.max(0, parseTime(until)) },
});

/** What is left of a partition: the offsets from `start` to before `end`, and what was read and not shown. */
class Cursor {
  records = [];
  step = FIRST_STEP;
  /** The number of offsets that fit in `STEP_BYTES`, judging by the last backward step. */
  maxStep = Infinity;
  /** Whether the last step found nothing. */
  hasMissed = false;

  constructor(partition, start, end) {
    Object.assign(this, { partition, start, end });
  }

  get left() {
    return Math.max(0, this.end - this.start);
  }

  get hasMore() {
    return this.left + this.records.length > 0;
  }

  get needsRead() {
    return this.left > 0 && this.records.length === 0;
  }
}

export class Search {
  cursors = [];
  /** What follows each partition's first record at the end time. It has older records only if they came late, so it is read last. */
  lateCursors = [];
  /** The errors of partitions that could not be read to their end. */
  errors = [];
  /** The transient error that ended the last page. */
  setback = null;
  /** The records of the current page. */
  found = [];
  foundBytes = 0;
  /** The pages before the current one, the oldest first. */
  earlier = [];

  /** With the `bounds` of an earlier search, a relative time means the same moment as it did then. */
  static async open(query, signal, bounds = boundsOf(query)) {
    const { from = "newest", at = "", limit } = query;
    const reader = new Reader(query);
    const pageSize = PAGE_SIZES.find((size) => size === Number(limit)) ?? PAGE_SIZES[0];
    const search = Object.assign(new Search(), { reader, bounds, pageSize, isBackwards: from === "newest" });
    const least = from === "offset" ? parseWhole("offset", at) : 0;
    const partitions = await reader.partitions(signal);
    const starts = await reader.offsets(partitions, bounds.start, signal);
    const ends = await reader.offsets(partitions, { end: true }, signal);
    const limits = bounds.end ? await reader.offsets(partitions, bounds.end, signal) : ends;
    for (const [i, partition] of partitions.entries()) {
      const error = starts[i].error ?? ends[i].error ?? limits[i].error;
      if (error) {
        search.errors.push(error);
        continue;
      }
      const start = Math.max(least, starts[i].offset);
      const end = Math.min(ends[i].offset, limits[i].offset);
      search.cursors.push(new Cursor(partition, start, end));
      if (end < ends[i].offset) search.lateCursors.push(new Cursor(partition, Math.max(start, end), ends[i].offset));
    }
    return search;
  }

  /** The number of offsets that have not been scanned yet. */
  get left() {
    return sum([...this.cursors, ...this.lateCursors].map((cursor) => cursor.left));
  }

  get hasMore() {
    return this.lateCursors.length > 0 || this.cursors.some((cursor) => cursor.hasMore);
  }

  get isFull() {
    return this.found.length >= this.pageSize || this.foundBytes >= LIST_BYTES;
  }

  /** Returns the next page, or more of a page that ended early. `progress` receives the records found so far. */
  async page(progress, signal) {
    if (this.isFull) this.turnPage();
    this.setback = null;
    const scanLimit = this.reader.scannedBytes + SCAN_BYTES;
    const mayRead = () => !signal?.aborted && !this.setback && this.reader.scannedBytes < scanLimit;
    while (!this.isFull && this.hasMore && mayRead()) {
      if (!this.cursors.some((cursor) => cursor.hasMore)) this.cursors = this.lateCursors.splice(0);
      for (const cursor of this.cursors.filter((one) => one.needsRead)) {
        if (!mayRead()) break;
        await this.fill(cursor, signal);
        progress(this.found);
      }
      this.merge();
    }
    return this.found;
  }

  turnPage() {
    this.earlier.push({ records: this.found, bytes: this.foundBytes });
    while (this.earlier.length > KEPT.pages || sum(this.earlier.map((page) => page.bytes)) > KEPT.bytes)
      this.earlier.shift();
    Object.assign(this, { found: [], foundBytes: 0 });
  }

  /** Merges by time. Matches do not wait for a partition that may have none at all. */
  merge() {
    const { isFiltered } = this.reader;
    const order = (a, b) => (this.isBackwards ? -1 : 1) * (a.timestampMs - b.timestampMs);
    while (!this.isFull && !this.cursors.some((one) => one.needsRead && !(isFiltered && one.hasMissed))) {
      const ready = this.cursors.filter((one) => one.records.length > 0);
      if (ready.length === 0) break;
      const record = ready.reduce((a, b) => (order(a.records[0], b.records[0]) <= 0 ? a : b)).records.shift();
      this.found.push(record);
      this.foundBytes += record.size;
    }
    if (isFiltered) this.found.sort(order);
  }

  async fill(cursor, signal) {
    try {
      const scannedBefore = this.reader.scannedRecords;
      const hasOverflowed = await (this.isBackwards ? this.stepBack(cursor, signal) : this.stepOn(cursor, signal));
      const kept = cursor.records.length;
      cursor.hasMissed = kept === 0;
      // A mirror's gap can have billions of offsets, so the steps across one have no limit.
      const isInGap = this.isBackwards && this.reader.scannedRecords === scannedBefore;
      // Records that do not match, and gaps that compaction has left, are crossed in longer steps.
      if (hasOverflowed) cursor.step = Math.max(kept, Math.floor(cursor.step / 4));
      else if (isInGap) cursor.step *= 4;
      else if (2 * kept <= this.pageSize) cursor.step = Math.min((kept ? 2 : 4) * cursor.step, READ_RECORDS);
      cursor.step = Math.min(cursor.step, cursor.maxStep);
    } catch (error) {
      if (signal?.aborted) return;
      if (isDenied(error) || error.reason === "ERROR_REASON_INVALID_REQUEST") throw error;
      if (error.retriable === false) {
        this.errors.push(error);
        cursor.end = cursor.start;
      } else {
        this.setback = error;
      }
    }
  }

  /** As `Reader.read`, but keeps to the time of the search, and continues after a corrupt batch. */
  async read(partition, start, end, signal) {
    try {
      const read = await this.reader.read(partition, start, end, signal);
      // Timestamps need not be in order, so the offsets of two times do not enclose exactly their records.
      const from = this.bounds.start.timestampMs ?? -Infinity;
      const until = this.bounds.end.timestampMs ?? Infinity;
      return { ...read, records: read.records.filter(({ timestampMs }) => timestampMs >= from && timestampMs < until) };
    } catch (error) {
      const batchEnd = Number(error.metadata?.batchEndOffset ?? 0);
      if (batchEnd <= start || this.errors.length >= this.pageSize) throw error;
      this.errors.push(error);
      return { records: [], next: Math.min(batchEnd, end), deleted: 0 };
    }
  }

  /** The records that one partition may buffer. */
  share(records) {
    return fitting(records, this.pageSize, LIST_BYTES / this.cursors.length);
  }

  /** Returns whether it found more than it could keep. */
  async stepOn(cursor, signal) {
    const end = cursor.step === READ_RECORDS ? cursor.end : Math.min(cursor.end, cursor.start + cursor.step);
    const { records, next } = await this.read(cursor.partition, cursor.start, end, signal);
    cursor.records = this.share(records);
    const firstDropped = records[cursor.records.length];
    cursor.start = Number(firstDropped?.offset ?? next);
    return Boolean(firstDropped);
  }

  /** As `stepOn`. A log can only be read forwards, so this reads a whole range and keeps its last records. */
  async stepBack(cursor, signal) {
    const begin = Math.max(cursor.start, cursor.end - cursor.step);
    const scannedBefore = this.reader.scannedBytes;
    let kept = [];
    let matches = 0;
    for (let offset = begin; offset < cursor.end;) {
      const { records, next, deleted } = await this.read(cursor.partition, offset, cursor.end, signal);
      if (deleted > 0) cursor.start = next;
      matches += records.length;
      kept = this.share([...records.reverse(), ...kept]);
      offset = next;
      const load = (this.reader.scannedBytes - scannedBefore) / STEP_BYTES;
      cursor.maxStep = Math.ceil((offset - begin) / load);
      // These records are much larger than the newer ones, so a shorter step replaces this one.
      if (load > 2 && offset < cursor.end) return false;
    }
    cursor.records = kept;
    cursor.end = matches > kept.length ? Number(kept.at(-1).offset) : begin;
    return matches > kept.length;
  }
}
