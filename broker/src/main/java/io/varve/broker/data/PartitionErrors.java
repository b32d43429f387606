// SPDX-License-Identifier: Apache-2.0
package io.varve.broker.data;

import io.varve.broker.error.Refusals;
import io.varve.proto.ErrorReasons;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorReason;
import io.varve.proto.v1.Outcome;
import io.varve.record.BatchCheck;
import io.varve.replication.Append;
import io.varve.replication.AppendResult;
import io.varve.replication.OffsetAnswer;
import io.varve.replication.RejectReason;
import java.util.Map;
import java.util.stream.Collectors;

/** Converts the refusals of partitions to errors of the public API. */
final class PartitionErrors {
    /** In an error's metadata: the timestamp for which the batch was refused. */
    static final String TIMESTAMP = "timestampMs";

    private PartitionErrors() {}

    static ErrorReason reason(RejectReason reason) {
        return ErrorReason.valueOf("ERROR_REASON_" + reason.name());
    }

    static Error of(AppendResult.Rejected rejected) {
        Error error = error(rejected.reason(), rejected.message(), Outcome.OUTCOME_NOT_APPLIED);
        return rejected.timestampMillis() == AppendResult.NO_TIME
                ? error
                : error.toBuilder()
                        .putMetadata(TIMESTAMP, Long.toString(rejected.timestampMillis()))
                        .build();
    }

    /** @param expectedEndOffset the batch's condition, or {@link Append#ANY_OFFSET} */
    static Error of(AppendResult.Rejected rejected, long expectedEndOffset) {
        if (rejected.reason() == RejectReason.KEY_CONFLICT) {
            return of(rejected).toBuilder()
                    .putMetadata("readOffset", Long.toString(rejected.endOffset()))
                    .putMetadata(
                            "conflicts",
                            rejected.conflicts().stream().map(String::valueOf).collect(Collectors.joining(",")))
                    .build();
        }
        boolean isCondition = expectedEndOffset != Append.ANY_OFFSET
                && (rejected.reason() == RejectReason.OFFSET_MISMATCH
                        || rejected.reason() == RejectReason.OFFSET_OUT_OF_RANGE);
        return isCondition
                ? of(rejected).toBuilder()
                        .setHint("read the partition up to its end, and decide again")
                        .putMetadata("expected", Long.toString(expectedEndOffset))
                        .putMetadata("actual", Long.toString(rejected.endOffset()))
                        .build()
                : of(rejected);
    }

    static Error of(AppendResult.Indeterminate unknown) {
        return error(unknown.reason(), unknown.message(), Outcome.OUTCOME_INDETERMINATE);
    }

    static Error of(OffsetAnswer.Refused refused) {
        return refused(refused.reason(), refused.message());
    }

    static Error refused(RejectReason reason, String message) {
        return error(reason, message, Outcome.OUTCOME_NOT_APPLIED);
    }

    /** Records that the client has read are gone. It may continue at {@code endOffset}. */
    static Error truncated(long endOffset, int previousEpoch, String message) {
        return refused(RejectReason.LOG_TRUNCATED, message).toBuilder()
                .putMetadata(ReadHandle.END_OFFSET, Long.toString(endOffset))
                .putMetadata(ReadHandle.PREVIOUS_EPOCH, Integer.toString(previousEpoch))
                .build();
    }

    private static Error error(RejectReason reason, String message, Outcome outcome) {
        return ErrorReasons.error(reason(reason), message, hint(reason), outcome, Map.of());
    }

    /** For an invalid batch. */
    static Error of(BatchCheck.Kind kind, String detail, String partition) {
        String message = "partition " + partition + ": " + detail;
        return switch (kind) {
            case TOO_LARGE ->
                Refusals.of(
                        ErrorReason.ERROR_REASON_MESSAGE_TOO_LARGE,
                        message,
                        "send smaller batches, or raise max.message.bytes of the topic");
            case BAD_CRC, TOO_SHORT, BAD_LENGTH, NOT_ONE_BATCH ->
                ErrorReasons.error(ErrorReason.ERROR_REASON_CORRUPT_MESSAGE, message);
            case BAD_CODEC -> ErrorReasons.error(ErrorReason.ERROR_REASON_UNSUPPORTED_COMPRESSION_TYPE, message);
            default -> ErrorReasons.error(ErrorReason.ERROR_REASON_INVALID_RECORD, message);
        };
    }

    private static String hint(RejectReason reason) {
        return switch (reason) {
            case NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH ->
                "refresh the metadata and send the request to the current leader";
            case UNKNOWN_LEADER_EPOCH -> "try again: this node has not received the new leader epoch yet";
            case LEADER_NOT_AVAILABLE -> "try again soon";
            case INVALID_REQUIRED_ACKS -> "use acks=all, or a producer without idempotence";
            case INVALID_TIMESTAMP ->
                "correct the producer's clock, or let the leader set the timestamps (message.timestamp.type=LogAppendTime)";
            case UNKNOWN_PRODUCER_ID -> "start a new producer epoch once no batches are in flight";
            case INVALID_PRODUCER_EPOCH ->
                "the producer's transaction has timed out or was aborted, or a newer instance has fenced it; varve transaction describe ID shows which";
            case DISK_FULL ->
                "delete topics, lower their retention, or give the node a larger disk; producers then resume automatically";
            case PRODUCER_FENCED -> "close this producer: a newer instance has fenced it";
            case TRANSACTION_ABORTABLE -> "abort the transaction, and repeat its work";
            case KAFKA_STORAGE_ERROR -> "check the node's log";
            case THROTTLING_QUOTA_EXCEEDED -> "try again with fewer batches in flight";
            case OFFSET_OUT_OF_RANGE -> "read from the beginning or the end of the partition";
            case LOG_TRUNCATED -> "continue reading from the end offset that the error names";
            default -> "";
        };
    }
}
