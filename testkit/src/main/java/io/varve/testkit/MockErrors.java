// SPDX-License-Identifier: Apache-2.0
package io.varve.testkit;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.TopicPartition;
import io.varve.client.VarveException;
import io.varve.client.errors.KeyConflictException;
import io.varve.client.errors.OffsetMismatchException;
import io.varve.client.errors.OffsetOutOfRangeException;
import io.varve.client.errors.ProducerFencedException;
import io.varve.client.errors.TimeoutException;
import io.varve.client.errors.TransactionAbortableException;
import io.varve.client.errors.UnknownTopicOrPartitionException;
import java.util.Map;

/** Creates common exceptions to inject into the mocks. Construct other exceptions from {@link ErrorDetails}. */
public final class MockErrors {
    private MockErrors() {}

    /** Returns a retriable timeout whose outcome is {@link Outcome#INDETERMINATE}. */
    public static VarveException timeout() {
        return new TimeoutException(new ErrorDetails(
                ErrorCode.DEADLINE_EXCEEDED,
                "REQUEST_TIMED_OUT",
                "the request timed out",
                "",
                true,
                Outcome.INDETERMINATE,
                Map.of(),
                null));
    }

    /** Returns an exception for an unknown topic or partition, whose outcome is {@link Outcome#NOT_APPLIED}. */
    public static VarveException unknown(String topicOrPartition) {
        return new UnknownTopicOrPartitionException(
                refusal(ErrorCode.NOT_FOUND, "UNKNOWN_TOPIC_OR_PARTITION", "there is no " + topicOrPartition));
    }

    /** Returns the exception of a transaction that was aborted, for example by its timeout. */
    public static VarveException transactionAborted() {
        return new TransactionAbortableException(
                refusal(ErrorCode.ABORTED, "TRANSACTION_ABORTABLE", "the transaction was aborted"));
    }

    static VarveException fenced() {
        return new ProducerFencedException(refusal(
                ErrorCode.FAILED_PRECONDITION,
                "PRODUCER_FENCED",
                "another producer has taken over the transactional id"));
    }

    static VarveException unexpectedEnd(TopicPartition partition, long expected, long actual) {
        boolean grown = actual > expected;
        ErrorDetails details = new ErrorDetails(
                grown ? ErrorCode.ABORTED : ErrorCode.OUT_OF_RANGE,
                grown ? "OFFSET_MISMATCH" : "OFFSET_OUT_OF_RANGE",
                "partition " + partition + " ends at offset " + actual + ", not at the expected offset " + expected,
                "",
                false,
                Outcome.NOT_APPLIED,
                Map.of("expected", Long.toString(expected), "actual", Long.toString(actual)),
                null);
        return grown ? new OffsetMismatchException(details) : new OffsetOutOfRangeException(details);
    }

    static VarveException keyConflict(TopicPartition partition, long offset, long readOffset) {
        return new KeyConflictException(new ErrorDetails(
                ErrorCode.ABORTED,
                "KEY_CONFLICT",
                "partition " + partition + ": the key has changed since offset " + offset,
                "",
                false,
                Outcome.NOT_APPLIED,
                Map.of("readOffset", Long.toString(readOffset)),
                null));
    }

    static ErrorDetails refusal(ErrorCode code, String reason, String message) {
        return new ErrorDetails(code, reason, message, "", false, Outcome.NOT_APPLIED, Map.of(), null);
    }
}
