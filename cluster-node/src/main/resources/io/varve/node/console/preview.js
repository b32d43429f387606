// SPDX-License-Identifier: Apache-2.0
// The short forms of a record's key, value and headers, for a row of the table.
import { plural } from "./controls.js";
import { hasSchema, schemaOf } from "./decode.js";
import { marked, wrappable } from "./highlight.js";
import { quiet, state } from "./parts.js";
import { isReadable, toBytes, toHex, toText } from "./payload.js";
import { h } from "./preact.js";

const PREVIEW = { base64: 320, characters: 240, beforeMatch: 40, hexBytes: 32, headers: 3, headerName: 80 };

const wholeText = (base64 = "") => new TextDecoder().decode(toBytes(base64));
const oneLine = (text) => text.replace(/\s*\n\s*/g, " ");

/** The beginning of a key or a value, by which it is sorted. */
export const beginning = (base64 = "", decoded = {}) =>
  decoded.json?.slice(0, PREVIEW.characters) || wholeText(base64.slice(0, PREVIEW.base64));

/** Returns the text around the first match, wherever that is, or null if there is none. */
function excerpt(text, wanted) {
  const at = wanted ? text.search(wanted) : 0;
  if (at < 0) return null;
  // An excerpt never ends between the halves of a surrogate pair.
  const edge = (index) => (text.codePointAt(index - 1) > 0xffff ? index + 1 : index);
  const start = at < PREVIEW.characters / 2 ? 0 : edge(at - PREVIEW.beforeMatch);
  const end = edge(start + PREVIEW.characters);
  const part = oneLine(text.slice(start, end)).replace(/[^\P{Cc}\t]/gu, "\ufffd");
  return [start > 0 && "…", marked(part, wanted), end < text.length && "…"];
}

/** Decodes only what it shows. */
function prefix(base64) {
  if (!base64) return quiet(base64 === "" ? "(empty)" : "(null)");
  const isPrefix = base64.length > PREVIEW.base64;
  const data = toBytes(base64.slice(0, PREVIEW.base64));
  const text = toText(data, isPrefix);
  return isReadable(text)
    ? [wrappable(oneLine(text)), isPrefix && "…"]
    : [quiet("(hex) "), toHex(data.subarray(0, PREVIEW.hexBytes)), data.length > PREVIEW.hexBytes && "…"];
}

const bytesPreview = (base64, wanted) =>
  h("pre", null, (wanted && excerpt(wholeText(base64), wanted)) || prefix(base64));

/** `name` is "key" or "value". `decoded` has the results so far, and is null if the user wants bytes. */
export function preview(record, name, wanted, decoded) {
  if (!decoded || !hasSchema(record, name)) return bytesPreview(record[name], wanted[name]);
  // A match in the stored bytes does not wait for the registry.
  if (!decoded[name])
    return h("pre", null, (wanted[name] && excerpt(wholeText(record[name]), wanted[name])) || quiet("(decoding…)"));
  const { json, warning } = decoded[name];
  const schema = schemaOf(decoded[name]);
  return json
    ? [
        h("pre", null, excerpt(json, wanted[name]) ?? excerpt(json, null)),
        warning && state("warn", "may be wrong "),
        schema,
      ]
    : [bytesPreview(record[name], wanted[name]), schema && [quiet("not decodable with "), schema]];
}

/** Headers that match come first. */
export function headersPreview(headers, wanted) {
  const name = (text) => (text.length > PREVIEW.headerName ? `${text.slice(0, PREVIEW.headerName)}…` : text);
  const matching = new Map();
  for (const header of wanted ? headers : []) {
    const found = matching.size < PREVIEW.headers && excerpt(`${header.key}=${wholeText(header.value)}`, wanted);
    if (found) matching.set(header, found);
  }
  return [
    [...new Set([...matching.keys(), ...headers.slice(0, PREVIEW.headers)])]
      .slice(0, PREVIEW.headers)
      .map((header) =>
        h("pre", null, matching.get(header) ?? [wrappable(`${name(header.key)}=`), prefix(header.value)]),
      ),
    headers.length > PREVIEW.headers && quiet(plural(headers.length - PREVIEW.headers, "more header")),
  ];
}
