// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.transaction;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.client.TopicPartition;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.client.internal.messages.Pages;
import io.varve.proto.v1.ListOpenTransactionsResponse;
import io.varve.proto.v1.ListTransactionsRequest;
import io.varve.proto.v1.ListTransactionsResponse;
import io.varve.proto.v1.OpenTransaction;
import io.varve.proto.v1.TransactionDescription;
import io.varve.proto.v1.TransactionState;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The transactions that are open in one partition, and what the coordinators know of their producers. <i>Immutable.</i>
 *
 * @param ids the transactional ids of those producers, as far as the caller may describe them
 */
record PartitionTransactions(
        TopicPartition partition, ListOpenTransactionsResponse open, ListTransactionsResponse ids) {
    private static final int NAMED_OFFSETS_MAX = 5;

    /** Asks the coordinators, and blocks until they have answered. */
    static PartitionTransactions withIds(
            AdminMessages calls, TopicPartition partition, ListOpenTransactionsResponse open) {
        ListTransactionsRequest.Builder request = ListTransactionsRequest.newBuilder();
        open.getTransactionsList().forEach(one -> request.addProducerIds(one.getProducerId()));
        return new PartitionTransactions(
                partition,
                open,
                open.getTransactionsCount() == 0
                        ? ListTransactionsResponse.getDefaultInstance()
                        : Pages.transactions(calls, request.build()).join());
    }

    /** Returns the partition as commands take it. */
    String label() {
        return partition.topic() + ":" + partition.partition();
    }

    /** Returns the transaction that begins at this offset, or throws a {@link CommandFailure}. */
    OpenTransaction at(long firstOffset) {
        return open.getTransactionsList().stream()
                .filter(one -> one.getFirstOffset() == firstOffset)
                .findFirst()
                .orElseThrow(() -> new CommandFailure(
                        ExitStatus.CONFLICT,
                        "INVALID_TXN_STATE",
                        "no open transaction begins at offset " + firstOffset + " of " + label(),
                        open.getTransactionsCount() == 0
                                ? "the partition has no open transaction, so there is nothing to abort"
                                : open.getTransactionsList().stream()
                                        .limit(NAMED_OFFSETS_MAX)
                                        .map(one -> Long.toString(one.getFirstOffset()))
                                        .collect(Collectors.joining(
                                                ", ", "use the first offset of an open transaction: ", ""))));
    }

    /** Returns why the transaction may not be hanging, so that an abort in one partition could break its atomicity. */
    Optional<String> warning(OpenTransaction transaction) {
        TransactionDescription known = idOf(transaction).orElse(null);
        if (known == null) {
            return Optional.of(
                    ids.getErrorsCount() > 0
                            ? "the transaction may not be hanging, because not every coordinator could be asked: "
                                    + ids.getErrors(0).getMessage()
                            : "no transactional id that you may describe has this producer; continue only if varve why "
                                    + label() + " reports HANGING_TRANSACTION");
        }
        String id = TransactionReport.id(known);
        return switch (known.getState()) {
            case TRANSACTION_STATE_ONGOING ->
                Optional.of(
                        "the coordinator knows an ongoing transaction of this producer, which could still commit in its other partitions;"
                                + " abort it everywhere with varve transaction abort " + id);
            case TRANSACTION_STATE_PREPARE_COMMIT, TRANSACTION_STATE_PREPARE_ABORT ->
                Optional.of("the coordinator is still writing this producer's "
                        + (known.getState() == TransactionState.TRANSACTION_STATE_PREPARE_COMMIT ? "commit" : "abort")
                        + " markers; varve transaction describe " + id + " shows what delays them");
            default -> Optional.empty();
        };
    }

    private Optional<TransactionDescription> idOf(OpenTransaction transaction) {
        return ids.getTransactionsList().stream()
                .filter(one -> one.getProducerId() == transaction.getProducerId())
                .findFirst();
    }

    String table(long nowMillis) {
        Table table = new Table(">FIRST-OFFSET", ">PRODUCER", ">EPOCH", ">OPEN-FOR", "ID", "STATE");
        for (OpenTransaction one : open.getTransactionsList()) {
            Optional<TransactionDescription> known = idOf(one);
            table.row(
                    one.getFirstOffset(),
                    one.getProducerId(),
                    one.getProducerEpoch(),
                    Units.span(Math.max(0, nowMillis - one.getStartTimeMs())),
                    known.map(TransactionReport::id).orElse("-"),
                    known.map(id -> TransactionReport.word(id.getState())).orElse("unknown"));
        }
        return "PARTITION " + label() + "   LAST-STABLE-OFFSET " + open.getLastStableOffset() + "   HIGH-WATERMARK "
                + open.getHighWatermark() + "\n\n" + table.render();
    }
}
