// SPDX-License-Identifier: Apache-2.0
// One record: a preview in a list, its fields as JSON, text or bytes, and the page that a link to it opens.
import { button, Paged, pagedText, plural } from "./controls.js";
import { jsonLines, save } from "./download.js";
import { bytes, count, parseWhole, time } from "./format.js";
import { isJson, jsonTree } from "./json.js";
import { failure, link, quiet, state } from "./parts.js";
import { hexDump, isReadable, sizeOf, toBytes, toHex, toText } from "./payload.js";
import { Component, h } from "./preact.js";
import { Reader } from "./reader.js";

const PREVIEW = { base64: 320, hexBytes: 32, headers: 3, headerName: 80 };
const PAGE = { characters: 8000, bytes: 512, headers: 20 };
const OUTCOMES = { aborted: ["bad", "aborted transaction"], unknown: ["warn", "transaction outcome not yet known"] };

const fileName = ({ topic, partition, offset }) => `${topic}-${partition}-${offset}`;

/** Decodes only what it shows. */
function preview(name, base64) {
  const label = quiet(`${name} `);
  if (!base64) return h("pre", null, label, quiet(base64 === "" ? "(empty)" : "(null)"));
  const isPrefix = base64.length > PREVIEW.base64;
  const data = toBytes(base64.slice(0, PREVIEW.base64));
  const text = toText(data, isPrefix);
  return isReadable(text)
    ? h("pre", null, label, text.replace(/\s*\n\s*/g, " "), isPrefix && "…")
    : h(
        "pre",
        null,
        label,
        quiet("(hex) "),
        toHex(data.subarray(0, PREVIEW.hexBytes)),
        data.length > PREVIEW.hexBytes && "…",
      );
}

function previews({ key, value, headers }) {
  const name = (text) => (text.length > PREVIEW.headerName ? `${text.slice(0, PREVIEW.headerName)}…` : text);
  return [
    key !== undefined && preview("key", key),
    preview("value", value),
    headers.slice(0, PREVIEW.headers).map((header) => preview(`header ${name(header.key)}`, header.value)),
    headers.length > PREVIEW.headers && quiet(plural(headers.length - PREVIEW.headers, "more header")),
  ];
}

const VIEWS = {
  JSON: ({ text }) => jsonTree(text),
  Text: ({ text, data }) =>
    pagedText(text ?? new TextDecoder().decode(data), PAGE.characters, (part) => h("pre", null, part)),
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
  views = Object.keys(VIEWS).filter((view) => view !== "JSON" || isJson(this.text));
  state = { view: isReadable(this.text) ? this.views[0] : "Hex" };

  async copy() {
    const isHex = this.state.view === "Hex" || this.text === null;
    try {
      await navigator.clipboard.writeText(isHex ? toHex(this.data) : this.text);
      this.setState({ message: isHex ? "Copied as hexadecimal." : "Copied." });
    } catch {
      this.setState({ message: "The browser does not allow copying. Use Save instead." });
    }
  }

  render({ name, base64, file }, { view, message }) {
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
      h("div", { class: "payload-view", key: view }, VIEWS[view](this)),
    );
  }
}

function fields(record) {
  const field = (key, name, base64) =>
    base64 ? h(Field, { key, name, base64, file: `${fileName(record)}-${key}.bin` }) : preview(name, base64);
  const draw = (start, end) =>
    record.headers.slice(start, end).map(({ key, value }, i) => field(`header-${start + i}`, `header ${key}`, value));
  return [
    field("key", "key", record.key),
    field("value", "value", record.value),
    h(Paged, { unit: "Headers", size: PAGE.headers, total: record.headers.length, draw }),
  ];
}

class Record extends Component {
  state = { isOpen: this.props.isOpen };

  shouldComponentUpdate({ record }, { isOpen }) {
    return record !== this.props.record || isOpen !== this.state.isOpen;
  }

  render({ record }, { isOpen }) {
    const { topic, partition, offset } = record;
    return h(
      "li",
      { class: isOpen ? "card expanded" : "card" },
      h(
        "div",
        null,
        h("p", null, link(`partition ${partition}, offset ${count(offset)}`, "record", { topic, partition, offset })),
        quiet(`${time(record.timestampMs)} · ${bytes(record.size)}`),
        OUTCOMES[record.outcome] && h("p", null, state(...OUTCOMES[record.outcome])),
      ),
      h(
        "div",
        { class: "tools" },
        button(isOpen ? "Collapse" : "Expand", () => this.setState({ isOpen: !isOpen }), { "aria-expanded": isOpen }),
      ),
      h("div", { class: "record-fields" }, isOpen ? fields(record) : previews(record)),
    );
  }
}

export const recordList = (records, { isOpen = false, ...attributes } = {}) =>
  h(
    "ol",
    { class: "records", ...attributes },
    records.map((record) => h(Record, { key: `${record.partition}:${record.offset}`, record, isOpen })),
  );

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
        link("Topic details", "topic", { topic }),
        records && button("Download", () => save(`${fileName(records[0])}.jsonl`, jsonLines(records))),
      ),
      h("div", { role: "alert" }, error && failure(error)),
      records ? recordList(records, { isOpen: true }) : !error && quiet("Loading…"),
    ];
  }
}

export const recordPage = ({ topic, partition = "", offset = "" }) =>
  h(LinkedRecord, { topic, partition: parseWhole("partition", partition), offset: parseWhole("offset", offset) });
