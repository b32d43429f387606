// SPDX-License-Identifier: Apache-2.0
// The MQTT pages: the overview, the sessions, one session, and the retained messages.
import { attempt, call } from "./api.js";
import { bytes, count, duration, sum, time, word } from "./format.js";
import {
  address,
  facts,
  failure,
  field,
  form,
  link,
  nodeLink,
  nothing,
  paged,
  pagerAfter,
  partitionLink,
  ROWS,
  state,
  table,
  titledTable,
  verbatim,
  views,
  why,
} from "./parts.js";
import { h } from "./preact.js";
import { mqttPlots, nodeHistory } from "./traffic.js";

const VIEWS = { mqtt: "Overview", sessions: "Sessions", retained: "Retained messages" };
const DIRECTIONS = { MQTT_DIRECTION_IN: "from devices", MQTT_DIRECTION_OUT: "to devices", MQTT_DIRECTION_BOTH: "both" };
const PUBLISH = "mosquitto_pub -h HOST -p PORT -q 1 -t sensors/kitchen -m 21.5";

const sessionLink = ({ clientId }) => verbatim(link(clientId, "session", { id: clientId }));
const sessionState = (session) => state(word(session.state) === "offline" ? "warn" : "good", word(session.state));
const pending = (session) => `${count(session.pending)}${session.morePending ? "+" : ""}`;

const mqttViews = (current) =>
  views(
    "MQTT",
    Object.entries(VIEWS).map(([page, text]) => [text, address(page)]),
    VIEWS[current],
  );

const searchForm = (page, label, input, action) =>
  form(
    { class: "row", role: "search" },
    (typed) => location.assign(address(page, typed)),
    field(label, { type: "search", ...input }),
    h("button", { type: "submit" }, action),
  );

const lookUp = (id) => searchForm("session", "Client id", { name: "id", defaultValue: id, required: true }, "Look up");

const incomplete = (errors) =>
  errors.length > 0 &&
  failure({
    message: `The list is incomplete, because ${errors.length} of the shards did not answer.`,
    hint: errors[0].message,
  });

function routesSection(routes, query) {
  const { rows, pager } = paged(routes, "mqtt", query);
  return [
    titledTable("Routes", rows, {
      Filter: (route) => verbatim(route.filter),
      Topic: ({ topic, topicDeleted }) =>
        topicDeleted ? state("bad", `${topic} (deleted)`) : link(topic, "topic", { topic }),
      Direction: (route) => DIRECTIONS[route.direction],
      Order: (route) => (route.publisherOrder ? "by publisher" : "by key"),
    }),
    pager,
  ];
}

export async function mqttPage(query, { nodes = [] }) {
  // This call comes first, so that a user without the permission causes one refusal instead of three.
  const { routes } = await call("ListMqttRoutes");
  const [{ shards }, explained, history] = await Promise.all([
    call("DescribeMqttShards"),
    attempt("Explain", { mqttClientId: "" }),
    nodeHistory(),
  ]);
  if (shards.length === 0)
    return [
      nothing(
        "No MQTT client has connected yet. Publish a message to the address of a listener with the protocol mqtt:",
        PUBLISH,
      ),
      why({ ...explained, summary: "", notices: [] }),
      routesSection(routes, query),
    ];
  const total = (some, number) => count(sum(some.map((shard) => (shard.error ? -1 : shard[number]))));
  const shardsOf = (node) => shards.filter((shard) => shard.coordinator === node.id);
  return [
    mqttViews("mqtt"),
    lookUp(),
    facts({
      Connected: total(shards, "connected"),
      Sessions: total(shards, "sessions"),
      Subscriptions: total(shards, "subscriptions"),
      "In flight": total(shards, "inFlight"),
      Pending: total(shards, "pending"),
      Retained: total(shards, "retained"),
    }),
    why({ ...explained, summary: "" }),
    mqttPlots(history),
    routesSection(routes, query),
    titledTable("Nodes", nodes, {
      Node: (node) => nodeLink(node.id),
      "#Connections": ({ traffic }) => count(traffic ? (traffic.mqtt?.connections ?? 0) : -1),
      "#Shards": (node) => count(shardsOf(node).length),
      "#Sessions": (node) => total(shardsOf(node), "sessions"),
    }),
  ];
}

export async function sessionsPage(query) {
  const { prefix, after } = query;
  const { sessions, errors, nextPageToken } = await call("ListMqttSessions", {
    prefix,
    pageSize: ROWS,
    pageToken: after,
  });
  return [
    mqttViews("sessions"),
    searchForm("sessions", "Client id begins with", { name: "prefix", defaultValue: prefix }, "Filter"),
    incomplete(errors),
    sessions.length === 0
      ? nothing(prefix ? "No client id begins with this text. Letter case matters." : "There are no sessions.")
      : table("Sessions", sessions, {
          "Client id": sessionLink,
          State: sessionState,
          "#Subscriptions": (one) => count(one.subscriptionCount),
          "#In flight": (one) => count(one.inFlight),
          "#Pending": pending,
          Node: (one) => nodeLink(one.nodeId),
          Principal: (one) => verbatim(one.principal),
        }),
    pagerAfter("sessions", query, nextPageToken),
  ];
}

const options = (subscription) =>
  [
    subscription.noLocal && "no local",
    subscription.retainAsPublished && "retain as published",
    [null, "retained messages only when new", "no retained messages"][subscription.retainHandling],
    subscription.identifier && `identifier ${subscription.identifier}`,
  ]
    .filter(Boolean)
    .join(", ") || "none";

function details({ session, shard, coordinator, will, lastDisconnect }) {
  const known = {
    Principal: session.principal,
    Address: session.address,
    "Offline since": session.disconnectedAtMs > 0 && time(session.disconnectedAtMs),
    "Last disconnect": lastDisconnect,
    "Session expiry": session.expirySeconds > 0 && `${duration(session.expirySeconds * 1000)} after a disconnect`,
    Will: will && `${bytes(will.payloadBytes)} to ${will.topic} with QoS ${will.qos}`,
    Coordinator: [nodeLink(coordinator), `, shard ${shard}`],
  };
  return titledTable(
    "Details",
    Object.entries(known).filter(([, value]) => value),
    { Property: ([property]) => property, Value: ([, value]) => verbatim(value) },
  );
}

export async function sessionPage({ id }) {
  if (!id) return [mqttViews(), lookUp()];
  const explained = await call("Explain", { mqttClientId: id });
  const described = await attempt("DescribeMqttSession", { clientId: id });
  if (described.error)
    return [
      mqttViews(),
      lookUp(id),
      explained.problems.length > 0 ? why(explained) : failure(described.error),
      h("p", null, link("List the client ids that begin with this text", "sessions", { prefix: id })),
    ];
  const { session, subscriptions, backlogs, members } = described;
  return [
    mqttViews(),
    facts({
      State: sessionState(session),
      Node: nodeLink(session.nodeId),
      "In flight": count(session.inFlight),
      Pending: pending(session),
    }),
    why({ ...explained, summary: "" }),
    titledTable("Subscriptions", subscriptions, {
      Filter: (one) => verbatim(one.filter),
      QoS: (one) => one.qos,
      Options: options,
    }),
    titledTable("Backlog", backlogs, {
      Partition: partitionLink,
      "Undelivered from": ({ topic, partition, oldestOffset: at }) =>
        link(`offset ${count(at)}`, "records", { topic, partition, from: "offset", at }),
    }),
    titledTable("Members", members, { "Client id": sessionLink, "#In flight": (one) => count(one.inFlight) }),
    details(described),
  ];
}

function retainedList({ messages, errors, nextPageToken }, query) {
  const empty = () => {
    if (nextPageToken) return nothing("No retained message has matched so far. The next page continues the search.");
    if (query.filter) return nothing("No retained message matches the filter. End it with /# to include lower levels.");
    return nothing("There are no retained messages. Publish one:", `${PUBLISH} --retain`);
  };
  return [
    incomplete(errors),
    messages.length === 0
      ? empty()
      : table("Retained messages", messages, {
          "MQTT topic": (one) => verbatim(one.topic),
          "#Size": (one) => bytes(one.payloadBytes),
          "#QoS": (one) => one.qos,
          Publisher: (one) => (one.clientId ? sessionLink(one) : "a producer"),
          Published: (one) => time(one.timestampMs),
          Expires: (one) => (one.expiresAtMs > 0 ? time(one.expiresAtMs) : "never"),
        }),
    pagerAfter("retained", query, nextPageToken),
  ];
}

export async function retainedPage(query) {
  const { filter, after } = query;
  // An invalid filter leaves the form on the page, so that it can be corrected.
  const listed = await attempt("ListMqttRetained", { filter, pageSize: ROWS, pageToken: after });
  return [
    mqttViews("retained"),
    searchForm(
      "retained",
      "Topic filter",
      { name: "filter", defaultValue: filter, placeholder: "sensors/#" },
      "Filter",
    ),
    listed.error ? h("div", { role: "alert" }, failure(listed.error)) : retainedList(listed, query),
  ];
}
