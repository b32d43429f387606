// SPDX-License-Identifier: Apache-2.0
// The components that pages share. Strings become text nodes, never markup.
import { count, counted, duration } from "./format.js";
import { h } from "./preact.js";

export const ROWS = 50;
const TOLD_AT_ONCE = 3;
const MARKS = { good: "●", warn: "▲", bad: "✖" };

export const address = (page, query = {}) => `#${page}?${new URLSearchParams(query)}`;
export const link = (text, page, query) => h("a", { href: address(page, query) }, text);
export const nodeLink = (id) => (id ? link(`node ${id}`, "node", { id }) : "none");
export const quiet = (text) => h("span", { class: "quiet" }, text);

/** A client's text may be thousands of characters long, and must not reorder its neighbours. */
export const verbatim = (text) => h("bdi", { class: "name" }, text);

/** A principal, and beside it the readable name that its token has, if any. */
export const person = ({ principal, displayName }) =>
  verbatim([principal, displayName && [" (", h("bdi", null, displayName), ")"]]);

/** The tabs within a page. `links` are pairs of a text and an address, and `current` is one of the texts. */
export const views = (label, links, current) =>
  h(
    "nav",
    { class: "views", "aria-label": label },
    links.map(([text, href]) => h("a", { href, "aria-current": text === current ? "page" : null }, text)),
  );

/** A total as every page and command states it: without the internal topics, whose share follows. */
export const withInternal = (own, internal) => [count(own), internal > 0 && quiet(` + ${count(internal)} internal`)];

/** A state is never shown by colour alone. */
export const state = (tone, text) =>
  h("span", { class: tone }, h("span", { "aria-hidden": true }, `${MARKS[tone]} `), text);

/** A verdict that turns into "unknown" when the page can no longer be refreshed. */
export const whileCurrent = (verdict) => [
  h("span", { class: "when-current" }, verdict),
  h("span", { class: "when-outdated" }, "unknown"),
];

const partitionState = (status) => state({ ok: "good", "under-replicated": "warn" }[status] ?? "bad", status);

export const partitionLink = ({ topic, partition }) => link(`${topic}:${partition}`, "partition", { topic, partition });

export const PARTITION_COLUMNS = {
  Partition: partitionLink,
  State: (one) => partitionState(one.status),
  Leader: (one) => nodeLink(one.leader),
  Replicas: (one) => one.replicas.join(", "),
  "In sync": (one) => one.isr.join(", "),
};

const hint = (error) =>
  error.metadata?.operation && error.metadata.principal
    ? ["An administrator can grant the permission with ", h("code", null, error.hint)]
    : error.hint;

export const failure = (error) =>
  h("div", { class: "card" }, h("p", null, state("bad", error.message)), error.hint && h("p", null, hint(error)));

export const denied = (what, error) =>
  h(
    "div",
    { class: "card" },
    h("p", null, state("warn", `You do not have permission to see ${what}.`)),
    h("p", null, error.message),
    error.hint && h("p", null, hint(error)),
  );

export const nothing = (text, command) =>
  h("div", { class: "card" }, h("p", null, text), command && h("pre", null, command));

export const facts = (named) =>
  h(
    "dl",
    { class: "facts" },
    Object.entries(named).map(([name, value]) =>
      h("div", { class: "card" }, h("dt", null, name), h("dd", null, value)),
    ),
  );

export const section = (title, ...content) => [h("h2", null, title), ...content];

export const field = (label, attributes) =>
  h("label", null, label, h("input", { autocapitalize: "off", spellcheck: false, ...attributes }));

export function form(attributes, take, ...content) {
  const onSubmit = (event) => {
    event.preventDefault();
    take(Object.fromEntries(new FormData(event.target)));
  };
  return h("form", { ...attributes, onSubmit }, ...content);
}

/**
 * `columns` maps each heading to a function of the row. A leading # marks a numeric column. The first names the row.
 * On a phone the table scrolls sideways, unless `layout` is "stacked" (a labelled line for each cell) or
 * "stacked brief" (the first cell on one line, and the others without labels on the next).
 */
export function table(label, rows, columns, layout = null) {
  const all = Object.entries(columns);
  const kind = (heading) => (heading.startsWith("#") ? "number" : null);
  const head = all.map(([heading]) => h("th", { scope: "col", class: kind(heading) }, heading.replace("#", "")));
  const cells = (row) =>
    all.map(([heading, cell], i) =>
      i === 0
        ? h("th", { scope: "row" }, cell(row))
        : h(
            "td",
            { class: kind(heading), "data-label": heading.replace("#", "") },
            layout ? h("div", null, cell(row)) : cell(row),
          ),
    );
  return h(
    "section",
    { class: "card scrolls", "aria-label": label, tabindex: 0 },
    h(
      "table",
      { class: layout },
      h("thead", null, h("tr", null, head)),
      h(
        "tbody",
        null,
        rows.map((row) => h("tr", null, cells(row))),
      ),
    ),
  );
}

export const titledTable = (title, rows, columns) => rows.length > 0 && section(title, table(title, rows, columns));

/** The rows that the address asks for, and links to the others. */
export function paged(all, page, query) {
  const skip = query.skip > 0 && query.skip < all.length ? Math.floor(query.skip) : 0;
  const rows = all.slice(skip, skip + ROWS);
  const pager =
    all.length > ROWS &&
    h(
      "p",
      { class: "row" },
      `${count(skip + 1)} to ${count(skip + rows.length)} of ${count(all.length)}`,
      skip > 0 && link("Previous", page, { ...query, skip: Math.max(0, skip - ROWS) }),
      skip + ROWS < all.length && link("Next", page, { ...query, skip: skip + ROWS }),
    );
  return { rows, pager };
}

/** The links of a list that the node pages. `next` is where the next page begins, if there is one. */
export const pagerAfter = (page, { after, ...query }, next) =>
  h(
    "p",
    { class: "row" },
    after && link("First page", page, query),
    next && link("Next", page, { ...query, after: next }),
  );

export const matches = (name, { filter = "" }) => name.toLowerCase().includes(filter.trim().toLowerCase());

export const filterForm = (page, query) =>
  form(
    { class: "row", role: "search" },
    (typed) => location.assign(address(page, typed)),
    field("Name contains", { name: "filter", type: "search", defaultValue: query.filter }),
    h("button", { type: "submit" }, "Filter"),
  );

export const withCommands = (text) => text.split("`").map((part, i) => (i % 2 ? h("code", null, part) : part));

/** Every node reports each of its open ports, so these notices share one line that unfolds. */
function unprotected(notices) {
  const nodes = counted(new Set(notices.map((one) => one.subject)).size, "node");
  const steps = [...new Set(notices.map((one) => one.nextStep))];
  return h(
    "details",
    { class: "unprotected" },
    h("summary", null, state("warn", "UNPROTECTED"), ` access to ${nodes}`),
    h(
      "div",
      { class: "card" },
      notices.map((one) => h("p", null, one.message)),
      steps.map((step) => h("p", null, h("strong", null, "Next: "), withCommands(step))),
    ),
  );
}

/** The diagnosis of `varve why`. It needs a permission on the cluster, but the rest of the page works without it. */
export function why({ error, summary, problems, notices }) {
  if (error) return error.status !== 403 && failure(error);
  const told = (tone) => (one) =>
    h(
      "div",
      { class: "card" },
      h("p", null, state(tone, one.reason), one.sinceMs > 0 && quiet(` for ${duration(one.sinceMs)}`)),
      h("p", null, one.message),
      one.nextStep && h("p", null, h("strong", null, "Next: "), withCommands(one.nextStep)),
    );
  const open = notices.filter((one) => one.reason === "UNPROTECTED");
  const all = [...problems.map(told("bad")), ...notices.filter((one) => !open.includes(one)).map(told("warn"))];
  const more = all.splice(TOLD_AT_ONCE);
  return [
    summary && h("p", null, summary),
    all,
    more.length > 0 && h("details", null, h("summary", null, `${more.length} more`), more),
    open.length > 0 && unprotected(open),
  ];
}
