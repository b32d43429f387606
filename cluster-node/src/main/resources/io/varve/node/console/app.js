// SPDX-License-Identifier: Apache-2.0
// The application shell: routing, periodic refreshes and the login.
import { aclsPage, quotasPage, rolesPage, usersPage } from "./access.js";
import { actionButtons, resourceOf } from "./actions.js";
import { attempt, call, isLoggedIn, logIn, logOut, revokeToken } from "./api.js";
import { clientsPage, writerPage } from "./clients.js";
import { clusterPage, nodePage } from "./cluster.js";
import { ActionDialog, actionFailure } from "./dialog.js";
import { time } from "./format.js";
import { groupPage, groupsPage } from "./groups.js";
import { mirrorPage, mirrorsPage } from "./mirrors.js";
import { mqttPage, retainedPage, sessionPage, sessionsPage } from "./mqtt.js";
import { address, failure, field, form, person, quiet, state } from "./parts.js";
import { h, render } from "./preact.js";
import { protectionPage } from "./protection.js";
import { queuePage, queuesPage } from "./queues.js";
import { reassignmentsPage } from "./reassignments.js";
import { recordPage } from "./record.js";
import { forgetSearch } from "./records.js";
import { replicationPage } from "./replication.js";
import { schemaPage, schemasPage, subjectPage } from "./schemas.js";
import { endSignOn, signOnButton, signOnFailure } from "./signon.js";
import { topicPage } from "./topic.js";
import { partitionPage, topicsPage } from "./topics.js";
import { transactionPage, transactionsPage } from "./transactions.js";

const REFRESH_MILLIS = 2000;
const SHOWN_CONSOLES = 10;
const TABS = {
  cluster: "Cluster",
  topics: "Topics",
  schemas: "Schemas",
  replication: "Replication",
  clients: "Clients",
  groups: "Groups",
  queues: "Queues",
  transactions: "Transactions",
  mqtt: "MQTT",
  mirrors: "Mirroring",
  users: "Access",
};
const PAGES = {
  cluster: { tab: "cluster", load: clusterPage, title: () => "Cluster" },
  node: { tab: "cluster", load: nodePage, title: ({ id }) => `Node ${id}` },
  protection: { tab: "cluster", load: protectionPage, title: () => "Protection" },
  topics: { tab: "topics", load: topicsPage, title: () => "Topics" },
  topic: { tab: "topics", load: topicPage, title: ({ topic }) => `Topic ${topic}` },
  partition: { tab: "topics", load: partitionPage, title: ({ topic, partition }) => `Partition ${topic}:${partition}` },
  records: { tab: "topics", load: topicPage, title: ({ topic }) => `Topic ${topic}` },
  record: { tab: "topics", load: recordPage, title: ({ topic }) => `Record of ${topic}` },
  writer: { tab: "topics", load: writerPage, title: ({ topic }) => `Writer of a record of ${topic}` },
  schemas: { tab: "schemas", load: schemasPage, title: () => "Schemas" },
  subject: { tab: "schemas", load: subjectPage, title: ({ subject = "" }) => `Subject ${subject}` },
  schema: { tab: "schemas", load: schemaPage, title: ({ id = "" }) => `Schema ${id}` },
  replication: { tab: "replication", load: replicationPage, title: () => "Replication" },
  reassignments: { tab: "replication", load: reassignmentsPage, title: () => "Reassignments" },
  clients: { tab: "clients", load: clientsPage, title: () => "Clients" },
  groups: { tab: "groups", load: groupsPage, title: () => "Groups" },
  group: { tab: "groups", load: groupPage, title: ({ group }) => `Group ${group}` },
  queues: { tab: "queues", load: queuesPage, title: () => "Queues" },
  queue: { tab: "queues", load: queuePage, title: ({ queue }) => `Queue ${queue}` },
  transactions: { tab: "transactions", load: transactionsPage, title: () => "Transactions" },
  transaction: { tab: "transactions", load: transactionPage, title: ({ id }) => `Transaction ${id}` },
  mqtt: { tab: "mqtt", load: mqttPage, title: () => "MQTT" },
  sessions: { tab: "mqtt", load: sessionsPage, title: () => "MQTT sessions" },
  session: { tab: "mqtt", load: sessionPage, title: ({ id = "" }) => `MQTT session ${id}` },
  retained: { tab: "mqtt", load: retainedPage, title: () => "Retained MQTT messages" },
  mirrors: { tab: "mirrors", load: mirrorsPage, title: () => "Mirroring" },
  mirror: { tab: "mirrors", load: mirrorPage, title: ({ name = "" }) => `Link ${name}` },
  users: { tab: "users", load: usersPage, title: () => "Users" },
  roles: { tab: "users", load: rolesPage, title: () => "Roles" },
  acls: { tab: "users", load: aclsPage, title: () => "ACLs" },
  quotas: { tab: "users", load: quotasPage, title: () => "Quotas" },
};

/** One visit to a page. Responses that belong to an earlier visit are dropped. */
let visit;
let me;
let nodes;
/** The address of each node's console, by node id. A node that is down keeps its last one. */
const consoles = new Map();
let isPaused = false;

function open() {
  const [, name, query] = /^#?(\w*)\??(.*)$/.exec(location.hash);
  visit = {
    name,
    result: visit?.result?.next === location.hash ? { message: visit.result.message } : null,
    page: Object.hasOwn(PAGES, name) ? PAGES[name] : PAGES.cluster,
    query: Object.fromEntries(new URLSearchParams(query)),
  };
  draw();
  refresh(visit);
}

async function refresh(mine) {
  mine.isLoading = true;
  try {
    me = await call("WhoAmI", resourceOf(mine.name, mine.query));
    mine.operations = me.operations;
    // Every page warns of stale metadata, but one refusal is enough for the audit log.
    if (nodes?.error?.status !== 403 || !mine.content) nodes = await attempt("ListNodes");
    for (const node of nodes.nodes ?? []) if (node.consoleAddress) consoles.set(node.id, node.consoleAddress);
    if (!mine.name && nodes.error?.status === 403 && mine === visit) return location.replace(address("topics"));
    Object.assign(mine, { content: await mine.page.load(mine.query, nodes), at: Date.now(), error: null });
  } catch (error) {
    mine.error = error;
    if (error.status === 401 && mine === visit) askForLogin(isLoggedIn() || me ? error : null);
  }
  mine.isLoading = false;
  draw();
}

function askForLogin(error) {
  logOut();
  me = null;
  visit = { isLogin: true, error };
  draw();
  forgetSearch();
  document.querySelector("input").focus();
}

function loginForm() {
  const take = ({ name, password }) => logIn(name.trim(), password).then(arrive, askForLogin);
  return form(
    { class: "card login" },
    take,
    field("User", { name: "name", autocomplete: "username", required: true }),
    field("Password", { name: "password", type: "password", autocomplete: "current-password", required: true }),
    h("button", { type: "submit" }, "Log in"),
  );
}

function header() {
  const button = (text, onClick) => h("button", { type: "button", onClick }, text);
  const tab = ([name, text]) =>
    h("a", { href: address(name), "aria-current": visit.page?.tab === name ? "true" : null }, text);
  const pause = () => {
    isPaused = !isPaused;
    dispatchEvent(new CustomEvent("pauseupdates", { detail: isPaused }));
    draw();
  };
  const leave = async () => {
    await endSignOn();
    await revokeToken();
    logOut();
    location.reload();
  };
  const isNobody = me?.principal === "User:ANONYMOUS";
  return h(
    "header",
    null,
    h("strong", null, h("img", { src: "console/icon.svg", alt: "", width: 24 }), "Varve"),
    h("nav", null, Object.entries(TABS).map(tab)),
    me &&
      h(
        "div",
        { class: "row" },
        button(isPaused ? "Resume updates" : "Pause updates", pause),
        !isNobody && quiet(person(me)),
        isLoggedIn() && button("Log out", leave),
        isNobody && me.mode === "ACCESS_MODE_ENFORCE" && button("Log in", () => askForLogin(null)),
      ),
  );
}

function otherConsoles() {
  const others = [...consoles].filter(([, host]) => host !== location.host).slice(0, SHOWN_CONSOLES);
  const link = ([id, host]) => h("a", { href: `${location.protocol}//${host}/${location.hash}` }, `node ${id}`);
  return h("p", { class: "row" }, `Open the console of another node${others.length > 0 ? ":" : "."}`, others.map(link));
}

function showAction(mine, action) {
  mine.action = action;
  if (action) mine.result = null;
  draw();
}

function showResult(result) {
  visit.result = result;
  if (result.next) location.assign(result.next);
  else if (!visit.isLogin) refresh(visit);
  draw();
}

function draw() {
  const mine = visit;
  const { isLogin, page, query, content, error, at, action, result } = visit;
  const title = isLogin ? "Log in" : page.title(query);
  document.title = `${title} · Varve`;
  render(
    [
      header(),
      h(
        "main",
        null,
        h(
          "div",
          { class: "row ends heading" },
          h("h1", { tabindex: -1 }, title),
          content && actionButtons(mine.name, query, mine.operations, (chosen) => showAction(mine, chosen)),
        ),
        h(
          "div",
          { role: "status" },
          result?.message && h("p", { class: "card" }, state("good", result.message)),
          result?.error && actionFailure(result.error),
        ),
        h("div", { role: "alert" }, error && failure(error), error?.isUnreachable && otherConsoles()),
        content && (error || isPaused) && h("p", { class: "warn" }, `Showing data from ${time(at)}.`),
        !isLogin &&
          nodes?.staleMetadata &&
          h("p", { class: "warn" }, `Stale metadata: ${nodes.staleMetadata.message}.`),
        isLogin && signOnButton(askForLogin),
        isLogin && loginForm(),
        !isLogin && h("div", { class: error && "outdated" }, content ?? (!error && quiet("Loading…"))),
      ),
      action &&
        h(ActionDialog, {
          key: action,
          action,
          onResult: showResult,
          onClose: () => mine.action === action && showAction(mine, null),
        }),
    ],
    document.getElementById("console"),
  );
}

/** Moves the focus, so that a screen reader announces the new page. */
function arrive() {
  open();
  document.querySelector("h1").focus();
}

addEventListener("hashchange", arrive);
setInterval(() => {
  if (!isPaused && !document.hidden && !visit.isLoading && !visit.isLogin) refresh(visit);
}, REFRESH_MILLIS);
if (signOnFailure) askForLogin(signOnFailure);
else open();
