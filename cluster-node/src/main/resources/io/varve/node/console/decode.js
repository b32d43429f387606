// SPDX-License-Identifier: Apache-2.0
// Lets the node decode keys and values that carry a schema id. The JSON stays text, so that numbers keep their digits.
import { attempt } from "./api.js";
import { sum } from "./format.js";
import { link } from "./parts.js";
import { fitting, LIST_BYTES } from "./reader.js";

/** The sizes are those of Base64. The node refuses a request of more than 2 MiB. */
const BATCH = { values: 500, size: 256 << 10, largestValue: 2_000_000 };
const FIELDS = ["key", "value"];
const TOO_LARGE = { error: { message: "it is too large for the console; use varve consume --decode" } };
const LIST_IS_FULL = { error: { message: "this list holds too much decoded text; open the record by its offset" } };

/** A zero byte and a positive id. Small 64-bit integers also begin with a zero byte, but would have the id 0. */
function hasSchemaId(base64 = "") {
  const start = atob(base64.slice(0, 8));
  return start.length >= 5 && start[0] === "\0" && start[1] < "\x80" && !start.startsWith("\0\0\0\0\0");
}

const schemaHeader = (record, name) =>
  record.headers.findLast(({ key, value }) => key === `__${name}_schema_id` && value !== undefined);

/** `name` is "key" or "value". */
export const hasSchema = (record, name) =>
  record[name] !== undefined && (schemaHeader(record, name) !== undefined || hasSchemaId(record[name]));

export const isEncoded = (record) => FIELDS.some((name) => hasSchema(record, name));

function encoded({ record, name }) {
  const header = schemaHeader(record, name);
  return header ? btoa(atob(header.value) + atob(record[name])) : record[name];
}
export const schemaLink = (id) => link(`schema ${id}`, "schema", { id });

/** Returns the link to the schema of a `DecodedValue`, if the registry has that schema. */
export const schemaOf = ({ id, type } = {}) => type && type !== "SCHEMA_TYPE_UNSPECIFIED" && schemaLink(id);

async function resultsOf(pending, heldCharacters) {
  if (heldCharacters > LIST_BYTES) return pending.map(() => LIST_IS_FULL);
  if (pending[0].size > BATCH.largestValue) return [TOO_LARGE];
  const batch = fitting(pending, BATCH.values, BATCH.size).map(encoded);
  const { values, error } = await attempt("DecodeValues", { values: batch });
  return error ? pending.map(() => ({ error, hasCallFailed: true })) : values;
}

/**
 * Decodes the next batch with at most one call, and returns false if nothing was left. It replaces `decoded` of each
 * record with an object that has a `DecodedValue` as its `key`, its `value` or both.
 */
export async function decodeSome(records, names = FIELDS) {
  const all = records.flatMap((record) => names.map((name) => ({ record, name, size: record[name]?.length })));
  const pending = all.filter(({ record, name }) => !record.decoded?.[name] && hasSchema(record, name));
  if (pending.length === 0) return false;
  const held = sum(all.map(({ record, name }) => record.decoded?.[name]?.json?.length ?? 0));
  for (const [i, result] of (await resultsOf(pending, held)).entries()) {
    const { record, name } = pending[i];
    record.decoded = { ...record.decoded, [name]: result };
  }
  return true;
}

/** Returns why the registry could not be asked, if that happened to one of the records. */
export const registryError = (records) =>
  records.flatMap(({ decoded = {} }) => Object.values(decoded)).find((one) => one.hasCallFailed)?.error;
