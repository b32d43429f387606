// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.proto.v1.TransactionDescription;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The errors that the client reports for a transaction. */
public final class TransactionErrors {
    static final String FENCED = "PRODUCER_FENCED";
    static final String UNKNOWN_ID = "INVALID_PRODUCER_ID_MAPPING";
    private static final String ABORTABLE = "TRANSACTION_ABORTABLE";
    private static final String REPEAT = "abort it and repeat its work";
    private static final Set<String> VERDICTS = Set.of(FENCED, UNKNOWN_ID, ABORTABLE, "INVALID_TXN_STATE");

    private TransactionErrors() {}

    /** Returns whether the error is a final statement about the whole transaction (T3), and not about one request. */
    public static boolean isVerdict(ErrorDetails error) {
        return VERDICTS.contains(error.reason());
    }

    /** Returns the error of a commit after a write has failed. It keeps the reason of that failure. */
    static ErrorDetails cannotCommit(String id, ErrorDetails failure) {
        ErrorDetails error = failure.withOutcome(Outcome.NOT_APPLIED);
        return isVerdict(failure)
                ? error
                : error.withMessage("the transaction of " + id + " cannot commit, because one of its writes failed: "
                        + failure.message());
    }

    /** Returns the error of the unacknowledged records of a transaction in which another record has failed. */
    static ErrorDetails afterFailure(ErrorDetails failure) {
        return isVerdict(failure)
                ? failure
                : abortable("another write of the record's transaction failed: " + failure.message(), REPEAT);
    }

    static ErrorDetails topicRecreated(String topic) {
        return abortable("topic " + topic + " was deleted and recreated during the transaction", REPEAT);
    }

    static ErrorDetails aborted(String id) {
        return abortable("the transaction of " + id + " was aborted before the record was acknowledged", "");
    }

    static ErrorDetails inDoubt(String id, ErrorDetails last) {
        return new ErrorDetails(
                last.code(),
                last.reason(),
                "the transaction of " + id + " may or may not have committed: " + last.message(),
                "call commit again to find out; the transaction can no longer be aborted",
                last.retriable(),
                Outcome.INDETERMINATE,
                last.metadata(),
                last.cause());
    }

    /** Returns the error of a commit whose outcome the coordinator no longer knows. */
    static ErrorDetails forgotten(String id, ErrorDetails verdict) {
        return new ErrorDetails(
                verdict.code(),
                verdict.reason(),
                verdict.message() + "; an earlier attempt may have committed the transaction of " + id,
                "close this producer, and read with READ_COMMITTED to find out whether the transaction committed",
                false,
                Outcome.INDETERMINATE,
                verdict.metadata(),
                verdict.cause());
    }

    /**
     * Returns the cause of INVALID_PRODUCER_EPOCH. A partition knows only that a marker has ended the epoch, and the
     * coordinator knows why.
     *
     * @param found the coordinator's description of the id; null if it is not available
     */
    public static ErrorDetails staleEpoch(
            String id, long producerId, short epoch, @Nullable TransactionDescription found) {
        if (found != null && (found.getProducerId() != producerId || found.getProducerEpoch() > epoch + 1)) {
            return fenced(id);
        }
        String aborted = "the transaction of " + id + " was aborted ";
        if (found == null || found.getProducerEpoch() <= epoch) {
            return abortable(
                    aborted + "by its timeout, by an operator or by another producer with that id",
                    REPEAT + "; the abort fails if another producer has taken over");
        }
        return switch (found.getEndCause()) {
            case END_CAUSE_TIMEOUT ->
                abortable(
                        aborted + "because it was open for longer than its timeout of " + found.getTimeoutMs() + " ms",
                        REPEAT + "; raise the transaction timeout if the work needs more time");
            case END_CAUSE_OPERATOR -> abortable(aborted + "by an operator", REPEAT);
            case END_CAUSE_FENCED -> fenced(id);
            default -> aborted(id);
        };
    }

    private static ErrorDetails fenced(String id) {
        return new ErrorDetails(
                ErrorCode.FAILED_PRECONDITION,
                FENCED,
                "another producer has taken over transactional id " + id,
                "close this producer, and give each running instance its own transactional id",
                false,
                Outcome.NOT_APPLIED,
                Map.of("transactionalId", id),
                null);
    }

    private static ErrorDetails abortable(String message, String hint) {
        return new ErrorDetails(
                ErrorCode.ABORTED, ABORTABLE, message, hint, false, Outcome.NOT_APPLIED, Map.of(), null);
    }
}
