// SPDX-License-Identifier: Apache-2.0
// Saves records as the JSON Lines that `varve produce -f jsonl` reads.
import { button, plural } from "./controls.js";
import { bytes } from "./format.js";
import { state } from "./parts.js";
import { toBytes, toText } from "./payload.js";
import { Component, h } from "./preact.js";
import { PAGE_SIZES, Search } from "./search.js";

/** The browser holds the whole file until it is saved. */
const FILE_BYTES = 256 << 20;
const URL_LIFETIME_MILLIS = 60_000;

export function save(name, parts) {
  const href = URL.createObjectURL(new Blob(parts, { type: "application/octet-stream" }));
  Object.assign(document.createElement("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), URL_LIFETIME_MILLIS);
}

function payload(name, base64) {
  if (base64 === undefined) return { [name]: null };
  const text = toText(toBytes(base64));
  return text === null ? { [`${name}Base64`]: base64 } : { [name]: text };
}

function line({ topic, partition, offset, timestampMs, key, headers, value }) {
  const content = JSON.stringify({
    ...payload("key", key),
    headers: headers.map((header) => ({ key: header.key, ...payload("value", header.value) })),
    ...payload("value", value),
  });
  // The 64-bit numbers arrive as strings, and keep all their digits this way.
  const position = `"partition":${partition},"offset":${offset},"timestampMs":${timestampMs}`;
  return `{"topic":${JSON.stringify(topic)},${position},${content.slice(1)}\n`;
}

/** In offset order, so that producing the file keeps the order of each partition. */
export const jsonLines = (records) =>
  records.toSorted((a, b) => a.partition - b.partition || a.offset - b.offset).map(line);

/** Runs a search to its end, oldest record first, and saves the matches. */
export class DownloadAll extends Component {
  componentWillUnmount() {
    this.state.run?.abort();
  }

  async start() {
    const run = new AbortController();
    this.setState({ run, message: "Collecting…" });
    try {
      this.setState({ run: null, message: await this.collect(run.signal) });
    } catch (error) {
      const message = run.signal.aborted
        ? "The download was cancelled."
        : state("bad", `Nothing was saved: ${error.message}`);
      this.setState({ run: null, message });
    }
  }

  async collect(signal) {
    const { query, bounds } = this.props;
    const from = (query.from ?? "newest") === "newest" ? "oldest" : query.from;
    const search = await Search.open({ ...query, from, limit: PAGE_SIZES.at(-1) }, signal, bounds);
    const parts = [];
    let saved = 0;
    let uncommitted = 0;
    let size = 0;
    const progress = () =>
      this.setState({ message: `Collected ${bytes(size)}; ${plural(search.left, "offset")} left.` });
    do {
      const records = await search.page(progress, signal);
      signal.throwIfAborted();
      const error = search.setback ?? search.errors[0];
      if (error) throw error;
      if (search.isFull || !search.hasMore) {
        parts.push(new Blob(jsonLines(records)));
        saved += records.length;
        uncommitted += records.filter(({ outcome }) => outcome && outcome !== "committed").length;
        size += parts.at(-1).size;
      }
    } while (search.hasMore && size < FILE_BYTES);
    save(`${query.topic}${search.hasMore ? "-partial" : ""}.jsonl`, parts);
    const summary = search.hasMore
      ? state(
          "warn",
          `Saved only the first ${plural(saved, "record")}: a download ends at ${bytes(FILE_BYTES)}. For more, use varve consume -o jsonl.`,
        )
      : `Saved ${plural(saved, "record")} (${bytes(size)}).`;
    const warning = `The file has ${plural(uncommitted, "record")} of transactions that were aborted or may be open. Clear Read uncommitted to omit them.`;
    return uncommitted === 0 ? summary : [summary, " ", state("warn", warning)];
  }

  render(_props, { run, message }) {
    return [
      button(run ? "Cancel download" : "Download all matches", () => (run ? run.abort() : this.start())),
      h("span", { role: "status", "aria-busy": Boolean(run) }, message),
    ];
  }
}
