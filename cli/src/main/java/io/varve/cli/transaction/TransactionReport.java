// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.transaction;

import io.varve.cli.Table;
import io.varve.cli.Units;
import io.varve.proto.AclWords;
import io.varve.proto.v1.TransactionDescription;
import io.varve.proto.v1.TransactionPartition;
import io.varve.proto.v1.TransactionState;
import java.util.List;

/** Formats transactional ids for people. Stateless. */
final class TransactionReport {
    /** The states in which a transaction holds back the last stable offset of a partition. */
    static final List<TransactionState> OPEN = List.of(
            TransactionState.TRANSACTION_STATE_ONGOING,
            TransactionState.TRANSACTION_STATE_PREPARE_COMMIT,
            TransactionState.TRANSACTION_STATE_PREPARE_ABORT);

    private TransactionReport() {}

    /** Quotes the id, which a producer chooses, so that it cannot control a terminal and can be pasted into a command. */
    static String id(TransactionDescription one) {
        return AclWords.shell(one.getTransactionalId());
    }

    static String word(TransactionState state) {
        return Table.word(state, "TRANSACTION_STATE_");
    }

    static String list(List<TransactionDescription> ids, long nowMillis) {
        Table table = new Table("ID", "STATE", ">OPEN-FOR", ">TIMEOUT", ">PRODUCER", ">EPOCH", ">COORDINATOR");
        for (TransactionDescription one : ids) {
            table.row(
                    id(one),
                    word(one.getState()),
                    OPEN.contains(one.getState()) ? since(one.getStartTimeMs(), nowMillis) : "-",
                    Units.span(one.getTimeoutMs()),
                    one.getProducerId(),
                    one.getProducerEpoch(),
                    one.getCoordinatorId());
        }
        return table.render();
    }

    static String describe(TransactionDescription one, long nowMillis) {
        String head = "ID %s   STATE %s   PRODUCER %s   EPOCH %s   TIMEOUT %s   COORDINATOR %s%n%s%n"
                .formatted(
                        id(one),
                        word(one.getState()),
                        one.getProducerId(),
                        one.getProducerEpoch(),
                        Units.span(one.getTimeoutMs()),
                        one.getCoordinatorId(),
                        summary(one, nowMillis));
        if (one.getPartitionsCount() == 0) {
            return head;
        }
        boolean isOngoing = one.getState() == TransactionState.TRANSACTION_STATE_ONGOING;
        Table table = isOngoing ? new Table("TOPIC", ">PARTITION") : new Table("TOPIC", ">PARTITION", "MARKER");
        for (TransactionPartition partition : one.getPartitionsList()) {
            if (isOngoing) {
                table.row(partition.getTopic(), partition.getPartition());
            } else {
                table.row(
                        partition.getTopic(),
                        partition.getPartition(),
                        partition.getMarkerProblem().isEmpty() ? "in flight" : partition.getMarkerProblem());
            }
        }
        return head + "\n" + table.render();
    }

    private static String summary(TransactionDescription one, long nowMillis) {
        String idle = " The id was last used " + since(one.getLastUpdateTimeMs(), nowMillis) + " ago.";
        return switch (one.getState()) {
            case TRANSACTION_STATE_ONGOING ->
                "The transaction has been open for " + since(one.getStartTimeMs(), nowMillis) + ", and times out in "
                        + since(nowMillis, one.getStartTimeMs() + one.getTimeoutMs()) + ".";
            case TRANSACTION_STATE_PREPARE_COMMIT -> "The transaction is committed, and its markers are being written.";
            case TRANSACTION_STATE_PREPARE_ABORT ->
                "The transaction was aborted" + cause(one) + ", and its markers are being written.";
            case TRANSACTION_STATE_COMPLETE_COMMIT -> "The last transaction was committed." + idle;
            case TRANSACTION_STATE_COMPLETE_ABORT -> "The last transaction was aborted" + cause(one) + "." + idle;
            default -> "The producer has no open transaction." + idle;
        };
    }

    private static String cause(TransactionDescription one) {
        return switch (one.getEndCause()) {
            case END_CAUSE_PRODUCER -> " by its producer";
            case END_CAUSE_TIMEOUT -> " because it timed out";
            case END_CAUSE_FENCED -> " because another producer started with the same id";
            case END_CAUSE_OPERATOR -> " by an operator";
            case END_CAUSE_UNSPECIFIED, UNRECOGNIZED -> "";
        };
    }

    /** Formats an interval, or zero if it is negative, because the clocks of the coordinator and of this machine may differ. */
    private static String since(long earlierMillis, long laterMillis) {
        return Units.span(Math.max(0, laterMillis - earlierMillis));
    }
}
