// SPDX-License-Identifier: Apache-2.0
// The calls that a search and a live tail share. The node applies the filters, and keeps nothing between two calls.
import { call, listPartitions, only } from "./api.js";
import { parseWhole, sum, toBase64 } from "./format.js";
import { sizeOf } from "./payload.js";

/** The most that the node scans in one call. */
export const READ_RECORDS = 5000;
const READ_BYTES = { min: 16 << 10, max: 1 << 20 };
/** A record may have a batch of its own, whose header the node reads too. */
const BATCH_HEADER_BYTES = 61;
/** The most that a list of records holds. */
export const LIST_BYTES = 16 << 20;
/** With the longest topic name, this many queries still fit in a request. */
const QUERIES = 150;
const COMMITTED = "ISOLATION_READ_COMMITTED";

export const sleep = (millis) => new Promise((resolve) => setTimeout(resolve, millis));
export const isDenied = (error) => error.status === 401 || error.status === 403;

const recordSize = ({ key, value, headers }) =>
  sizeOf(key) + sizeOf(value) + sum(headers.map((header) => header.key.length + sizeOf(header.value)));

/** The first records that fit both limits; at least one, however large. */
export function fitting(records, maxRecords, maxBytes) {
  let size = 0;
  return records.slice(0, maxRecords).filter((record, i) => {
    size += record.size;
    return i === 0 || size <= maxBytes;
  });
}

export class Reader {
  scannedRecords = 0;
  scannedBytes = 0;
  throttledUntil = 0;
  /** By partition, the average size of the records in its last read. */
  recordBytes = new Map();

  /** Takes the query of the records page. */
  constructor({ topic, partition = "", key, keyContains, valueContains, headerContains, ...options }) {
    const { matchCase, uncommitted, stored } = options;
    this.topic = topic;
    this.partition = /^\s*(all)?\s*$/i.test(partition) ? null : parseWhole("partition", partition);
    this.isolation = uncommitted ? "ISOLATION_READ_UNCOMMITTED" : COMMITTED;
    this.key = key ? toBase64(key) : undefined;
    this.filter = { keyContains, valueContains, headerContains, matchCase: Boolean(matchCase), matchDecoded: !stored };
    this.isFiltered = Boolean(key || keyContains || valueContains || headerContains);
  }

  async partitions(signal) {
    if (this.partition !== null) return [this.partition];
    return (await listPartitions({ topics: [this.topic] }, signal)).partitions.map((one) => one.partition);
  }

  /** Returns the offset of a position, or an error, for each partition. */
  async offsets(partitions, position, signal) {
    const { topic, isolation } = this;
    const all = [];
    for (let at = 0; at < partitions.length; at += QUERIES) {
      const queries = partitions
        .slice(at, at + QUERIES)
        .map((partition) => ({ topic, partition, isolation, ...position }));
      all.push(...(await call("ListOffsets", { queries, forward: true }, signal)).results);
    }
    return all.map((result) => ({ ...result, offset: Number(result.offset) }));
  }

  /** The node reads this much of the log however few records it returns. The factor allows for uneven sizes. */
  maxBytes(partition, records) {
    const expected = records * ((this.recordBytes.get(partition) ?? 0) + BATCH_HEADER_BYTES);
    return Math.min(READ_BYTES.max, READ_BYTES.min + Math.ceil(2 * expected));
  }

  /** One call, after the wait that the user's quota requires. */
  async ask(partition, offset, maxRecords, isolation, signal) {
    const { topic, key, filter } = this;
    if (this.throttledUntil > performance.now()) await sleep(this.throttledUntil - performance.now());
    const limits = { maxRecords, maxBytes: this.maxBytes(partition, maxRecords) };
    const answer = await call("Read", { topic, partition, offset, key, filter, isolation, ...limits }, signal);
    if (answer.scannedRecords > 0) this.recordBytes.set(partition, answer.scannedBytes / answer.scannedRecords);
    this.throttledUntil = performance.now() + answer.throttleMs;
    return answer;
  }

  async fetch(partition, offset, maxRecords, signal) {
    const { topic, isolation } = this;
    const answer = await this.ask(partition, offset, maxRecords, isolation, signal);
    this.scannedRecords += answer.scannedRecords;
    this.scannedBytes += answer.scannedBytes;
    const records = answer.records.map((record) => ({ topic, partition, size: recordSize(record), ...record }));
    if (isolation !== COMMITTED) await this.findOutcomes(partition, records, Number(answer.lastStableOffset), signal);
    return { records, next: Number(answer.nextOffset) };
  }

  /**
   * Sets `outcome` on each transactional record: "committed", "aborted" or "unknown". A record is aborted if a committed
   * read passes its offset without returning it, and no such read passes the last stable offset.
   */
  async findOutcomes(partition, records, lastStableOffset, signal) {
    const transactional = records.filter((record) => record.transactional);
    for (const record of transactional) record.outcome = "unknown";
    let left = transactional.filter((record) => Number(record.offset) < lastStableOffset);
    while (left.length > 0) {
      const from = Number(left[0].offset);
      const span = Math.min(Number(left.at(-1).offset) - from + 1, READ_RECORDS);
      const answer = await this.ask(partition, from, span, COMMITTED, signal);
      const next = Number(answer.nextOffset);
      if (next <= from) return;
      const committed = new Set(answer.records.map((record) => record.offset));
      for (const record of left) {
        if (Number(record.offset) < next) record.outcome = committed.has(record.offset) ? "committed" : "aborted";
      }
      left = left.filter((record) => Number(record.offset) >= next);
    }
  }

  /** Reads the beginning of a range. `deleted` counts its offsets that retention has removed in the meantime. */
  async read(partition, start, end, signal) {
    try {
      const { records, next } = await this.fetch(partition, start, Math.min(end - start, READ_RECORDS), signal);
      // A new leader may not know yet how much is committed.
      if (next <= start)
        throw new Error(`Partition ${partition} has no committed record at offset ${start} yet. Try again.`);
      return { records: records.filter((record) => record.offset < end), next: Math.min(next, end), deleted: 0 };
    } catch (error) {
      if (error.reason !== "ERROR_REASON_OFFSET_OUT_OF_RANGE") throw error;
      const { offset } = only(await this.offsets([partition], { beginning: true }, signal));
      if (offset <= start) throw error;
      return { records: [], next: offset, deleted: offset - start };
    }
  }
}
