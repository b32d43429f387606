// SPDX-License-Identifier: Apache-2.0
// JSON as a foldable tree. It shows slices of the source, because parsed values would lose the digits of large
// numbers, duplicate keys and the order of numeric keys.
import { Paged, pagedText, plural } from "./controls.js";
import { marked } from "./highlight.js";
import { Component, h } from "./preact.js";

const PAGE_MEMBERS = 100;
const PAGE_CHARACTERS = 1000;
/** A document up to this size starts unfolded, down to this depth. */
const UNFOLDED = { characters: 8000, depth: 8 };

/** Whether the text is a JSON object or array. */
export function isJson(text) {
  try {
    return /^\s*[[{]/.test(text) && Boolean(JSON.parse(text));
  } catch {
    return false;
  }
}

/** Splits a valid object or array into the sources of its members, each with its name in an object. */
function split(source) {
  const members = [];
  let depth = 0;
  let start = 1;
  let name;
  for (let at = 1; at < source.length; at++) {
    const character = source[at];
    if (character === '"') {
      for (at++; source[at] !== '"'; at++) if (source[at] === "\\") at++;
    } else if (character === "{" || character === "[") {
      depth++;
    } else if (depth > 0) {
      if (character === "}" || character === "]") depth--;
    } else if (":,}]".includes(character)) {
      const part = source.slice(start, at).trim();
      if (character === ":") name = part;
      else members.push({ name, source: part });
      start = at + 1;
    }
  }
  return members;
}

function token(text, kind, wanted) {
  const draw = (part) => h("span", { class: `json-${kind}` }, marked(part, wanted));
  return text.length > PAGE_CHARACTERS ? pagedText(text, PAGE_CHARACTERS, draw) : draw(text);
}

class Member extends Component {
  state = { isOpen: this.props.levels > 0 };

  render({ name, source, comma, levels, wanted }, { isOpen }) {
    const label = name && [token(name, "name", wanted), ": "];
    if (!/^[[{]\s*[^\s\]}]/.test(source))
      return h(
        "div",
        { class: "json-line" },
        label,
        token(source, source[0] === '"' ? "string" : "literal", wanted),
        comma,
      );
    this.members ??= split(source);
    const total = this.members.length;
    const draw = (start, end) =>
      this.members
        .slice(start, end)
        .map((member, i) =>
          h(Member, { ...member, key: start + i, comma: start + i + 1 < total && ",", levels: levels - 1, wanted }),
        );
    const size = h("span", { class: "quiet" }, ` ${plural(total, source[0] === "[" ? "item" : "field")} `);
    return h(
      "details",
      { open: isOpen, onToggle: (event) => this.setState({ isOpen: event.target.open }) },
      h("summary", null, label, source[0], !isOpen && [size, source.at(-1), comma]),
      isOpen && [
        h("div", { class: "json-members" }, h(Paged, { unit: "Entries", size: PAGE_MEMBERS, total, draw })),
        h("div", { class: "json-line" }, source.at(-1), comma),
      ],
    );
  }
}

/** Requires valid JSON. */
export const jsonTree = (text, wanted) =>
  h(
    "div",
    { class: "json" },
    h(Member, { source: text.trim(), wanted, levels: text.length > UNFOLDED.characters ? 1 : UNFOLDED.depth }),
  );
