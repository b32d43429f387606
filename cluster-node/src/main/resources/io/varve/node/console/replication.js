// SPDX-License-Identifier: Apache-2.0
// The replication map: an overview of all partitions by node, and a table of one page of them.
import { attempt, call, listPartitions } from "./api.js";
import { button, checkbox, menu, pager, withoutBlanks } from "./controls.js";
import { count } from "./format.js";
import { hiddenProblems, PROBLEM_FILTERS } from "./internal.js";
import {
  address,
  facts,
  field,
  form,
  matches,
  nothing,
  PARTITION_COLUMNS,
  partitionLink,
  quiet,
  ROWS,
  state,
  table,
  views,
  withInternal,
} from "./parts.js";
import { Component, h } from "./preact.js";
import { badge, overview, stateOf } from "./replicas.js";

const MAX_PARTITIONS = 50_000;
/** Only a partition's leader knows the lag, so each refresh asks for just this many partitions. */
const DESCRIBED_PARTITIONS = 10;

const isMoving = (one) => one.addingReplicas.length + one.removingReplicas.length > 0;
/** As in the health check, this includes offline partitions. */
const isUnderReplicated = (one) => one.replicas.some((id) => !one.isr.includes(id) && !one.addingReplicas.includes(id));
const hasProblem = (one) => one.status !== "ok";
const SHOW = [
  ["", "all partitions", () => true],
  ["problems", "problems", hasProblem],
  ["moving", "moving", isMoving],
  ["displaced", "leader not preferred", (one) => one.leader > 0 && one.leader !== one.replicas[0]],
];

/** The last listing of each visit to the page, by the visit's query. */
const listings = new WeakMap();

/** Lists the partitions again only if the metadata has changed, or is stale, so that probes decide. */
async function listing(query, metadataIndex, isStale) {
  const last = listings.get(query);
  if (last?.metadataIndex !== metadataIndex || isStale || last.isStale) {
    const request = {
      includeInternal: true,
      nodeId: query.node,
      filters: query.show === "problems" ? PROBLEM_FILTERS : [],
    };
    listings.set(query, { metadataIndex, isStale, ...(await listPartitions(request, null, MAX_PARTITIONS)) });
  }
  return listings.get(query);
}

class ReplicationMap extends Component {
  /** `selected` is an index into the partitions, and `lags` has the leader's view of the replicas, by partition. */
  state = { selected: Number.parseInt(this.props.query.at, 10) || 0, lags: new Map() };

  get start() {
    return Math.floor(Math.max(0, Math.min(this.state.selected, this.props.partitions.length - 1)) / ROWS) * ROWS;
  }

  get rows() {
    return this.props.partitions.slice(this.start, this.start + ROWS);
  }

  componentDidMount() {
    this.describe();
  }

  componentDidUpdate(previous) {
    if (previous.partitions !== this.props.partitions) this.describe();
  }

  async describe() {
    if (this.isDescribing) return;
    this.isDescribing = true;
    const { alive } = this.props;
    const isBehind = (one) =>
      alive.has(one.leader) && one.replicas.some((id) => alive.has(id) && !one.isr.includes(id));
    const lags = new Map();
    for (const { topic, partition } of this.rows.filter(isBehind).slice(0, DESCRIBED_PARTITIONS)) {
      lags.set(`${topic}:${partition}`, (await attempt("DescribePartition", { topic, partition })).replicas);
    }
    this.isDescribing = false;
    if (lags.size + this.state.lags.size > 0) this.setState({ lags });
  }

  select(selected, isMarked) {
    history.replaceState(null, "", address("replication", { ...this.props.query, at: selected }));
    this.setState({ selected, isMarked }, () => isMarked && document.querySelector(".matrix mark a").focus());
  }

  nextProblem() {
    const { partitions } = this.props;
    const from = this.state.selected + (this.state.isMarked ? 1 : 0);
    const next = partitions.findIndex((one, i) => i >= from && hasProblem(one));
    this.select(next < 0 ? partitions.findIndex(hasProblem) : next, true);
  }

  cell(one, id) {
    if (!one.replicas.includes(id)) return null;
    const lag = this.state.lags
      .get(`${one.topic}:${one.partition}`)
      ?.find((replica) => replica.nodeId === id)?.lagRecords;
    const notes = [
      one.addingReplicas.includes(id) && "joining",
      one.removingReplicas.includes(id) && "leaving",
      lag > 0 && !one.isr.includes(id) && `${count(lag)} behind`,
    ];
    return [badge(stateOf(one, id, this.props.alive)), " ", quiet(notes.filter(Boolean).join(", "))];
  }

  render({ partitions }, { selected, isMarked }) {
    const { start, rows } = this;
    const ids = [...new Set(rows.flatMap((one) => one.replicas))].sort((a, b) => a - b);
    return [
      overview(this.props, { start, length: rows.length }, (index) => this.select(index, true)),
      h(
        "div",
        { class: "matrix" },
        h(
          "div",
          { class: "tools ends" },
          pager("Partitions", start, ROWS, partitions.length, (index) => this.select(index, false)),
          partitions.some(hasProblem) && button("Next problem", () => this.nextProblem()),
        ),
        table("Partitions by node", rows, {
          Partition: (one) => h(isMarked && one === partitions[selected] ? "mark" : "span", null, partitionLink(one)),
          ...Object.fromEntries(ids.map((id) => [`Node ${id}`, (one) => this.cell(one, id)])),
          State: PARTITION_COLUMNS.State,
        }),
      ),
    ];
  }
}

const filters = (query, nodes) =>
  form(
    { class: "row", role: "search" },
    (typed) => location.assign(address("replication", withoutBlanks(typed))),
    field("Topic contains", { name: "filter", type: "search", defaultValue: query.filter }),
    menu("Node", "node", query, [["", "any"], ...nodes.map(({ id }) => [id, id])]),
    menu("Show", "show", query, SHOW),
    checkbox("Internal topics", "internal", query),
    h("button", { type: "submit" }, "Filter"),
  );

function totals(matching) {
  const total = (test, tone) => {
    const all = matching.filter(test);
    const internal = all.filter((one) => one.internal).length;
    const text = withInternal(all.length - internal, internal);
    return tone && all.length > 0 ? state(tone, text) : text;
  };
  return facts({
    Partitions: total(() => true),
    "Under-replicated": total(isUnderReplicated, "warn"),
    Offline: total((one) => one.status === "offline", "bad"),
    Moving: total(isMoving),
  });
}

export const replicationViews = (current) =>
  views(
    "Replication",
    [
      ["Map", address("replication")],
      ["Reassignments", address("reassignments")],
    ],
    current,
  );

export async function replicationPage(query, probed) {
  // Unlike ListNodes, this needs no permission on the cluster.
  const { nodes, metadataIndex } = (await call("GetMetadata")).metadata;
  const listed = await listing(query, metadataIndex, Boolean(probed.staleMetadata));
  const [, , isShown] = SHOW.find(([value]) => value === query.show) ?? SHOW[0];
  const matching = listed.partitions.filter((one) => matches(one.topic, query) && isShown(one));
  const isHidden = (one) => one.internal && !query.internal;
  const partitions = matching.filter((one) => !isHidden(one));
  const alive = new Set(nodes.filter((node) => !node.fenced).map((node) => node.id));
  for (const node of probed.nodes ?? []) if (node.status === "NODE_STATUS_FENCED") alive.delete(node.id);
  return [
    replicationViews("Map"),
    filters(query, nodes),
    listed.hasMore &&
      h(
        "p",
        null,
        state(
          "warn",
          `The map covers only the first ${count(MAX_PARTITIONS)} partitions. Choose a node, or show only problems.`,
        ),
      ),
    hiddenProblems(matching.filter(isHidden).filter(hasProblem), query),
    matching.length > 0
      ? totals(matching)
      : nothing("No partitions match. The map includes only the topics that you may describe."),
    partitions.length > 0
      ? h(ReplicationMap, { query, partitions, nodes, alive })
      : matching.length > 0 && nothing("Only partitions of internal topics match. Select Internal topics to see them."),
  ];
}
