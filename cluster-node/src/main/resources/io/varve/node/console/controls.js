// SPDX-License-Identifier: Apache-2.0
// The controls that the record pages and the replication map share.
import { count } from "./format.js";
import { Component, h } from "./preact.js";

export const button = (text, onClick, attributes) => h("button", { type: "button", onClick, ...attributes }, text);

export const plural = (number, noun) => `${count(number)} ${noun}${number === 1 ? "" : "s"}`;

export const checkbox = (label, name, query) =>
  h("label", { class: "toggle" }, h("input", { type: "checkbox", name, defaultChecked: Boolean(query[name]) }), label);

/** `options` are pairs of a value and a text. A refresh of the page keeps the user's choice. */
export const menu = (label, name, query, options, onChange) =>
  h(
    "label",
    null,
    label,
    h(
      "select",
      { name, onChange },
      options.map(([value, text]) => h("option", { value, defaultSelected: String(value) === query[name] }, text)),
    ),
  );

export const withoutBlanks = (typed) => Object.fromEntries(Object.entries(typed).filter(([, value]) => value !== ""));

/** Buttons that call `go` with the start of another page. They are never `disabled`, which would drop the focus. */
export function pager(unit, start, size, total, go) {
  const last = Math.floor((total - 1) / size) * size;
  const targets = { First: 0, Previous: Math.max(0, start - size), Next: Math.min(last, start + size), Last: last };
  return (
    total > size &&
    h(
      "div",
      { class: "tools" },
      Object.entries(targets).map(([text, to]) => button(text, () => go(to), { "aria-disabled": to === start })),
      h(
        "span",
        { class: "quiet" },
        `${unit} ${count(start + 1)} to ${count(Math.min(total, start + size))} of ${count(total)}`,
      ),
    )
  );
}

/** Draws `size` of `total` units at a time, so that no record can make the document large. */
export class Paged extends Component {
  render({ unit, size, total, draw }, { start = 0 }) {
    return [
      pager(unit, start, size, total, (to) => this.setState({ start: to })),
      draw(start, Math.min(total, start + size)),
    ];
  }
}

export function pagedText(text, size, draw) {
  // A page never ends between the halves of a surrogate pair.
  const edge = (at) => (text.codePointAt(at - 1) > 0xffff ? at + 1 : at);
  return h(Paged, {
    unit: "Characters",
    size,
    total: text.length,
    draw: (start, end) => draw(text.slice(edge(start), edge(end))),
  });
}
