// SPDX-License-Identifier: Apache-2.0
package io.varve.replication;

/** Why an append or a read was rejected or failed. Each constant has the name of the public error reason that clients get for it. */
public enum RejectReason {
    NOT_LEADER_OR_FOLLOWER,
    /** This replica is the new leader, but is still preparing its log or establishing its high watermark. */
    LEADER_NOT_AVAILABLE,
    FENCED_LEADER_EPOCH,
    UNKNOWN_LEADER_EPOCH,
    NOT_ENOUGH_REPLICAS,
    NOT_ENOUGH_REPLICAS_AFTER_APPEND,
    OUT_OF_ORDER_SEQUENCE_NUMBER,
    DUPLICATE_SEQUENCE_NUMBER,
    INVALID_PRODUCER_EPOCH,
    UNKNOWN_PRODUCER_ID,
    /** The batch does not fit the state of its producer's transaction (T4, T10). */
    INVALID_TXN_STATE,
    INVALID_PRODUCER_ID_MAPPING,
    PRODUCER_FENCED,
    TRANSACTION_ABORTABLE,
    CONCURRENT_TRANSACTIONS,
    COORDINATOR_NOT_AVAILABLE,
    /** The marker is obsolete (T12). */
    TRANSACTION_COORDINATOR_FENCED,
    /** The log does not end at the offset that a conditional append expects (T25). */
    OFFSET_MISMATCH,
    /** A key may have changed since its writer read it (T34). */
    KEY_CONFLICT,
    /** The topic's {@link WriteMode} forbids the request (X4). */
    POLICY_VIOLATION,
    INVALID_REQUIRED_ACKS,
    INVALID_REQUEST,
    /** A record's timestamp is outside the range that the topic allows. */
    INVALID_TIMESTAMP,
    REQUEST_TIMED_OUT,
    KAFKA_STORAGE_ERROR,
    DISK_FULL,
    THROTTLING_QUOTA_EXCEEDED,
    OFFSET_OUT_OF_RANGE,
    /** The log diverges from the records that the consumer has read (P32). */
    LOG_TRUNCATED,
    /** The partition was closed, because the node is shutting down or the topic was deleted. */
    NETWORK_EXCEPTION,
    /** A broken invariant stopped the replica. */
    UNKNOWN_SERVER_ERROR
}
