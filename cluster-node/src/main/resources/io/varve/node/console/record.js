// SPDX-License-Identifier: Apache-2.0
// The table of records, a record's fields as JSON, text or bytes, and the page that a link to a record opens.
import { button, Paged, pagedText } from "./controls.js";
import { decodeSome, isEncoded, registryError } from "./decode.js";
import { jsonLines, save } from "./download.js";
import { bytes, count, parseWhole, time } from "./format.js";
import { marked, patterns, wrappable } from "./highlight.js";
import { isJson, jsonTree } from "./json.js";
import { failure, link, quiet, state } from "./parts.js";
import { hexDump, isReadable, sizeOf, toBytes, toHex, toText } from "./payload.js";
import { Component, h } from "./preact.js";
import { beginning, headersPreview, preview } from "./preview.js";
import { Reader } from "./reader.js";

const PAGE = { characters: 8000, bytes: 512, headers: 20 };
const OUTCOMES = { aborted: ["bad", "aborted transaction"], unknown: ["warn", "transaction outcome not yet known"] };

const NO_RESULTS = {};

const fileName = ({ topic, partition, offset }) => `${topic}-${partition}-${offset}`;

const VIEWS = {
  Decoded: ({ props }) => jsonTree(props.decoded.json, props.wanted),
  JSON: ({ text, props }) => jsonTree(text, props.wanted),
  Text: ({ text, data, props }) =>
    pagedText(text ?? new TextDecoder().decode(data), PAGE.characters, (part) =>
      h("pre", null, marked(part, props.wanted)),
    ),
  Hex: ({ data }) => {
    // The style sheet shows the width that fits.
    const draw = (start, end) =>
      [8, 16].map((width) => h("pre", { class: `hex-${width}` }, hexDump(data, start, end, width)));
    return h(Paged, { unit: "Bytes", size: PAGE.bytes, total: data.length, draw });
  },
};

/** A key, a value or a header's value that is neither null nor empty. */
class Field extends Component {
  data = toBytes(this.props.base64);
  text = toText(this.data);
  views = [this.props.decoded?.json && "Decoded", isJson(this.text) && "JSON", "Text", "Hex"].filter(Boolean);
  state = { view: this.props.decoded?.json || isReadable(this.text) ? this.views[0] : "Hex" };

  async copy() {
    const text = this.state.view === "Decoded" ? this.props.decoded.json : this.text;
    const isHex = this.state.view === "Hex" || text === null;
    try {
      await navigator.clipboard.writeText(isHex ? toHex(this.data) : text);
      this.setState({ message: isHex ? "Copied as hexadecimal." : "Copied." });
    } catch {
      this.setState({ message: "The browser does not allow copying. Use Save instead." });
    }
  }

  render({ name, base64, file, decoded }, { view, message }) {
    const choose = (one) =>
      button(one, () => this.setState({ view: one, message: null }), { "aria-pressed": one === view });
    return h(
      "div",
      { class: "payload", role: "group", "aria-label": name },
      h(
        "div",
        { class: "tools" },
        h("span", { class: "payload-name" }, h("strong", null, name), " ", quiet(bytes(sizeOf(base64)))),
        h("span", { class: "quiet", role: "status" }, message),
        h(
          "span",
          { class: "tools" },
          this.views.map(choose),
          button("Copy", () => this.copy()),
          button("Save", () => save(file, [this.data])),
        ),
      ),
      decoded?.error && h("p", { class: "quiet" }, `Not decoded: ${decoded.error.message}`),
      decoded?.warning && h("p", null, state("warn", `May be decoded wrongly: ${decoded.warning}`)),
      h("div", { class: "payload-view", key: view }, VIEWS[view](this)),
    );
  }
}

function fields(record, wanted, decoded) {
  // A field chooses its views once, so it is replaced when its decoded form arrives.
  const field = (key, name, base64, pattern) =>
    base64
      ? h(Field, {
          key: `${key} ${Boolean(decoded?.[key]?.json)}`,
          name,
          base64,
          decoded: decoded?.[key],
          wanted: pattern,
          file: `${fileName(record)}-${key}.bin`,
        })
      : h("pre", null, quiet(`${name} ${base64 === "" ? "(empty)" : "(null)"}`));
  const draw = (start, end) =>
    record.headers
      .slice(start, end)
      .map(({ key, value }, i) => field(`header-${start + i}`, `header ${key}`, value, wanted.header));
  return [
    field("key", "key", record.key, wanted.key),
    field("value", "value", record.value, wanted.value),
    h(Paged, { unit: "Headers", size: PAGE.headers, total: record.headers.length, draw }),
  ];
}

const unseen = (text) => h("span", { class: "unseen" }, text);

const offsetLink = ({ topic, partition, offset }) =>
  link([unseen(`partition ${partition}, offset `), count(offset)], "record", { topic, partition, offset });

const payloadColumn = (heading, name) => ({
  name: heading,
  order: (record, decoded) => beginning(record[name], decoded?.[name]),
  cell: (record, wanted, decoded) => preview(record, name, wanted, decoded),
});

/**
 * A column with `order` is sortable, by the number or the text that it returns. A column with `isUsedBy` is shown only
 * if that is true of some record.
 */
const COLUMNS = [
  {
    name: "Time",
    unit: "UTC",
    order: (record) => Number(record.timestampMs),
    cell: ({ timestampMs, outcome }) => [
      wrappable(time(timestampMs).replace(" UTC", "")),
      OUTCOMES[outcome] && h("div", null, state(...OUTCOMES[outcome])),
    ],
  },
  { name: "Partition", order: (record) => record.partition, cell: (record) => record.partition },
  { name: "Offset", order: (record) => Number(record.offset), cell: offsetLink },
  { ...payloadColumn("Key", "key"), isUsedBy: ({ key }) => key !== undefined },
  payloadColumn("Value", "value"),
  {
    name: "Headers",
    isUsedBy: ({ headers }) => headers.length > 0,
    cell: ({ headers }, wanted) => headersPreview(headers, wanted.header),
  },
  { name: "Size", order: (record) => record.size, cell: (record) => bytes(record.size) },
];

const columnClass = ({ name }) => `record-${name.toLowerCase()}`;
const TEXT_ORDER = new Intl.Collator("en", { numeric: true });

function sorted(records, { order }, direction, decodedOf) {
  const sign = direction === "ascending" ? 1 : -1;
  return records
    .map((record) => [order(record, decodedOf(record)), record])
    .sort(([a], [b]) => sign * (typeof a === "string" ? TEXT_ORDER.compare(a, b) : a - b))
    .map(([, record]) => record);
}

class Record extends Component {
  state = { isOpen: this.props.isOpen };

  shouldComponentUpdate({ record, decoded, columns }, { isOpen }) {
    const hasOtherColumns = columns.map(columnClass).join() !== this.props.columns.map(columnClass).join();
    return (
      record !== this.props.record || decoded !== this.props.decoded || isOpen !== this.state.isOpen || hasOtherColumns
    );
  }

  render({ record, wanted, decoded, columns }, { isOpen }) {
    const toggle = button(isOpen ? "Collapse" : "Expand", () => this.setState({ isOpen: !isOpen }), {
      "aria-expanded": isOpen,
    });
    return [
      h(
        "tr",
        null,
        columns.map((column) =>
          h("td", { key: column.name, class: columnClass(column) }, column.cell(record, wanted, decoded)),
        ),
        h("td", { class: "record-toggle" }, h("div", { class: "tools" }, toggle)),
      ),
      isOpen &&
        h(
          "tr",
          { class: "expanded" },
          h(
            "td",
            { colspan: columns.length + 1 },
            h("div", { class: "record-fields" }, fields(record, wanted, decoded)),
          ),
        ),
    ];
  }
}

/** Highlights what `query` searches for, and calls `onVisit` when the user turns to a record. */
export class RecordTable extends Component {
  wanted = patterns(this.props.query ?? {});

  componentDidMount() {
    this.decode();
  }

  componentDidUpdate() {
    this.decode();
  }

  /** Makes one call at a time, for the records that are shown. The update that follows it starts the next. */
  async decode() {
    if (this.isDecoding || this.state.showsBytes) return;
    this.isDecoding = true;
    const hasDecoded = await decodeSome(this.props.records);
    this.isDecoding = false;
    if (hasDecoded) this.forceUpdate();
  }

  decodingTools({ records }, { showsBytes = false }) {
    const error = !showsBytes && registryError(records);
    return h(
      "div",
      { class: "tools decoding" },
      button("Show bytes", () => this.setState({ showsBytes: !showsBytes }), { "aria-pressed": showsBytes }),
      error
        ? state("warn", `Not decoded: ${[error.message, error.hint].filter(Boolean).join("; ")}`)
        : quiet("Downloads use the stored bytes, not the decoded text."),
    );
  }

  /** A click sorts upwards, the next one downwards, and the third restores the order of the search. */
  heading(column) {
    const direction = column === this.state.column ? this.state.direction : undefined;
    const next = direction ? { ascending: "descending" }[direction] : "ascending";
    return h(
      "th",
      { key: column.name, scope: "col", class: columnClass(column), "aria-sort": direction },
      column.order ? button(column.name, () => this.setState({ column, direction: next })) : column.name,
      column.unit && ` (${column.unit})`,
    );
  }

  render({ records, isOpen = false, onVisit }, { column, direction, showsBytes }) {
    if (records.length === 0) return null;
    const decodedOf = (record) => (showsBytes ? null : (record.decoded ?? NO_RESULTS));
    const columns = COLUMNS.filter(({ isUsedBy }) => !isUsedBy || records.some(isUsedBy));
    const row = (record) =>
      h(Record, {
        key: `${record.partition}:${record.offset}`,
        record,
        decoded: decodedOf(record),
        columns,
        isOpen,
        wanted: this.wanted,
      });
    const headings = columns.map((one) => this.heading(one));
    return h(
      "div",
      { class: "card records" },
      records.some(isEncoded) && this.decodingTools(this.props, this.state),
      h(
        "table",
        { "aria-label": "Records" },
        h("thead", null, h("tr", null, headings, h("th", { scope: "col", class: "record-toggle" }, unseen("Fields")))),
        h(
          "tbody",
          { onFocusIn: onVisit, onMouseDown: onVisit },
          (direction ? sorted(records, column, direction, decodedOf) : records).map(row),
        ),
      ),
    );
  }
}

class LinkedRecord extends Component {
  async componentDidMount() {
    const { topic, partition, offset } = this.props;
    try {
      const { records, next } = await new Reader({ topic }).fetch(partition, offset, 1);
      if (Number(records[0]?.offset) !== offset) {
        const cause = next > offset ? "Compaction has removed it, or it is a transaction marker" : "The log ends there";
        throw new Error(`Partition ${partition} has no record at offset ${count(offset)}. ${cause}.`);
      }
      this.setState({ records });
    } catch (error) {
      this.setState({ error });
    }
  }

  render({ topic, partition, offset }, { records, error }) {
    return [
      h(
        "p",
        { class: "row" },
        link("Browse from here", "records", { topic, partition, from: "offset", at: offset }),
        link("Who wrote it?", "writer", { topic, partition, offset }),
        link("Topic details", "topic", { topic, tab: "details" }),
        records && button("Download", () => save(`${fileName(records[0])}.jsonl`, jsonLines(records))),
      ),
      h("div", { role: "alert" }, error && failure(error)),
      records ? h(RecordTable, { records, isOpen: true }) : !error && quiet("Loading…"),
    ];
  }
}

export const recordPage = ({ topic, partition = "", offset = "" }) =>
  h(LinkedRecord, { topic, partition: parseWhole("partition", partition), offset: parseWhole("offset", offset) });
