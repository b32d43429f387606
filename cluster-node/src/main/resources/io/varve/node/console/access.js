// SPDX-License-Identifier: Apache-2.0
// The read-only pages of users, roles, ACLs and quotas. The varve command makes the changes.
import { attempt, unlessDenied } from "./api.js";
import { count, frequency, rate, time } from "./format.js";
import {
  address,
  denied,
  filterForm,
  link,
  matches,
  nothing,
  paged,
  person,
  quiet,
  ROWS,
  section,
  state,
  table,
  verbatim,
  views,
  withCommands,
} from "./parts.js";
import { h } from "./preact.js";

const PAGES = { users: "Users", roles: "Roles", acls: "ACLs", quotas: "Quotas" };
const MODES = {
  ACCESS_MODE_OFF: ["warn", "ACLs are ignored.", " `varve acl mode enforce` applies them."],
  ACCESS_MODE_OBSERVE: ["warn", "ACLs are only observed.", " Requests that they would deny are recorded and allowed."],
  ACCESS_MODE_ENFORCE: ["good", "ACLs are enforced.", " A request is denied unless an ACL allows it."],
};

/** OPERATION_DESCRIBE_CONFIGS is "describe-configs", as in the CLI. */
const cliWord = (constant) =>
  constant
    .replace(/^[A-Z]+_/, "")
    .replaceAll("_", "-")
    .toLowerCase();

const names = (all, draw = verbatim) => (all.length > 0 ? all.map((one) => draw(one)) : quiet("none"));
const aclsLink = (principal) =>
  h("a", { href: address("acls", { principal }), "aria-label": `Show ACLs of ${principal}` }, "Show ACLs");
const roleLink = (name) => verbatim(link(name, "roles", { filter: name }));
const rolesOf = (principal, { roles = [] }) =>
  roles.filter((role) => role.members.includes(principal)).map((role) => role.name);

/** A page with the tabs of all four. `draw` is called only if the user may see `answer`. */
function framed(page, answer, draw) {
  const links = Object.entries(PAGES).map(([name, text]) => [text, address(name)]);
  const what = page === "acls" ? PAGES[page] : page;
  return [views("Access", links, PAGES[page]), answer.error ? denied(what, answer.error) : draw()];
}

/** A filter and one page of a table. The filter searches the texts that `searched` returns for a row. */
function listing(page, query, all, searched, columns) {
  const found = all.filter((row) => searched(row).some((text) => matches(text, query)));
  const { rows, pager } = paged(found, page, query);
  return [
    filterForm(page, query),
    rows.length === 0 ? nothing("Nothing matches the filter.") : table(PAGES[page], rows, columns, "stacked"),
    pager,
  ];
}

export async function usersPage(query) {
  const answer = await unlessDenied("ListUsers");
  const roles = answer.error ? {} : await attempt("ListRoles");
  return framed("users", answer, () => [
    answer.users.length === 0
      ? nothing("There are no users. Create one:", "varve user create billing")
      : listing("users", query, answer.users, (user) => [user.name], {
          User: (user) => verbatim(user.name),
          Roles: (user) => names(rolesOf(`User:${user.name}`, roles), roleLink),
          Permissions: (user) => (user.superUser ? h("strong", null, "super user") : aclsLink(`User:${user.name}`)),
          Password: (user) => user.mechanisms.join(", ") || quiet("none"),
        }),
    h("p", { class: "quiet" }, "Clients that log in with a token or a certificate do not need to be listed here."),
  ]);
}

export async function rolesPage(query) {
  const answer = await unlessDenied("ListRoles");
  return framed("roles", answer, () =>
    answer.roles.length === 0
      ? nothing(
          "There are no roles. A role gives the same ACLs to several users or groups:",
          "varve role add analysts User:ann Group:finance",
        )
      : listing("roles", query, answer.roles, (role) => [role.name, ...role.members], {
          Role: (role) => verbatim(role.name),
          Members: ({ members }) => [
            names(members.slice(0, ROWS)),
            members.length > ROWS && quiet(`and ${count(members.length - ROWS)} more`),
          ],
          Permissions: (role) => aclsLink(`Role:${role.name}`),
        }),
  );
}

function resource({ resource: type, name, isPrefix }) {
  if (type === "RESOURCE_CLUSTER" && name === "kafka-cluster" && !isPrefix) return "cluster";
  const scope = isPrefix ? " (prefix)" : name === "*" && " (all)";
  return verbatim([quiet(`${cliWord(type)} `), h("bdi", null, name), scope && quiet(scope)]);
}

function denials({ refusals = [] }, { principal }) {
  const rows = refusals.filter((one) => !principal || one.principal === principal).slice(0, ROWS);
  return (
    rows.length > 0 &&
    section(
      "Recent denials",
      table(
        "Recent denials",
        rows,
        {
          Principal: person,
          ...(rows.some((one) => one.groups?.length) && { Groups: (one) => verbatim(one.groups?.join(", ")) }),
          Operation: (one) => cliWord(one.operation),
          Resource: resource,
          "#Count": (one) => count(one.count),
          Last: (one) => time(one.lastMs).replace(/\.\d+/, ""),
          From: (one) => one.host,
        },
        "stacked",
      ),
    )
  );
}

/** The ACLs that apply to a principal by its name, through its roles, or as one of all users. */
function aclsOf(principal, rules, roles) {
  const applying = new Set([principal, ...rolesOf(principal, roles).map((name) => `Role:${name}`)]);
  if (principal.startsWith("User:")) applying.add("User:*");
  return rules.filter((rule) => applying.has(rule.principal));
}

export async function aclsPage(query) {
  const { principal } = query;
  const answer = await unlessDenied("ListRules", {});
  if (answer.error) return framed("acls", answer);
  const [refused, roles] = await Promise.all([unlessDenied("ListRefusals", {}), principal ? attempt("ListRoles") : {}]);
  const rules = principal ? aclsOf(principal, answer.rules, roles) : answer.rules;
  const [tone, mode, meaning] = MODES[answer.mode] ?? MODES.ACCESS_MODE_OFF;
  return framed("acls", answer, () => [
    h("p", null, state(tone, mode), withCommands(meaning)),
    principal && h("p", null, "These apply to ", h("bdi", null, principal), ". ", link("Show all ACLs", "acls")),
    rules.length === 0
      ? nothing("There are no ACLs. Add one:", "varve acl allow billing read topic:orders")
      : listing("acls", query, rules, (rule) => [rule.principal, rule.name], {
          Principal: (rule) => verbatim(rule.principal),
          Effect: (rule) => (rule.allows ? state("good", "allow") : state("bad", "deny")),
          Operation: (rule) => cliWord(rule.operation),
          Resource: resource,
          From: ({ host }) => (host === "" || host === "*" ? quiet("any address") : verbatim(host)),
        }),
    denials(refused, query),
  ]);
}

const limit = (value, unit) => (value > 0 ? unit(value) : quiet("none"));

/** A quota names a principal, a client id or both, and `wildcard` is the default for each one without its own. */
function entity(name, wildcard, kind) {
  if (!name) return quiet(`any ${kind}`);
  return name === wildcard ? `each ${kind} (default)` : verbatim(name);
}

export async function quotasPage(query) {
  const answer = await unlessDenied("ListQuotas", {});
  return framed("quotas", answer, () =>
    answer.quotas.length === 0
      ? nothing("There are no quotas. Set one:", "varve quota set billing --produce 10MB/s")
      : [
          listing("quotas", query, answer.quotas, (quota) => [quota.principal, quota.clientId], {
            User: (quota) => entity(quota.principal, "User:*", "user"),
            "Client id": (quota) => entity(quota.clientId, "*", "client id"),
            "#Produce": (quota) => limit(quota.produceBytesPerSecond, rate),
            "#Consume": (quota) => limit(quota.consumeBytesPerSecond, rate),
            "#Request time": (quota) => limit(quota.requestPercentage, (percent) => `${percent}% of a thread`),
            "#Partition changes": (quota) => limit(quota.controllerMutationRate, frequency),
          }),
          h("p", { class: "quiet" }, "Each node applies these limits separately."),
        ],
  );
}
