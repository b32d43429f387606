// SPDX-License-Identifier: Apache-2.0
// Formats numbers and bytes, and parses user input. The API returns -1 for an unknown value.
const UNKNOWN = "–";
const isKnown = (value) => value !== null && Number(value) >= 0;
const short = (value) => value.toLocaleString("en", { maximumSignificantDigits: 3 });

function scaled(value, units) {
  if (!isKnown(value)) return UNKNOWN;
  const [unit, size] = Object.entries(units).findLast(([, size], i) => i === 0 || Number(value) >= size);
  return `${short(Number(value) / size)} ${unit}`;
}

export const count = (value) => (isKnown(value) ? BigInt(value).toLocaleString("en") : UNKNOWN);
export const counted = (number, noun) => `${count(number)} ${noun}${number === 1 ? "" : "s"}`;
export const bytes = (value) => scaled(value, { B: 1, KiB: 2 ** 10, MiB: 2 ** 20, GiB: 2 ** 30, TiB: 2 ** 40 });
export const rate = (value) => (isKnown(value) ? `${bytes(value)}/s` : UNKNOWN);
export const frequency = (value) => (isKnown(value) ? `${short(value)}/s` : UNKNOWN);
const MILLIS = { ms: 1, s: 1e3, min: 6e4, h: 36e5, d: 864e5 };
export const duration = (millis) => scaled(millis, MILLIS);

const CONFIG_UNITS = {
  ms: { d: 864e5, h: 36e5, m: 6e4, s: 1e3 },
  bytes: { TiB: 2 ** 40, GiB: 2 ** 30, MiB: 2 ** 20, KiB: 2 ** 10 },
};

/** Writes a config's value with the largest unit that keeps it exact. */
export function withUnit(name, value) {
  const units = value > 0 && Number.isSafeInteger(Number(value)) && CONFIG_UNITS[name.split(".").at(-1)];
  const [unit, size] = Object.entries(units || {}).find(([, size]) => value % size === 0) ?? [];
  return unit ? `${value / size}${unit}` : value;
}

/** The sum is unknown if any of its terms is. */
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

/** Formats bytes as text if they are text, and otherwise as hexadecimal. */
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

/** The node takes a plain number as milliseconds, as Kafka does, so only the page can catch a forgotten unit. */
export function requireRetentionUnit(configs) {
  const typed = configs["retention.ms"]?.trim() ?? "";
  if (!/^0*[1-9]\d{0,2}$/.test(typed)) return configs;
  throw new Error(
    `retention.ms ${typed} has no unit, so records would be deleted after ${typed} ms. Enter ${typed}d for days, ${typed}h for hours, or ${typed}ms for milliseconds.`,
  );
}

const TYPED_MILLIS = { ...MILLIS, ns: 1e-6, us: 1e-3, µs: 1e-3, μs: 1e-3, m: MILLIS.min, w: 7 * MILLIS.d };

/** Returns NaN for other text. As in the CLI, "M" is refused, because it could mean minutes or months. */
function parseSpan(text) {
  let millis = 0;
  const rest = text.replace(/(\d+(?:_\d+)*(?:\.\d+)?)\s*(\p{L}+)\s*/gu, (_part, number, unit) => {
    millis += number.replaceAll("_", "") * TYPED_MILLIS[unit === "M" ? unit : unit.toLowerCase()];
    return "";
  });
  return text && !rest ? Math.floor(millis) : Number.NaN;
}

/** The number of digits tells seconds from milliseconds, microseconds and nanoseconds. */
function parseEpoch(digits) {
  const nanos = digits.length % 3 < 2 && { 3: 1e9, 4: 1e6, 5: 1e3, 6: 1 }[Math.floor(digits.length / 3)];
  return nanos ? Number((BigInt(digits) * BigInt(nanos) + 999_999n) / 1_000_000n) : Number.NaN;
}

function parseDate(text) {
  const [, day, clock = "00:00", hours = "+00", minutes = "00"] =
    /^(\d{4}-\d\d-\d\d)(?:(?:t|\s+)(\d\d:[\d:.,]+))?\s*(?:z|utc|([+-]\d\d)(?::?(\d\d))?)?$/i.exec(text) ?? [];
  // Browsers parse 30 February as a day in March.
  if (!new Date(day).toJSON()?.startsWith(day)) return Number.NaN;
  return Date.parse(`${day}T${clock.replace(",", ".")}${hours}:${minutes}`) + (/[.,]\d{3}0*[1-9]/.test(clock) ? 1 : 0);
}

/** Reads the CLI's spellings of a time, as milliseconds since 1970. A time without a zone is UTC. */
export function parseTime(typed) {
  const text = typed.trim().replace(/^@\s*/, "");
  if (/^now$/i.test(text)) return Date.now();
  const readings = /^\d+$/.test(text)
    ? [parseEpoch(text)]
    : [parseDate(text), Date.now() - parseSpan(text.replace(/^-\s*| ago$/gi, ""))];
  const millis = readings.find(Number.isSafeInteger);
  if (millis !== undefined) return millis;
  throw new Error(`"${typed}" is not a valid time. Enter 2026-01-31 12:00 for UTC, 2026-01-31T13:00+01:00, or -15m.`);
}
