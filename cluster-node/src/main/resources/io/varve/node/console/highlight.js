// SPDX-License-Identifier: Apache-2.0
// Marks the text that a search has matched, and where its lines may wrap. The node decides which records match; these
// patterns follow its rules.
import { h } from "./preact.js";

/** The limit per text, so that a search for a single letter cannot make the document large. */
const MAX_MARKS = 50;
const JSON_ESCAPES = { '"': '"', "\\": "\\", "/": "/", "\b": "b", "\f": "f", "\n": "n", "\r": "r", "\t": "t" };

/** The separators after which a line may end. A comma between the groups of a number's digits is not one. */
const SEPARATORS = /":|[;|&=]|,(?!\d{3}(?:,\d{3}){0,3}(?!,?\d))/g;

/** A browser would wrap a date or an exponent after its hyphen. */
const HYPHENATED = /(\d{4}-\d\d-\d\d|\de-\d)/i;

const literal = (text) => Array.from(text, (one) => `\\u{${one.codePointAt(0).toString(16)}}`).join("");

function unicodeEscape(character) {
  const digits = (unit) =>
    unit
      .charCodeAt(0)
      .toString(16)
      .padStart(4, "0")
      .replace(/[a-f]/g, (digit) => `[${digit}${digit.toUpperCase()}]`);
  return character.replace(/[\s\S]/g, (unit) => `\\\\u${digits(unit)}`);
}

/** The ways to write a character in JSON. No text matches two of them, so the pattern never backtracks far. */
function inJson(character, matchCase) {
  const cases = new Set(matchCase ? [character] : [character, character.toLowerCase(), character.toUpperCase()]);
  const ways = [
    character !== "\\" && literal(character),
    JSON_ESCAPES[character] && literal(`\\${JSON_ESCAPES[character]}`),
    ...[...cases].map(unicodeEscape),
  ];
  return `(?:${ways.filter(Boolean).join("|")})`;
}

function spellings(text, matchCase) {
  const parts = matchCase ? [...text] : text.replace(/ß/giu, "ss").match(/ss|./gisu);
  const source = (write) => parts.map((part) => (/^ss$/i.test(part) ? `(?:ss|${write("ß")})` : write(part))).join("");
  return [source((one) => inJson(one, matchCase)), source(literal)];
}

function pattern(text, matchCase) {
  if (!text) return null;
  // Decoded JSON has no space after a field's name.
  const texts = [...new Set([text, text.replaceAll('": ', '":')])];
  return new RegExp(texts.flatMap((one) => spellings(one, matchCase)).join("|"), matchCase ? "gu" : "giu");
}

/** Returns the pattern for the key, the value and a header of a query of the records page, or null if it has none. */
export const patterns = ({ key, keyContains, valueContains, headerContains, matchCase }) => ({
  key: key ? pattern(key, true) : pattern(keyContains, matchCase),
  value: pattern(valueContains, matchCase),
  header: pattern(headerContains, matchCase),
});

const unbroken = (text) =>
  text.split(HYPHENATED).map((part, i) => (i % 2 ? h("span", { class: "unbroken" }, part) : part));

/** Compact JSON has no spaces, so without `wbr` elements a browser would wrap it inside its numbers and words. */
export function wrappable(text) {
  const parts = [];
  let at = 0;
  for (const match of text.matchAll(SEPARATORS)) {
    const end = match.index + match[0].length;
    parts.push(unbroken(text.slice(at, end)), h("wbr"));
    at = end;
  }
  return [...parts, unbroken(text.slice(at))];
}

/** Returns wrappable text in which the matches are `mark` elements. */
export function marked(text, wanted) {
  if (!wanted) return wrappable(text);
  const parts = [];
  let at = 0;
  for (const match of text.matchAll(wanted)) {
    parts.push(wrappable(text.slice(at, match.index)), h("mark", null, wrappable(match[0])));
    at = match.index + match[0].length;
    if (parts.length >= 2 * MAX_MARKS) break;
  }
  return [...parts, wrappable(text.slice(at))];
}
