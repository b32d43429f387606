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

const readOnly = () => ({
  title: "This console is read-only",
  fields: () =>
    h("p", null, withCommands("To make changes here, set `console.actions: true` on this node and restart it.")),
});

export function actionButtons(page, query, start) {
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
  const offered = BY_PAGE.get(page);
  return (
    offered && h("div", { class: "row" }, Object.entries(HAS_ACTIONS ? offered : { "Read-only": readOnly }).map(button))
  );
}
