// SPDX-License-Identifier: Apache-2.0
// The states of replicas, and the overview that draws any number of partitions in a fixed number of columns.
import { count } from "./format.js";
import { nodeLink, quiet } from "./parts.js";
import { h } from "./preact.js";

const COLUMNS = 100;
const SHOWN_NODES = 24;
/** A notable state weighs as much as a full cell, so that one such replica among thousands shows. */
const NOTABLE_SHARE = 1;

/** In the order in which a cell stacks them, from the bottom. */
export const STATES = {
  leader: { mark: "★", text: "leader" },
  synced: { mark: "●", text: "in sync" },
  moving: { mark: "→", text: "moving", isNotable: true },
  lagging: { mark: "▲", text: "lagging", isNotable: true },
  down: { mark: "✖", text: "down", isNotable: true },
};

/** `alive` is the set of the nodes that are not fenced. */
export function stateOf(partition, node, alive) {
  if (!alive.has(node)) return "down";
  if (partition.leader === node) return "leader";
  if (partition.addingReplicas.includes(node)) return "moving";
  if (!partition.isr.includes(node)) return "lagging";
  return partition.removingReplicas.includes(node) ? "moving" : "synced";
}

export const badge = (state, text = STATES[state].text) =>
  h("span", { class: `replica replica-${state}` }, h("span", { "aria-hidden": true }, `${STATES[state].mark} `), text);

const name = ({ topic, partition }) => `${topic}:${partition}`;

/** Counts the states of each node's replicas, in total and by column. */
function tally(partitions, nodes, alive, perColumn) {
  const rows = new Map(nodes.map((node) => [node.id, { ...node, total: {}, cells: [] }]));
  for (const [i, partition] of partitions.entries()) {
    const column = Math.floor(i / perColumn);
    for (const row of partition.replicas.map((id) => rows.get(id)).filter(Boolean)) {
      const state = stateOf(partition, row.id, alive);
      row.cells[column] ??= {};
      for (const counts of [row.total, row.cells[column]]) counts[state] = (counts[state] ?? 0) + 1;
    }
  }
  return [...rows.values()];
}

/** One path for each state. A cell is a unit square, which is full if the node has all of the column's partitions. */
function paths(cells, partitionsIn) {
  const outlines = {};
  cells.forEach((counts, column) => {
    const shares = Object.keys(STATES)
      .filter((state) => counts[state])
      .map((state) => [
        state,
        Math.max(counts[state] / partitionsIn(column), STATES[state].isNotable ? NOTABLE_SHARE : 0),
      ]);
    const scale = Math.max(
      1,
      shares.reduce((all, [, share]) => all + share, 0),
    );
    let top = 1;
    for (const [state, share] of shares) {
      top -= share / scale;
      outlines[state] = `${outlines[state] ?? ""}M${column + 0.05} ${top}h.9v${share / scale}h-.9z`;
    }
  });
  return Object.entries(outlines).map(([state, d]) => h("path", { class: `replica-${state}`, d }));
}

function severity({ total }) {
  if (total.down || total.lagging) return 3;
  return total.moving ? 2 : Math.sign(Object.keys(total).length);
}

/** `page` is the range of partitions that the table shows, and `select` takes the index of a partition to show. */
export function overview({ partitions, nodes, alive }, page, select) {
  const perColumn = Math.ceil(partitions.length / COLUMNS);
  const columns = Math.ceil(partitions.length / perColumn);
  const inColumn = (column) => partitions.slice(column * perColumn, (column + 1) * perColumn);
  const isNotable = (one) => one.replicas.some((id) => STATES[stateOf(one, id, alive)].isNotable);
  const pointedAt = (event) => {
    const box = event.currentTarget.getBoundingClientRect();
    const column = Math.max(0, Math.min(columns - 1, Math.floor(((event.clientX - box.left) / box.width) * columns)));
    return column * perColumn + Math.max(0, inColumn(column).findIndex(isNotable));
  };
  const onMouseMove = (event) => event.currentTarget.setAttribute("title", name(partitions[pointedAt(event)]));
  const rows = tally(partitions, nodes, alive, perColumn)
    .sort((a, b) => severity(b) - severity(a))
    .slice(0, SHOWN_NODES)
    .sort((a, b) => a.id - b.id);
  const row = ({ id, rack, total, cells }) =>
    h(
      "div",
      { key: id },
      h(
        "p",
        { class: "tools" },
        nodeLink(id),
        rack && quiet(rack),
        Object.entries(STATES).map(
          ([state, { text }]) => total[state] && badge(state, `${count(total[state])} ${text}`),
        ),
      ),
      h(
        "div",
        { class: "strip", onClick: (event) => select(pointedAt(event)), onMouseMove },
        h(
          "svg",
          { viewBox: `0 0 ${columns} 1`, preserveAspectRatio: "none", "aria-hidden": true },
          paths(cells, (column) => inColumn(column).length),
          page.length < partitions.length &&
            h("rect", { x: page.start / perColumn, width: page.length / perColumn, y: 1.15, height: 0.05 }),
        ),
      ),
    );
  return h(
    "section",
    { class: "card overview", "aria-label": "Replicas of each node" },
    rows.map(row),
    h("p", { class: "row ends" }, quiet(name(partitions[0])), quiet(name(partitions.at(-1)))),
    h(
      "p",
      { class: "quiet" },
      `Each column is ${perColumn === 1 ? "one partition" : `${count(perColumn)} partitions`}. Click one to find it in the table.`,
      nodes.length > rows.length &&
        ` Showing ${rows.length} of ${count(nodes.length)} nodes; those with problems take precedence.`,
    ),
  );
}
