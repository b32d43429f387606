// SPDX-License-Identifier: Apache-2.0
// Which actions each page offers.
import { addPartitions, configureTopic, createTopic, deleteTopic } from "./manage.js";
import { withCommands } from "./parts.js";
import { h } from "./preact.js";
import { produceRecord } from "./produce.js";
import { redrive } from "./redrive.js";
import { resetOffsets } from "./reset.js";
import { HAS_ACTIONS } from "./settings.js";
import { configureSchemas, deleteSchemas, registerSchema } from "./subjects.js";
import { abortTransaction } from "./transactions.js";

const PRODUCE = { "Produce record": produceRecord };
const TOPIC = { ...PRODUCE, Configure: configureTopic, "Add partitions": addPartitions, "Delete topic": deleteTopic };
const BY_PAGE = new Map(
  Object.entries({
    topics: { "Create topic": createTopic },
    topic: TOPIC,
    partition: PRODUCE,
    records: TOPIC,
    schemas: { "Register schema": registerSchema, Configure: configureSchemas },
    subject: { "Register version": registerSchema, Configure: configureSchemas, Delete: deleteSchemas },
    group: { "Reset offsets": resetOffsets },
    queue: { "Redrive dead letters": redrive },
    transaction: { "Abort transaction": abortTransaction },
  }),
);

/** The resource that a page shows, and the parameter of the address that names it. */
const RESOURCES = new Map(
  Object.entries({
    topic: ["TOPIC", "topic"],
    partition: ["TOPIC", "topic"],
    records: ["TOPIC", "topic"],
    subject: ["SUBJECT", "subject"],
    group: ["GROUP", "group"],
    queue: ["GROUP", "queue"],
    transaction: ["TRANSACTIONAL_ID", "id"],
  }),
);
const PERMISSIONS = new Map([
  [produceRecord, "WRITE"],
  [configureTopic, "ALTER_CONFIGS"],
  [addPartitions, "ALTER"],
  [deleteTopic, "DELETE"],
  [registerSchema, "WRITE"],
  [configureSchemas, "ALTER_CONFIGS"],
  [deleteSchemas, "DELETE"],
  [resetOffsets, "READ"],
  [redrive, "READ"],
  [abortTransaction, "WRITE"],
]);

/** The request of `WhoAmI` for the user's permissions on a page. */
export function resourceOf(page, query) {
  const [type, parameter] = RESOURCES.get(page) ?? [];
  return type && { resource: `RESOURCE_${type}`, name: query[parameter] };
}

const readOnly = () => ({
  title: "This console is read-only",
  fields: () =>
    h("p", null, withCommands("To make changes here, set `console.actions: true` on this node and restart it.")),
});

/** `operations` are those that the user may perform on the page's resource. */
export function actionButtons(page, query, operations, start) {
  const button = ([label, action]) =>
    h(
      "button",
      {
        key: label,
        class: [deleteTopic, deleteSchemas].includes(action) ? "bad" : null,
        type: "button",
        "aria-haspopup": "dialog",
        onClick: () => start(action(query)),
      },
      label,
    );
  if (!BY_PAGE.has(page)) return null;
  const isAllowed = ([, action]) => !RESOURCES.has(page) || operations.includes(`OPERATION_${PERMISSIONS.get(action)}`);
  const offered = HAS_ACTIONS ? Object.entries(BY_PAGE.get(page)).filter(isAllowed) : [["Read-only", readOnly]];
  return h("div", { class: "row" }, offered.map(button));
}
