// SPDX-License-Identifier: Apache-2.0
// The action that produces one record.
import { attempt, call } from "./api.js";
import { area, change, choice, columns, sendable } from "./dialog.js";
import { count, parseTime, parseWhole, toBase64 } from "./format.js";
import { field, link, withCommands } from "./parts.js";
import { Component, h } from "./preact.js";

const NULL = "Null (tombstone)";
const SCHEMA = "Schema (JSON input)";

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

/** `what` is "key" or "value". The fields follow the type of the subject's latest version. */
class SchemaFields extends Component {
  componentDidMount() {
    this.find(`${this.props.topic}-${this.props.what}`);
  }

  async find(subject) {
    this.subject = subject;
    const { version } = await attempt("GetSchemaVersion", { subject });
    if (this.subject === subject) this.setState({ type: version?.schema.type });
  }

  render({ topic, what }, { type }) {
    const onChange = ({ target }) => this.find(target.value.trim());
    return [
      columns(
        field(`Subject of the ${what}`, {
          name: `${what}Subject`,
          defaultValue: `${topic}-${what}`,
          required: true,
          onChange,
        }),
        field(`Version for the ${what}`, { name: `${what}Version`, placeholder: "latest", inputmode: "numeric" }),
        (!type || type === "SCHEMA_TYPE_PROTOBUF") &&
          field(`Protobuf message of the ${what}`, { name: `${what}Message`, placeholder: "the first" }),
      ),
      type === "SCHEMA_TYPE_JSON" &&
        h(
          "p",
          { class: "quiet" },
          withCommands(
            "A JSON Schema is not evaluated here, so any JSON is accepted. `varve produce --schema` evaluates it.",
          ),
        ),
    ];
  }
}

async function withSchema(what, typed) {
  const version = typed[`${what}Version`];
  const request = {
    subject: typed[`${what}Subject`].trim(),
    version: /^\s*(latest)?\s*$/i.test(version) ? 0 : parseWhole("version", version),
    messageType: typed[`${what}Message`]?.trim(),
    values: [typed[what]],
  };
  const [{ value, error }] = (await call("EncodeValues", sendable(what, request, "Use varve produce."))).values;
  if (error) throw new Error(`The ${what} cannot be encoded: ${error.message}.`);
  return value;
}

/** `what` is "key" or "value". */
async function encoded(what, typed) {
  const format = typed[`${what}Format`];
  if (format === SCHEMA) return withSchema(what, typed);
  try {
    return FORMATS[format](typed[what]);
  } catch (error) {
    throw new Error(`The ${what} is not valid ${format}: ${error.message}.`);
  }
}

function header(line) {
  const split = line.indexOf("=");
  if (split < 0) throw new Error(`The header "${line}" has no equals sign. Write one NAME=VALUE on each line.`);
  return { key: line.slice(0, split).trim(), value: toBase64(line.slice(split + 1)) };
}

const formats = (...more) => [...Object.keys(FORMATS), SCHEMA, ...more].map((name) => [name, name]);

export const produceRecord = ({ topic, partition = "" }) => ({
  title: `Produce to ${topic}`,
  verb: "Produce",
  staysOpen: true,
  fields: (_data, typed) => [
    field("Key", { name: "key", placeholder: "no key" }),
    area("Value", { name: "value", rows: 6, disabled: typed.valueFormat === NULL }),
    columns(choice("Key format", "keyFormat", formats()), choice("Value format", "valueFormat", formats(NULL))),
    typed.keyFormat === SCHEMA && h(SchemaFields, { topic, what: "key" }),
    typed.valueFormat === SCHEMA && h(SchemaFields, { topic, what: "value" }),
    area("Headers, one NAME=VALUE on each line", { name: "headers", rows: 2 }),
    columns(
      field("Partition", { name: "partition", placeholder: "by key" }),
      field("Timestamp (UTC)", { name: "timestamp", placeholder: "now" }),
    ),
  ],
  async run(typed) {
    const record = {
      keyBytes: typed.key ? await encoded("key", typed) : undefined,
      valueBytes: typed.valueFormat === NULL ? undefined : await encoded("value", typed),
      headers: typed.headers
        .split(/\r?\n/)
        .filter((line) => line.trim())
        .map(header),
      timestampMs: typed.timestamp.trim() ? parseTime(typed.timestamp) : undefined,
    };
    sendable("encoded record", record, "Use varve produce.");
    // The partition that the page shows is no reason to separate a key from its other records.
    const chosen = typed.partition.trim() || (!typed.key && /^\d+$/.test(partition) ? partition : "");
    const wanted = chosen ? parseWhole("partition", chosen) : undefined;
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
