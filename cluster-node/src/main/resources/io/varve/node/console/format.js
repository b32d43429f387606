// SPDX-License-Identifier: Apache-2.0
// Numbers and bytes for people, and what people type. The API says -1 for what it does not know.
const UNKNOWN = "–";
const isKnown = (value) => value !== null && Number(value) >= 0;
const short = (value) => value.toLocaleString("en", { maximumSignificantDigits: 3 });

function scaled(value, units) {
  if (!isKnown(value)) return UNKNOWN;
  const [unit, size] = Object.entries(units).findLast(([, size], i) => i === 0 || Number(value) >= size);
  return `${short(Number(value) / size)} ${unit}`;
}

export const count = (value) => (isKnown(value) ? BigInt(value).toLocaleString("en") : UNKNOWN);
export const bytes = (value) => scaled(value, { B: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30, TiB: 2 ** 40 });
export const rate = (value) => (isKnown(value) ? `${bytes(value)}/s` : UNKNOWN);
export const frequency = (value) => (isKnown(value) ? `${short(value)}/s` : UNKNOWN);
const MILLIS = { ms: 1, s: 1e3, min: 6e4, h: 36e5, d: 864e5 };
export const duration = (millis) => scaled(millis, MILLIS);

/** Not known if a part is not. */
export const sum = (values) => (values.every(isKnown) ? values.reduce((all, one) => all + Number(one), 0) : -1);

/** NODE_STATUS_SHUTTING_DOWN is "shutting down". */
export const word = (constant) =>
  constant
    .replace(/^.*?_(STATUS|STATE|SESSION_STATE|SESSION)_/, "")
    .replaceAll("_", " ")
    .toLowerCase();

export function time(millis) {
  if (millis < 0) return "no timestamp";
  return new Date(Number(millis)).toJSON()?.replace("T", " ").replace("Z", " UTC") ?? `${millis} ms after 1970`;
}

export const toBase64 = (text) =>
  btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(""));

/** Text if it is some, else hexadecimal. */
export function decoded(base64) {
  const data = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
  try {
    const text = new TextDecoder("utf-8", { fatal: true }).decode(data);
    if (!text.includes("\0")) return { text, size: data.length };
  } catch {
    // Not UTF-8.
  }
  return {
    text: Array.from(data, (byte) => byte.toString(16).padStart(2, "0")).join(" "),
    size: data.length,
    isHex: true,
  };
}

export function parseWhole(what, typed) {
  const text = typed.trim();
  const number = Number(text.replace(/\D/g, ""));
  if (/^(\d+|\d{1,3}([,._'\s]\d{3})+)$/.test(text) && Number.isSafeInteger(number)) return number;
  throw new Error(`"${typed}" is not a valid ${what}. Enter a whole number, 0 or greater.`);
}

/** Milliseconds since 1970. UTC unless it names a zone, as the times that are shown. */
export function parseTime(typed) {
  const text = typed.trim().toLowerCase().replace(/^@/, "");
  if (/^-?(\s*\d+\s*(ms|s|min|m|h|d))+( ago)?$/.test(text)) {
    const parts = [...text.matchAll(/(\d+)\s*([a-z]+)/g)];
    return Date.now() - sum(parts.map(([, number, unit]) => number * (MILLIS[unit] ?? MILLIS.min)));
  }
  const [, day, clock = "00:00", zone = "Z"] =
    /^(\d{4}-\d\d-\d\d)(?:(?:t|\s+)(\d\d:[\d:.,]+))?\s*(?:z|utc|([+-]\d\d:?\d\d))?$/.exec(text) ?? [];
  const millis = Date.parse(`${day}T${clock.replace(",", ".")}${zone}`);
  // Browsers make 2 March of 30 February.
  if (!Number.isNaN(millis) && new Date(day).toJSON()?.startsWith(day)) return millis;
  throw new Error(`"${typed}" is not a valid time. Enter 2026-01-31 12:00 for UTC, 2026-01-31T13:00+01:00, or -15m.`);
}
