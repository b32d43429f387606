// SPDX-License-Identifier: Apache-2.0
// Decodes keys and values, which the API sends in Base64 and omits if they are null.
export const sizeOf = (base64 = "") => (base64.length / 4) * 3 - /=*$/.exec(base64.slice(-2))[0].length;

export function toBytes(base64) {
  const binary = atob(base64);
  const data = new Uint8Array(binary.length);
  for (let i = 0; i < data.length; i++) data[i] = binary.charCodeAt(i);
  return data;
}

/** Returns null unless the bytes are UTF-8. A byte order mark is kept, and a prefix may end within a character. */
export function toText(data, isPrefix = false) {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(data, { stream: isPrefix });
  } catch {
    return null;
  }
}

/** Binary formats can be valid UTF-8, but then they have control characters. */
export const isReadable = (text) => text !== null && !/[^\P{Cc}\t\n\r]/u.test(text);

export const toHex = (data) => Array.from(data, (byte) => byte.toString(16).padStart(2, "0")).join(" ");

/** Lines of an offset, `width` bytes and their ASCII characters. */
export function hexDump(data, start, end, width) {
  const lines = [];
  for (let at = start; at < end; at += width) {
    const line = data.subarray(at, at + width);
    const ascii = String.fromCharCode(...line).replace(/[^ -~]/g, ".");
    lines.push(`${at.toString(16).padStart(6, "0")}  ${toHex(line).padEnd(3 * width)} ${ascii}`);
  }
  return lines.join("\n");
}
