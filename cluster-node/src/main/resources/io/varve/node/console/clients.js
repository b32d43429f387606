// SPDX-License-Identifier: Apache-2.0
// The page of all clients, and that of a record's writer.
import { call } from "./api.js";
import { count, counted, parseWhole, rate, time } from "./format.js";
import {
  address,
  denied,
  failure,
  field,
  form,
  link,
  nodeLink,
  nothing,
  paged,
  quiet,
  table,
  verbatim,
} from "./parts.js";
import { h } from "./preact.js";

const LISTED = 500;

const IDENTITY = {
  "Client id": ({ client }) => (client.principal ? verbatim(client.clientId || quiet("none")) : "all others"),
  Protocol: ({ client }) => client.protocol,
  User: ({ client }) => verbatim(client.principal),
  Host: ({ client }) => client.host,
  Software: ({ client }) => verbatim(`${client.software} ${client.softwareVersion}`),
};

const separated = (items) => items.flatMap((item, i) => (i > 0 ? [", ", item] : [item]));

export async function clientsPage(query) {
  const topic = query.topic?.trim() ?? "";
  const filter = form(
    { class: "row", role: "search" },
    (typed) => location.assign(address("clients", typed)),
    field("Topic", { name: "topic", type: "search", defaultValue: topic }),
    h("button", { type: "submit" }, "Filter"),
  );
  let answer;
  try {
    answer = await call("ListClients", { topic, limit: LISTED });
  } catch (error) {
    if (error.status === 403) return denied("clients", error);
    if (error.status !== 404) throw error;
    return [filter, failure(error)];
  }
  const { clients, connections, truncated, errors } = answer;
  const { rows, pager } = paged(clients, "clients", query);
  const shown = truncated ? `The ${count(clients.length)} busiest clients are shown. All have` : "They have";
  return [
    filter,
    errors.map(failure),
    rows.length === 0
      ? nothing(errors.length > 0 ? "The clients are unknown." : "No client has been connected in the last minute.")
      : [
          table("Clients", rows, {
            ...IDENTITY,
            "#Connections": (one) => count(one.connections),
            "#Writes": (one) => rate(one.produceBytesPerSecond),
            "#Reads": (one) => rate(one.consumeBytesPerSecond),
            Topics: (one) => separated(one.topics.map((name) => link(verbatim(name), "topic", { topic: name }))),
            Nodes: (one) => separated(one.nodeIds.map(nodeLink)),
          }),
          h("p", null, quiet(`${shown} ${counted(connections, "open connection")}.`)),
        ],
    pager,
  ];
}

export async function writerPage({ topic, partition = "", offset = "" }) {
  const record = { topic, partition: parseWhole("partition", partition), offset: parseWhole("offset", offset) };
  const { producerId, writers, doubt, errors } = await call("FindWriter", record);
  return [
    h(
      "p",
      { class: "row" },
      link(`Record ${count(record.offset)} of partition ${record.partition}`, "record", record),
      producerId >= 0 && `Producer id ${producerId}`,
    ),
    errors.map(failure),
    doubt && h("p", { class: "warn" }, `The writer is not certain: ${doubt}.`),
    writers.length > 0 && table("Writers", writers, { ...IDENTITY, "Last write": (one) => time(one.lastWriteMs) }),
  ];
}
