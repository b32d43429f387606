// SPDX-License-Identifier: Apache-2.0
package io.varve.client;

/**
 * A consumer group's committed offset for one partition. <i>Immutable.</i>
 *
 * @param offset the offset of the next record to read, which must not be negative
 * @param leaderEpoch the {@link ConsumerRecord#leaderEpoch} of the preceding record, or 0 if unknown
 * @param metadata application-defined text that is stored with the offset; may be empty
 */
public record OffsetAndMetadata(long offset, int leaderEpoch, String metadata) {
    public OffsetAndMetadata {
        if (offset < 0) {
            throw new IllegalArgumentException("offset " + offset + " is negative");
        }
    }

    /** Returns an offset without a leader epoch or metadata. */
    public static OffsetAndMetadata of(long offset) {
        return new OffsetAndMetadata(offset, 0, "");
    }

    /** Returns the offset to commit after a record has been processed: the record's offset plus one. */
    public static OffsetAndMetadata after(ConsumerRecord<?, ?> record) {
        return new OffsetAndMetadata(record.offset() + 1, record.leaderEpoch(), "");
    }
}
