// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.record.Sizes;
import java.util.Map;
import java.util.Set;

/** Classifies and creates the producer's errors. The reasons are those of {@code varve/v1/error.proto}. */
public final class Reasons {
    private static final Set<String> OTHER_LEADER = Set.of(
            "NOT_LEADER_OR_FOLLOWER",
            "LEADER_NOT_AVAILABLE",
            "FENCED_LEADER_EPOCH",
            "UNKNOWN_LEADER_EPOCH",
            "UNKNOWN_TOPIC_OR_PARTITION",
            "UNKNOWN_TOPIC_ID",
            "KAFKA_STORAGE_ERROR",
            "NETWORK_EXCEPTION");
    private static final Set<String> GAP = Set.of("OUT_OF_ORDER_SEQUENCE_NUMBER", "UNKNOWN_PRODUCER_ID");

    private static final Set<String> ABOUT_CONTENT =
            Set.of("OFFSET_OUT_OF_RANGE", "INVALID_RECORD", "INVALID_TIMESTAMP", "MESSAGE_TOO_LARGE");

    private Reasons() {}

    /** Returns whether the leader may have changed, so that the next attempt needs new metadata. */
    static boolean wantsMetadata(ErrorDetails error) {
        return OTHER_LEADER.contains(error.reason());
    }

    static boolean isFailureToConnect(ErrorDetails error) {
        return error.reason().equals("NETWORK_EXCEPTION") && error.outcome() == Outcome.NOT_APPLIED;
    }

    /** Returns whether the leader refused the batch because it lacks an earlier sequence. */
    static boolean isGap(ErrorDetails error) {
        return GAP.contains(error.reason());
    }

    /** Returns whether the leader has already stored the batch, but no longer knows its offset. */
    static boolean isDuplicate(ErrorDetails error) {
        return error.reason().equals("DUPLICATE_SEQUENCE_NUMBER");
    }

    /** Returns whether the leader knows a later epoch of this producer id. */
    static boolean isForeignEpoch(ErrorDetails error) {
        return error.reason().equals("INVALID_PRODUCER_EPOCH");
    }

    /**
     * Returns whether a conditional batch can never be stored (T28). A log that is too short may still grow to the
     * expected offset before a delayed earlier attempt arrives.
     */
    static boolean isFinalForCondition(ErrorDetails error, boolean outcomeUnknown) {
        return error.reason().equals("OFFSET_MISMATCH")
                || error.reason().equals("KEY_CONFLICT")
                || (ABOUT_CONTENT.contains(error.reason()) && !outcomeUnknown);
    }

    /** Returns whether a retry at this node would fail in the same way. */
    static boolean isPermanent(ErrorDetails error) {
        if (error.cause() instanceof LinkageError) {
            return true; // The application's class path is at fault.
        }
        return switch (error.code()) {
            case UNIMPLEMENTED, UNAUTHENTICATED, PERMISSION_DENIED -> !error.retriable();
            default -> false;
        };
    }

    public static ErrorDetails missingPartition(String topic, int partition, int count) {
        return new ErrorDetails(
                ErrorCode.NOT_FOUND,
                "UNKNOWN_TOPIC_OR_PARTITION",
                "partition " + partition + " of topic " + topic + " does not exist: the topic has " + count
                        + " partitions",
                "partitions are numbered from 0",
                true,
                Outcome.NOT_APPLIED,
                Map.of("topic", topic, "partition", Integer.toString(partition)),
                null);
    }

    public static ErrorDetails tooLarge(String topic, String what, String label, int neededBytes, int limitBytes) {
        return new ErrorDetails(
                ErrorCode.INVALID_ARGUMENT,
                "MESSAGE_TOO_LARGE",
                what + " of up to " + Sizes.of(neededBytes, limitBytes) + label + " is larger than the "
                        + Sizes.of(limitBytes, neededBytes) + " that topic " + topic + " accepts in a batch",
                "send smaller records, or increase the topic's max.message.bytes",
                false,
                Outcome.NOT_APPLIED,
                Map.of("topic", topic, "limit", Integer.toString(limitBytes), "actual", Integer.toString(neededBytes)),
                null);
    }

    public static ErrorDetails withoutKey(String topic) {
        return new ErrorDetails(
                ErrorCode.INVALID_ARGUMENT,
                "INVALID_RECORD",
                "topic " + topic + " is compacted and keeps the last record of each key, but this record has no key",
                "give the record a key, or set cleanup.policy=delete",
                false,
                Outcome.NOT_APPLIED,
                Map.of("topic", topic),
                null);
    }

    public static ErrorDetails misplacedKey(String topic, boolean hasKey) {
        return new ErrorDetails(
                ErrorCode.INVALID_ARGUMENT,
                "INVALID_RECORD",
                "topic " + topic + " has key.conditions, but this record "
                        + (hasKey ? "names another partition than that of its key" : "has no key"),
                hasKey ? "let the producer choose the partition" : "give the record a key",
                false,
                Outcome.NOT_APPLIED,
                Map.of("topic", topic),
                null);
    }

    static ErrorDetails recreated(String topic) {
        return new ErrorDetails(
                ErrorCode.NOT_FOUND,
                "UNKNOWN_TOPIC_ID",
                "topic " + topic + " was deleted and recreated, and the deleted topic may have stored the record",
                "send the record again if the new topic should have it",
                true,
                Outcome.INDETERMINATE,
                Map.of("topic", topic),
                null);
    }

    static ErrorDetails noLeader(String topic, int partition) {
        return new ErrorDetails(
                ErrorCode.UNAVAILABLE,
                "LEADER_NOT_AVAILABLE",
                "partition " + topic + "-" + partition + " currently has no leader",
                "",
                true,
                Outcome.NOT_APPLIED,
                Map.of("topic", topic, "partition", Integer.toString(partition)),
                null);
    }

    static ErrorDetails timedOut(String topic, int partition, String what, long timeoutNanos) {
        return new ErrorDetails(
                ErrorCode.DEADLINE_EXCEEDED,
                "REQUEST_TIMED_OUT",
                "partition " + topic + "-" + partition + ": " + what + " within " + timeoutNanos / 1_000_000 + " ms",
                "",
                true,
                Outcome.NOT_APPLIED,
                Map.of("topic", topic, "partition", Integer.toString(partition)),
                null);
    }
}
