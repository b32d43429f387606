// SPDX-License-Identifier: Apache-2.0
package io.varve.kafka.share;

import io.varve.broker.security.Caller;
import io.varve.kafka.wire.Codes;
import io.varve.proto.v1.Error;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The outcome of fetching from one partition, or of acknowledging its records, as a share consumer understands it. <i>Immutable.</i> */
record PartitionResult(Errors error, @Nullable String message) {
    static final PartitionResult OK = new PartitionResult(Errors.NONE, null);

    /** The Java client's {@code poll} throws on all but a few codes, so any other retriable error looks like an empty partition. */
    static PartitionResult ofFetch(Error why) {
        Errors error = Codes.read(why);
        return switch (error) {
            case NOT_LEADER_OR_FOLLOWER, FENCED_LEADER_EPOCH -> of(Errors.NOT_LEADER_OR_FOLLOWER, why);
            case UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, TOPIC_AUTHORIZATION_FAILED, KAFKA_STORAGE_ERROR ->
                of(error, why);
            default -> why.getRetriable() ? OK : of(Errors.UNKNOWN_SERVER_ERROR, why);
        };
    }

    /** The client repeats acknowledgements after a retriable error, unless the error says that their locks are gone with the leader. */
    static PartitionResult ofAcknowledgement(Error why) {
        return switch (why.getReason()) {
            case ERROR_REASON_FENCED_LEADER_EPOCH, ERROR_REASON_FENCED_STATE_EPOCH ->
                of(Errors.NOT_LEADER_OR_FOLLOWER, why);
            case ERROR_REASON_THROTTLING_QUOTA_EXCEEDED -> of(Errors.REQUEST_TIMED_OUT, why);
            // The batches are well-formed, so the group forbids renewals. Kafka reports that like a lost lock.
            case ERROR_REASON_INVALID_REQUEST -> of(Errors.INVALID_RECORD_STATE, why);
            default -> of(Codes.read(why), why);
        };
    }

    /** The text of a denial could reveal the name behind a topic id. */
    private static PartitionResult of(Errors error, Error why) {
        return new PartitionResult(error, Caller.isDenial(why) ? null : Codes.describe(why));
    }

    boolean needsLeader() {
        return error == Errors.NOT_LEADER_OR_FOLLOWER;
    }
}
