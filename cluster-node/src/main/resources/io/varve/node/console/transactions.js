// SPDX-License-Identifier: Apache-2.0
// The pages of all transactional ids, and of one.
import { call, only } from "./api.js";
import { change, warning } from "./dialog.js";
import { count, duration, time, word } from "./format.js";
import { facts, failure, link, nodeLink, nothing, paged, partitionLink, section, state, table } from "./parts.js";
import { h } from "./preact.js";

const UNFINISHED = ["ONGOING", "PREPARE_COMMIT", "PREPARE_ABORT"].map((name) => `TRANSACTION_STATE_${name}`);
const CAUSES = {
  END_CAUSE_PRODUCER: "its producer",
  END_CAUSE_TIMEOUT: "its timeout",
  END_CAUSE_FENCED: "a newer producer instance",
  END_CAUSE_OPERATOR: "an operator",
};

const isUnfinished = (one) => UNFINISHED.includes(one.state);
const transactionState = (one) => state(isUnfinished(one) ? "warn" : "good", word(one.state));
const openFor = (one) => duration(isUnfinished(one) ? Math.max(0, Date.now() - one.startTimeMs) : -1);

export async function transactionsPage(query) {
  const { transactions, nextPageToken, errors } = await call("ListTransactions", {
    states: query.all ? [] : UNFINISHED,
  });
  const other = query.all
    ? link("Show only open transactions", "transactions")
    : link("Show all transactional ids", "transactions", { all: 1 });
  const what = query.all ? "transactional ids" : "open transactions";
  const { rows, pager } = paged(transactions, "transactions", query);
  return [
    h("p", null, other),
    errors.map(failure),
    nextPageToken && h("p", { class: "warn" }, `Only the first ${count(transactions.length)} ids are shown.`),
    rows.length === 0
      ? nothing(errors.length > 0 ? `The ${what} are unknown.` : `There are no ${what} that you may see.`)
      : table("Transactions", rows, {
          "Transactional id": ({ transactionalId: id }) => link(id, "transaction", { id }),
          State: transactionState,
          "#Open for": openFor,
          "#Timeout": (one) => duration(one.timeoutMs),
          Coordinator: (one) => nodeLink(one.coordinatorId),
        }),
    pager,
  ];
}

export const abortTransaction = ({ id }) => ({
  title: `Abort the transaction of ${id}`,
  verb: "Abort",
  confirm: id,
  fields: () =>
    warning("This aborts the transaction that is open when you confirm. Committed readers never see its records."),
  async run() {
    await change("AbortTransaction", { transactionalId: id });
    return { message: `Aborted the transaction of ${id}.` };
  },
});

export async function transactionPage(query) {
  const one = only((await call("DescribeTransactions", { transactionalIds: [query.id] })).transactions);
  const { rows, pager } = paged(one.partitions, "transaction", query);
  return [
    facts({
      State: transactionState(one),
      "Open for": openFor(one),
      Timeout: duration(one.timeoutMs),
      Producer: `${one.producerId}, epoch ${one.producerEpoch}`,
      "Last used": time(one.lastUpdateTimeMs),
      "Last ended by": CAUSES[one.endCause] ?? "none has ended",
      Coordinator: nodeLink(one.coordinatorId),
    }),
    rows.length > 0 &&
      section(
        "Partitions without a marker",
        table("Partitions without a marker", rows, {
          Partition: partitionLink,
          Problem: (part) => (part.markerProblem ? state("bad", part.markerProblem) : "none"),
        }),
        pager,
      ),
  ];
}
