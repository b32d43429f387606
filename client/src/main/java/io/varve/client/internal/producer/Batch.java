// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.producer;

import io.varve.client.ErrorDetails;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Records of one partition that are sent as a unit. The content is opaque to the core. <i>Confined to the core's thread once it has been handed
 * over.</i>
 */
public final class Batch {
    public static final long UNCONDITIONAL = -1;

    static final int NO_SEQUENCE = -1;

    private final Object content;
    private final int recordCount;
    private final int sizeBytes;
    private final long deadlineNanos;
    private final long expectedEndOffset;

    /** The first record's sequence under {@link #producerEpoch}; fixed from the first attempt until an epoch bump. */
    int sequence = NO_SEQUENCE;

    long producerId = -1;
    short producerEpoch = -1;

    /** Whether an attempt may have been appended, or may still be. Only a response that proves the outcome resolves this. */
    boolean outcomeUnknown;

    /** The current attempt. A response to any other attempt does not settle the batch. */
    @Nullable
    SendAttempt flight;

    /** The number of attempts whose bytes a connection may still read. The content is released only at 0. */
    int openFlights;

    /** The round in which it was sealed, until its first attempt ends. */
    Rounds.@Nullable Round round;

    int attempts;
    int epochsRefused;
    boolean settled;
    long baseOffset = -1;
    long logAppendTimeMs = -1;

    @Nullable
    ErrorDetails failure;

    /** Whether the outcome has been reported to the application, which happens once. */
    boolean reported;

    boolean released;

    /** The hash of its key, while a batch with a condition on that key may join others. */
    @Nullable
    Integer joinableKey;

    /** The batches that this one stands for, or none. See {@link JoinedBatches}. */
    List<Batch> parts = List.of();

    public Batch(Object content, int recordCount, long deadlineNanos) {
        this(content, recordCount, deadlineNanos, UNCONDITIONAL);
    }

    /** @param expectedEndOffset the offset that the first record must get (T25); a condition needs idempotence */
    public Batch(Object content, int recordCount, long deadlineNanos, long expectedEndOffset) {
        this(content, recordCount, 0, deadlineNanos, expectedEndOffset);
    }

    /** @param sizeBytes what the batch adds to the size of a round */
    public Batch(Object content, int recordCount, int sizeBytes, long deadlineNanos, long expectedEndOffset) {
        this.sizeBytes = sizeBytes;
        this.expectedEndOffset = expectedEndOffset;
        this.content = content;
        this.recordCount = recordCount;
        this.deadlineNanos = deadlineNanos;
    }

    /** Lets this batch, whose records have one key and a condition on it, share an append with others. */
    public Batch withKey(int hash) {
        joinableKey = hash;
        return this;
    }

    /** Returns the batches whose records this one must be sent with, or none if it has records of its own. */
    public List<Batch> parts() {
        return parts;
    }

    public Object content() {
        return content;
    }

    public int recordCount() {
        return recordCount;
    }

    int sizeBytes() {
        return sizeBytes;
    }

    public boolean isConditional() {
        return expectedEndOffset != UNCONDITIONAL;
    }

    public long expectedEndOffset() {
        return expectedEndOffset;
    }

    /** Returns when the delivery timeout expires. */
    public long deadlineNanos() {
        return deadlineNanos;
    }

    /** Returns the first record's sequence, or -1 without idempotence. */
    public int sequence() {
        return sequence;
    }

    /** Returns the producer id, or -1 without idempotence. */
    public long producerId() {
        return producerId;
    }

    /** Returns the producer epoch, or -1 without idempotence. */
    public short producerEpoch() {
        return producerEpoch;
    }

    /** Returns whether a connection may still read bytes of an attempt other than the newest. */
    public boolean isShared() {
        return openFlights > 1;
    }

    /** Returns how often it was sent. */
    public int attempts() {
        return attempts;
    }

    void forgetSequence() {
        sequence = NO_SEQUENCE;
        producerId = -1;
        producerEpoch = -1;
    }
}
