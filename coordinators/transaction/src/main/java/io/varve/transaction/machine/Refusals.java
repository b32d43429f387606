// SPDX-License-Identifier: Apache-2.0
package io.varve.transaction.machine;

import io.varve.proto.ErrorReasons;
import io.varve.proto.ShellWord;
import io.varve.proto.v1.EndCause;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The coordinator's errors. */
final class Refusals {
    private Refusals() {}

    /** Returns the error for an identity that is not the id's current one. */
    static Error notCurrent(String id, @Nullable IdState state, ProducerIdAndEpoch given) {
        if (state == null) {
            return error(
                    ErrorReason.ERROR_REASON_INVALID_PRODUCER_ID_MAPPING,
                    id,
                    "transactional id " + id + " has expired or was never initialized",
                    "initialize the producer again");
        }
        Decision decision = state.decision();
        if (decision != null
                && decision.writer().equals(given)
                && given.equals(state.previous())
                && decision.cause() != EndCause.END_CAUSE_PRODUCER) {
            return decision.cause() == EndCause.END_CAUSE_TIMEOUT
                    ? error(
                            ErrorReason.ERROR_REASON_TRANSACTION_ABORTABLE,
                            id,
                            "the transaction of " + id
                                    + " was aborted because it was open for longer than its timeout of "
                                    + state.timeoutMillis() + " ms",
                            "abort it and repeat its work; raise the transaction timeout if the work needs more time")
                    : error(
                            ErrorReason.ERROR_REASON_TRANSACTION_ABORTABLE,
                            id,
                            "the transaction of " + id + " was aborted by an operator",
                            "abort it and repeat its work");
        }
        if (given.id() != state.producer().id()
                && (decision == null || given.id() != decision.writer().id())) {
            return error(
                    ErrorReason.ERROR_REASON_INVALID_PRODUCER_ID_MAPPING,
                    id,
                    "transactional id " + id + " belongs to producer "
                            + state.producer().id() + ", not to producer " + given.id(),
                    "initialize the producer again");
        }
        return fenced(id, state, given);
    }

    static Error fenced(String id, IdState state, ProducerIdAndEpoch given) {
        return error(
                ErrorReason.ERROR_REASON_PRODUCER_FENCED,
                id,
                "another producer has taken over transactional id " + id + ": it is " + state.producer()
                        + ", and this is " + given,
                "close this producer, and give each running instance its own transactional id");
    }

    /**
     * Returns the error for a commit under an identity that is not current. Only the latest decision is kept, so the commit may be a retry whose first
     * attempt succeeded. The outcome says whether that is ruled out (I32).
     */
    static Error commitNotCurrent(String id, @Nullable IdState state, ProducerIdAndEpoch given) {
        Error error = notCurrent(id, state, given);
        return state != null && neverCommitted(state, given)
                ? error
                : error.toBuilder().setOutcome(Outcome.OUTCOME_INDETERMINATE).build();
    }

    private static boolean neverCommitted(IdState state, ProducerIdAndEpoch given) {
        Decision decision = state.decision();
        if (decision != null && decision.writer().id() == given.id()) {
            short decided = decision.writer().epoch();
            return decided < given.epoch() || (decided == given.epoch() && !decision.commit());
        }
        return state.producer().id() == given.id();
    }

    static Error noOpenTransaction(String id) {
        return error(
                ErrorReason.ERROR_REASON_INVALID_TXN_STATE,
                id,
                "transactional id " + id + " has no open transaction",
                "");
    }

    static Error alreadyDecided(String id, boolean committed) {
        return error(
                ErrorReason.ERROR_REASON_INVALID_TXN_STATE,
                id,
                "the transaction of " + id + " is already "
                        + (committed ? "committed, and cannot be aborted" : "aborted, and cannot be committed"),
                "");
    }

    static Error notAdded(String id, String partition) {
        return error(
                ErrorReason.ERROR_REASON_INVALID_TXN_STATE,
                id,
                "partition " + partition + " is not part of an open transaction of " + id,
                "add the partition to the transaction before writing to it");
    }

    static Error commitBeforeWrites(String id) {
        return error(
                ErrorReason.ERROR_REASON_CONCURRENT_TRANSACTIONS,
                id,
                "the previous transaction of " + id + " is not complete, and no write has begun another",
                "commit again when the transaction's writes are acknowledged");
    }

    static Error markersPending(String id) {
        return error(
                ErrorReason.ERROR_REASON_CONCURRENT_TRANSACTIONS,
                id,
                "the previous transaction of " + id + " has not reached all its partitions yet",
                "try again soon; varve transaction describe " + ShellWord.of(id) + " shows which are missing");
    }

    static Error notFound(String id) {
        return error(
                ErrorReason.ERROR_REASON_TRANSACTIONAL_ID_NOT_FOUND,
                id,
                "there is no transactional id " + id,
                "list the ids with varve transaction list");
    }

    static Error tooManyIds(String id, int limit) {
        return error(
                ErrorReason.ERROR_REASON_THROTTLING_QUOTA_EXCEEDED,
                id,
                "the coordinator of " + id + " has " + limit + " unfinished transactions, which is its limit",
                "try again when some of them have ended");
    }

    static Error invalidTimeout(String id, int timeoutMillis, long maxMillis) {
        return error(
                ErrorReason.ERROR_REASON_INVALID_TRANSACTION_TIMEOUT,
                id,
                "the transaction timeout of " + id + " is " + timeoutMillis + " ms, but it must be from 1 to "
                        + maxMillis + " ms",
                timeoutMillis > 0
                        ? "lower the producer's timeout, or raise the node setting transaction.max.timeout.ms"
                        : "");
    }

    static Error invalidId(String id) {
        return ErrorReasons.error(
                ErrorReason.ERROR_REASON_INVALID_REQUEST,
                "a transactional id must have 1 to " + TransactionSettings.ID_LENGTH_MAX
                        + " characters, but this one has " + id.length());
    }

    private static Error error(ErrorReason reason, String id, String message, String hint) {
        return ErrorReasons.error(reason, message, hint, Outcome.OUTCOME_NOT_APPLIED, Map.of("transactionalId", id));
    }
}
