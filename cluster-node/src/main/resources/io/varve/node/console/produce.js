// SPDX-License-Identifier: Apache-2.0
// The action that produces one record.
import { change, choice, columns } from "./dialog.js";
import { count, parseTime, parseWhole, toBase64 } from "./format.js";
import { field, link } from "./parts.js";
import { h } from "./preact.js";

/** The node refuses a request of more than 2 MiB without reading it, which a browser reports as a lost connection. */
const REQUEST_BYTES = 2_000_000;
const NULL = "Null (tombstone)";

/** Each returns Base64, or throws. */
const FORMATS = {
  Text: toBase64,
  JSON(text) {
    JSON.parse(text); // The text is sent as typed, because parsing rounds large numbers.
    return toBase64(text);
  },
  Hex(text) {
    const digits = text.replace(/\b0x|[\s:]/gi, "");
    if (digits.length % 2 || /[^\da-f]/i.test(digits)) throw new Error("write two digits for each byte, such as ff 00");
    return btoa(digits.replace(/../g, (pair) => String.fromCharCode(Number.parseInt(pair, 16))));
  },
  Base64(text) {
    try {
      return btoa(atob(text.replaceAll("-", "+").replaceAll("_", "/")));
    } catch {
      throw new Error("check its characters and its length");
    }
  },
};

function encoded(what, format, text) {
  try {
    return FORMATS[format](text);
  } catch (error) {
    throw new Error(`The ${what} is not valid ${format}: ${error.message}.`);
  }
}

function header(line) {
  const split = line.indexOf("=");
  if (split < 0) throw new Error(`The header "${line}" has no equals sign. Write one NAME=VALUE on each line.`);
  return { key: line.slice(0, split).trim(), value: toBase64(line.slice(split + 1)) };
}

const area = (label, attributes) =>
  h("label", null, label, h("textarea", { autocapitalize: "off", spellcheck: false, ...attributes }));
const formats = (...more) => [...Object.keys(FORMATS), ...more].map((name) => [name, name]);

export const produceRecord = ({ topic, partition = "" }) => ({
  title: `Produce to ${topic}`,
  verb: "Produce",
  staysOpen: true,
  fields: (_data, typed) => [
    field("Key", { name: "key", placeholder: "no key" }),
    area("Value", { name: "value", rows: 6, disabled: typed.valueFormat === NULL }),
    columns(choice("Key format", "keyFormat", formats()), choice("Value format", "valueFormat", formats(NULL))),
    area("Headers, one NAME=VALUE on each line", { name: "headers", rows: 2 }),
    columns(
      field("Partition", {
        name: "partition",
        placeholder: "by key",
        defaultValue: /^\d+$/.test(partition) ? partition : "",
      }),
      field("Timestamp (UTC)", { name: "timestamp", placeholder: "now" }),
    ),
  ],
  async run(typed) {
    const record = {
      keyBytes: typed.key ? encoded("key", typed.keyFormat, typed.key) : undefined,
      valueBytes: typed.valueFormat === NULL ? undefined : encoded("value", typed.valueFormat, typed.value),
      headers: typed.headers
        .split(/\r?\n/)
        .filter((line) => line.trim())
        .map(header),
      timestampMs: typed.timestamp.trim() ? parseTime(typed.timestamp) : undefined,
    };
    const { size } = new Blob([JSON.stringify(record)]);
    if (size > REQUEST_BYTES)
      throw new Error(
        `The encoded record has ${count(size)} bytes, and the console's limit is ${count(REQUEST_BYTES)}. Use varve produce.`,
      );
    const wanted = typed.partition.trim() ? parseWhole("partition", typed.partition) : undefined;
    const stored = await change("Append", { topic, partition: wanted, records: [record] });
    dispatchEvent(new Event("produced"));
    const position = { topic, partition: stored.partition, from: "offset", at: stored.baseOffset };
    return {
      message: [
        `Produced to ${topic}:${stored.partition} at offset ${count(stored.baseOffset)}. `,
        link("Show the record", "records", position),
      ],
    };
  },
});
