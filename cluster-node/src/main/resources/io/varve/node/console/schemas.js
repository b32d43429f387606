// SPDX-License-Identifier: Apache-2.0
// The pages of the schema registry: all subjects, one subject, and the schema with an id.
import { attempt, call } from "./api.js";
import { checkbox, menu, Paged, pagedText, withoutBlanks } from "./controls.js";
import { schemaLink } from "./decode.js";
import { count, parseWhole } from "./format.js";
import {
  address,
  facts,
  failure,
  field,
  form,
  link,
  nothing,
  paged,
  pagerAfter,
  quiet,
  ROWS,
  section,
  state,
  table,
  titledTable,
  verbatim,
} from "./parts.js";
import { h } from "./preact.js";

export const TYPES = { SCHEMA_TYPE_AVRO: "Avro", SCHEMA_TYPE_PROTOBUF: "Protobuf", SCHEMA_TYPE_JSON: "JSON Schema" };
export const INDENTED = "SCHEMA_TEXT_FORMAT_INDENTED";
const PAGE = { characters: 50_000, lines: 1000 };
const DIFF_CLASSES = { "+": "good", "-": "bad", "@": "quiet" };

/** COMPATIBILITY_FULL is "FULL", as in the REST API. */
export const setting = (constant) => constant.replace(/^(COMPATIBILITY|SCHEMA_MODE)_/, "");

const versionLink = (text, { subject, version }) => link(text, "subject", { subject, version });
const deletion = ({ deleted }) => deleted && [" ", state("warn", "soft-deleted")];
const VERSION_COLUMNS = {
  Subject: (one) => verbatim(versionLink(one.subject, one)),
  Version: (one) => [one.version, deletion(one)],
};

function noSubjects({ prefix, after }) {
  if (after) return nothing("There are no more subjects.");
  if (prefix) return nothing("No subject begins with this text. Letter case matters.");
  return nothing(
    "There are no subjects that you may describe. A serializer registers its schema when it first produces, or you can register one:",
    "varve schema create orders-value order.avsc",
  );
}

export async function schemasPage(query) {
  const { prefix, after, deleted } = query;
  const { subjects } = await call("ListSubjects", { prefix, after, includeDeleted: Boolean(deleted), limit: ROWS + 1 });
  const rows = subjects.slice(0, ROWS);
  const columns = {
    Subject: (one) => verbatim([link(one.subject, "subject", { subject: one.subject }), deletion(one)]),
    Type: (one) => TYPES[one.type],
    "#Versions": (one) => count(one.versions),
    Latest: (one) => [`version ${one.latestVersion}, `, schemaLink(one.latestId)],
    Compatibility: (one) => setting(one.compatibility),
    Mode: (one) => setting(one.mode),
  };
  return [
    form(
      { class: "row", role: "search" },
      (typed) => location.assign(address("schemas", withoutBlanks({ ...typed, prefix: typed.prefix.trim() }))),
      field("Subject begins with", { name: "prefix", type: "search", defaultValue: prefix }),
      checkbox("Include soft-deleted", "deleted", query),
      h("button", { type: "submit" }, "Filter"),
    ),
    rows.length === 0 ? noSubjects(query) : table("Subjects", rows, columns, "stacked"),
    pagerAfter("schemas", query, subjects.length > ROWS && rows.at(-1).subject),
  ];
}

const source = (text) => pagedText(text, PAGE.characters, (part) => h("pre", { class: "card" }, part));

const content = ({ text, references, metadataJson, ruleSetJson }) => [
  source(text),
  titledTable("References", references, { Name: (one) => verbatim(one.name), ...VERSION_COLUMNS }),
  metadataJson && section("Metadata", source(metadataJson)),
  ruleSetJson && section("Rule set", source(ruleSetJson)),
];

async function oneVersion(subject, version) {
  const [found, { ids = [] }] = await Promise.all([
    attempt("GetSchemaVersion", { subject, version, includeDeleted: true, format: INDENTED }),
    attempt("ListReferencingSchemas", { subject, version }),
  ]);
  if (found.error) return failure(found.error);
  const more = ids.length > ROWS && quiet(`and ${count(ids.length - ROWS)} more`);
  return [
    section([`Version ${version}`, deletion(found.version)], content(found.version.schema)),
    ids.length > 0 && section("Referenced by", h("p", { class: "row" }, ids.slice(0, ROWS).map(schemaLink), more)),
  ];
}

async function difference(subject, fromVersion, toVersion) {
  const { lines, error } = await attempt("DiffSchemaVersions", { subject, fromVersion, toVersion });
  if (error) return failure(error);
  const line = (text) => h("pre", { class: DIFF_CLASSES[text[0]] }, text);
  const draw = (start, end) => h("div", { class: "card diff" }, lines.slice(start, end).map(line));
  return section(
    `Changes from version ${fromVersion} to ${toVersion}`,
    lines.length === 0
      ? nothing("The two versions have the same text.")
      : h(Paged, { unit: "Lines", size: PAGE.lines, total: lines.length, draw }),
  );
}

function compareForm({ subject, from }, shown, numbers) {
  const older = from ?? numbers.find((one) => one < shown);
  const chosen = { from: String(older ?? shown), version: String(older ? shown : numbers[0]) };
  const options = numbers.map((one) => [one, one]);
  return form(
    { class: "row" },
    (typed) => location.assign(address("subject", { subject, ...typed })),
    menu("From version", "from", chosen, options),
    menu("To version", "version", chosen, options),
    h("button", { type: "submit" }, "Compare"),
  );
}

export async function subjectPage(query) {
  const { subject, version, from } = query;
  const versions = (await call("DescribeSubject", { subject, includeDeleted: true })).versions.toReversed();
  const active = versions.filter((one) => !one.deleted);
  const latest = active[0] ?? versions[0];
  const shown = version ? parseWhole("version", version) : latest.version;
  const [{ own, effective }, body] = await Promise.all([
    call("DescribeSchemaConfig", { subject }),
    from ? difference(subject, parseWhole("version", from), shown) : oneVersion(subject, shown),
  ]);
  const applying = (name) => [
    setting(effective[name])
      .split(/(?<=_)/)
      .map((part) => [part, h("wbr")]),
    own?.[name] !== effective[name] && quiet(" inherited"),
  ];
  const { rows, pager } = paged(versions, "subject", query);
  return [
    facts({
      Type: TYPES[latest.schema.type],
      "Latest version": [latest.version, deletion(latest)],
      Compatibility: applying("compatibility"),
      Mode: applying("mode"),
    }),
    section(
      "Versions",
      active.length > 1 &&
        compareForm(
          query,
          shown,
          active.map((one) => one.version),
        ),
      h(
        "div",
        { class: "versions" },
        table("Versions", rows, {
          Version: (one) => [versionLink(`version ${one.version}`, one), deletion(one)],
          Id: (one) => schemaLink(one.id),
        }),
      ),
      pager,
    ),
    body,
  ];
}

export async function schemaPage(query) {
  const id = parseWhole("schema id", query.id ?? "");
  const { schema, versions } = await call("GetSchema", { id, format: INDENTED, includeVersions: true });
  const { rows, pager } = paged(versions, "schema", query);
  return [titledTable("Subjects", rows, VERSION_COLUMNS), pager, section(TYPES[schema.type], content(schema))];
}
